// Removes two finalizers that Kubernetes' own controllers can leave behind for good.
//
// csi-provisioner protects a VolumeSnapshot during a restore, and releases it only on success. Its
// own sweep runs only if the snapshot CRDs existed when it started.
//
// The snapshot controller protects a claim while a snapshot of it is not ready. If several such
// snapshots are deleted at once, each can leave the release to another.
//
// The finalizers stay on the objects of other drivers, which may depend on them.
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { attemptAll } from "./attempt-all.ts";
import type { Claim, ObjectMetadata } from "./kube-objects.ts";
import { failureOf, listAll, listClaims, orMissing, SNAPSHOT_GROUP } from "./kube-objects.ts";
import type { PersistentVolume } from "./locate.ts";

const OF_RESTORE = "provisioner.storage.kubernetes.io/volumesnapshot-as-source-protection";
const OF_SNAPSHOT = "snapshot.storage.kubernetes.io/pvc-as-source-protection";

interface VolumeSnapshot {
  readonly metadata: ObjectMetadata;
  readonly spec: { readonly source: { readonly persistentVolumeClaimName?: string } };
  readonly status?: { readonly boundVolumeSnapshotContentName?: string };
}

/**
 * Releases the deleted snapshots that no unbound claim restores, and those deleted `claims` that no
 * snapshot names. The caller has listed `claims` just before. Rejects with GrpcFailure.
 */
export async function removeOrphanedFinalizers(
  kube: KubeClient,
  claims: readonly Claim[],
): Promise<void> {
  const snapshots = await listAll<VolumeSnapshot>(kube, `${SNAPSHOT_GROUP}/volumesnapshots`);
  const sources = new Set(
    snapshots.map(({ metadata, spec }) => keyOf(metadata, spec.source.persistentVolumeClaimName)),
  );
  const held = snapshots.filter(({ metadata }) => isHeldBy(metadata, OF_RESTORE));
  // A restore may have begun between the two lists, so the claims are read again.
  const restored = new Set(
    held.length === 0 ? [] : (await listClaims(kube)).flatMap(restoredSnapshotOf),
  );
  const ofClaims = claims
    .filter(isHeldBySnapshot)
    .filter(({ metadata }) => !sources.has(keyOf(metadata, metadata.name)))
    .map((claim) => () => releaseClaim(kube, claim));
  const ofSnapshots = held
    .filter(({ metadata }) => !restored.has(keyOf(metadata, metadata.name)))
    .map((snapshot) => () => releaseSnapshot(kube, snapshot));
  await attemptAll([...ofClaims, ...ofSnapshots]);
}

async function releaseClaim(kube: KubeClient, claim: Claim): Promise<void> {
  const found = await readNamed(kube, "/api/v1/persistentvolumes", claim.spec.volumeName);
  const volume = found as PersistentVolume | undefined;
  if (volume !== undefined && volume.spec.csi?.driver !== CSI_DRIVER_NAME) return;
  await release(kube, ["/api/v1", "persistentvolumeclaims"], claim, OF_SNAPSHOT);
}

/** The content may have gone first. The finalizer then protects no data of any driver. */
async function releaseSnapshot(kube: KubeClient, snapshot: VolumeSnapshot): Promise<void> {
  const name = snapshot.status?.boundVolumeSnapshotContentName;
  const found = await readNamed(kube, `${SNAPSHOT_GROUP}/volumesnapshotcontents`, name);
  const content = found as { readonly spec: { readonly driver: string } } | undefined;
  if (content !== undefined && content.spec.driver !== CSI_DRIVER_NAME) return;
  await release(kube, [SNAPSHOT_GROUP, "volumesnapshots"], snapshot, OF_RESTORE);
}

async function readNamed(kube: KubeClient, path: string, name = ""): Promise<unknown> {
  if (name === "") return undefined;
  return await orMissing(kube({ method: "GET", path: `${path}/${encodeURIComponent(name)}` }));
}

function keyOf({ namespace }: Pick<ObjectMetadata, "namespace">, name = ""): string {
  return `${namespace}/${name}`;
}

/** Whether the claim has been deleted, and waits for its unready snapshots. */
export function isHeldBySnapshot({ metadata }: Claim): boolean {
  return isHeldBy(metadata, OF_SNAPSHOT);
}

function isHeldBy({ deletionTimestamp, finalizers }: ObjectMetadata, finalizer: string): boolean {
  return deletionTimestamp !== undefined && finalizers?.includes(finalizer) === true;
}

/** The `NAMESPACE/NAME` of the VolumeSnapshot that an unbound claim waits for, if any. */
export function restoredSnapshotOf({ metadata, spec }: Claim): readonly string[] {
  const source = spec.dataSourceRef ?? spec.dataSource;
  if (source?.kind !== "VolumeSnapshot" || spec.volumeName !== undefined) return [];
  return [keyOf({ namespace: source.namespace ?? metadata.namespace }, source.name)];
}

/** An object that has changed since it was listed is left to the next sweep. */
async function release(
  kube: KubeClient,
  [group, plural]: readonly [string, string],
  object: { readonly metadata: ObjectMetadata },
  finalizer: string,
): Promise<void> {
  const { metadata } = object;
  const finalizers = metadata.finalizers?.filter((one) => one !== finalizer);
  const path = `${group}/namespaces/${metadata.namespace}/${plural}/${metadata.name}`;
  try {
    await kube({ method: "PUT", path, body: { ...object, metadata: { ...metadata, finalizers } } });
  } catch (cause: unknown) {
    const hasChanged = cause instanceof KubeError && [404, 409].includes(cause.status);
    if (!hasChanged) throw failureOf(cause);
  }
}
