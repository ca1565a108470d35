// The VolumeSnapshots of a revert: the one that a request names, and the one that shows the safety
// snapshot to the user of the claim. Functions reject with GrpcFailure.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { snapshotOf, type SnapshotRequest } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { failureOf, orMissing, SNAPSHOT_GROUP, type Claim, type Stored } from "./kube-objects.ts";
import { nameUuidOf } from "./names.ts";
import { isDeleted, parseSnapshotId, snapshotIdOf } from "./snapshot-entries.ts";

const CONTENTS = `${SNAPSHOT_GROUP}/volumesnapshotcontents`;
const API_VERSION = "snapshot.storage.k8s.io/v1";
const NAME = /^[a-z0-9][-.a-z0-9]{0,252}$/;

interface VolumeSnapshot {
  readonly spec: { readonly source: { readonly volumeSnapshotContentName?: string } };
  readonly status?: { readonly boundVolumeSnapshotContentName?: string };
}

interface Content {
  readonly spec: {
    readonly source: { readonly snapshotHandle?: string };
    readonly volumeSnapshotRef: {
      readonly namespace: string;
      readonly name: string;
      readonly uid?: string;
    };
  };
  readonly status?: { readonly snapshotHandle?: string };
}

/** The map's entry behind a VolumeSnapshot of the claim's namespace, or why it has none. */
export async function findSnapshotId(
  kube: KubeClient,
  { metadata: { namespace } }: Claim,
  mapId: string,
  name: string,
): Promise<{ readonly snapshotId: string } | { readonly message: string }> {
  if (!NAME.test(name)) return { message: "the value must begin with a VolumeSnapshot's name" };
  const snapshot = await read<Stored<VolumeSnapshot>>(kube, `${snapshotsOf(namespace)}/${name}`);
  if (snapshot === undefined || snapshot.metadata.deletionTimestamp !== undefined) {
    return { message: `namespace ${namespace} has no VolumeSnapshot ${name}` };
  }
  const bound =
    snapshot.status?.boundVolumeSnapshotContentName ??
    snapshot.spec.source.volumeSnapshotContentName;
  const content =
    bound === undefined
      ? undefined
      : await read<Content>(kube, `${CONTENTS}/${encodeURIComponent(bound)}`);
  const handle = content?.status?.snapshotHandle ?? content?.spec.source.snapshotHandle;
  // A VolumeSnapshot can name any content; only the content says whose it is.
  const owner = content?.spec.volumeSnapshotRef;
  if (handle === undefined || owner?.namespace !== namespace || owner.name !== name) {
    return { message: `VolumeSnapshot ${name} is not ready` };
  }
  const key = parseSnapshotId(handle);
  if (key?.mapId === mapId) return { snapshotId: key.id };
  return { message: `VolumeSnapshot ${name} is of another volume: restore it into a new claim` };
}

/** The safety snapshot of a request. Its name is that of its VolumeSnapshot. */
export function safetySnapshotOf(claim: Claim, mapId: string, revertId: string): SnapshotRequest {
  const id = nameUuidOf(`revert ${mapId} ${revertId}`);
  const prefix = claim.metadata.name.slice(0, 100).replace(/\.$/, "");
  return { id, name: `${prefix}-before-${id.slice(0, 8)}` };
}

/** Creates the VolumeSnapshot for the last safety snapshot, unless it has had one. */
export async function showSafetySnapshot(
  kube: KubeClient,
  { metadata: { namespace } }: Claim,
  { metadata, spec }: Stored<RawstorMap>,
): Promise<void> {
  const entry = snapshotOf(spec, spec.reverts?.last?.safetyId ?? "");
  if (entry?.state !== "Ready" || isDeleted(entry)) return;
  const { id, name } = entry;
  const contentName = `snapcontent-${id}`;
  const content = await read<Content>(kube, `${CONTENTS}/${contentName}`);
  // A bound content outlives its deleted VolumeSnapshot for a moment.
  if (content?.spec.volumeSnapshotRef.uid !== undefined) return;
  if (content === undefined) {
    await create(kube, CONTENTS, {
      kind: "VolumeSnapshotContent",
      metadata: { name: contentName },
      spec: {
        driver: CSI_DRIVER_NAME,
        deletionPolicy: "Delete",
        source: { snapshotHandle: snapshotIdOf({ mapId: metadata.name, id }) },
        volumeSnapshotRef: { namespace, name },
      },
    });
  }
  await create(kube, snapshotsOf(namespace), {
    kind: "VolumeSnapshot",
    metadata: { name, namespace },
    spec: { source: { volumeSnapshotContentName: contentName } },
  });
}

function snapshotsOf(namespace: string): string {
  return `${SNAPSHOT_GROUP}/namespaces/${namespace}/volumesnapshots`;
}

async function read<T>(kube: KubeClient, path: string): Promise<T | undefined> {
  return (await orMissing(kube({ method: "GET", path }))) as T | undefined;
}

async function create(kube: KubeClient, path: string, object: object): Promise<void> {
  try {
    await kube({ method: "POST", path, body: { apiVersion: API_VERSION, ...object } });
  } catch (cause: unknown) {
    if (!(cause instanceof KubeError && cause.status === 409)) throw failureOf(cause);
  }
}
