// The VolumeSnapshots of schedules as kube objects. A name is `CLAIM-HASH-YYYYMMDD-HHMM`, with a
// hash of the claim's uid and the due time in UTC, so two replicas create the same object, and a
// new claim of the same name has a series of its own.
import { SCHEDULED_FOR_LABEL } from "#api/workload/rawstor/csi.ts";
import type { KubeClient, KubeRequest } from "#workloads/platform/kube/index.ts";

import { listAll, SNAPSHOT_GROUP, type Claim, type ObjectMetadata } from "./kube-objects.ts";
import { nameUuidOf } from "./names.ts";
import { restoredSnapshotOf } from "./orphaned-finalizers.ts";
import { openRequestOf } from "./revert-report.ts";
import type { ScheduledSnapshot } from "./schedule-plan.ts";
import { listMaps } from "./snapshot-entries.ts";

const NAME = /^(.+-[0-9a-f]{8})-(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)$/;
const CLAIM_NAME_MAX = 200;

interface VolumeSnapshot {
  readonly metadata: ObjectMetadata & {
    readonly resourceVersion: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly spec: { readonly source: { readonly persistentVolumeClaimName?: string } };
  readonly status?: { readonly readyToUse?: boolean; readonly creationTime?: string };
}

/** A scheduled snapshot as it was listed. */
export interface ListedSnapshot extends ScheduledSnapshot {
  /** See {@link seriesOf}. */
  readonly series: string;
  readonly namespace: string;
  readonly uid: string;
  readonly resourceVersion: string;
}

/** The key that the scheduled snapshots of this very claim share. */
export function seriesOf({ metadata: { namespace, name, uid } }: Claim): string {
  return `${namespace}/${stemOf(name, uid)}`;
}

/** Lists the scheduled snapshots of all namespaces, by series. Rejects with GrpcFailure. */
export async function observeSeries(
  kube: KubeClient,
  claims: readonly Claim[],
): Promise<ReadonlyMap<string, readonly ListedSnapshot[]>> {
  const awaited = new Set([...claims.flatMap(restoredSnapshotOf), ...claims.flatMap(revertedToOf)]);
  const all = await listAll<VolumeSnapshot>(kube, `${SNAPSHOT_GROUP}/volumesnapshots`);
  const lost = all.length === 0 ? new Set<string>() : await observeLostNames(kube);
  const bySeries = new Map<string, ListedSnapshot[]>();
  for (const one of all.flatMap((snapshot) => parseScheduled(snapshot, awaited, lost))) {
    bySeries.set(one.series, [...(bySeries.get(one.series) ?? []), one]);
  }
  return bySeries;
}

/** The request that creates a snapshot. It has no owner, so that it outlives the claim. */
export function renderCreation({ metadata }: Claim, dueMs: number): KubeRequest {
  const { name, namespace, uid } = metadata;
  const time = new Date(dueMs).toISOString().slice(0, 16).replace(/[-:]/g, "").replace("T", "-");
  const body = {
    apiVersion: "snapshot.storage.k8s.io/v1",
    kind: "VolumeSnapshot",
    metadata: { name: `${stemOf(name, uid)}-${time}`, labels: { [SCHEDULED_FOR_LABEL]: uid } },
    spec: { source: { persistentVolumeClaimName: name } },
  };
  return { method: "POST", path: pathOf(namespace), body };
}

/** The request that deletes a snapshot, unless it has changed, for example by becoming Ready. */
export function renderDeletion(snapshot: ListedSnapshot): KubeRequest {
  const { namespace, name, uid, resourceVersion } = snapshot;
  const body = { preconditions: { uid, resourceVersion } };
  return { method: "DELETE", path: `${pathOf(namespace)}/${name}`, body };
}

/**
 * The CSI names of Lost snapshots, which csi-snapshotter derives from their uids. It never checks a
 * Ready snapshot again, so only the maps know of the loss.
 */
async function observeLostNames(kube: KubeClient): Promise<ReadonlySet<string>> {
  const entries = (await listMaps(kube)).flatMap(({ spec }) => spec.snapshots ?? []);
  return new Set(entries.filter(({ state }) => state === "Lost").map(({ name }) => name));
}

/** The `NAMESPACE/NAME` of the VolumeSnapshot that an open request to revert names, if any. */
function revertedToOf(claim: Claim): readonly string[] {
  const name = openRequestOf(claim)?.split("/")[0];
  return name === undefined ? [] : [`${claim.metadata.namespace}/${name}`];
}

function parseScheduled(
  { metadata, spec, status }: VolumeSnapshot,
  awaited: ReadonlySet<string>,
  lost: ReadonlySet<string>,
): readonly ListedSnapshot[] {
  const { name, namespace, uid, resourceVersion } = metadata;
  const [, stem, year, month, day, hour, minute] = NAME.exec(name) ?? [];
  const dueMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}Z`);
  const source = spec.source.persistentVolumeClaimName;
  if (stem === undefined || source === undefined || Number.isNaN(dueMs)) return [];
  const claimUid = metadata.labels?.[SCHEDULED_FOR_LABEL];
  const unready = status?.creationTime === undefined ? "pending" : "damaged";
  const snapshot: ListedSnapshot = {
    series: `${namespace}/${stem}`,
    name,
    namespace,
    uid,
    resourceVersion,
    dueMs,
    createdMs: Date.parse(metadata.creationTimestamp ?? ""),
    state: status?.readyToUse === true && !lost.has(`snapshot-${uid}`) ? "ready" : unready,
    isDeleting: metadata.deletionTimestamp !== undefined,
    isOwned: claimUid !== undefined && stem === stemOf(source, claimUid),
    isAwaited: awaited.has(`${namespace}/${name}`),
  };
  return [snapshot];
}

function stemOf(claim: string, uid: string): string {
  return `${claim.slice(0, CLAIM_NAME_MAX).replace(/\.$/, "")}-${nameUuidOf(uid).slice(0, 8)}`;
}

function pathOf(namespace: string): string {
  return `${SNAPSHOT_GROUP}/namespaces/${namespace}/volumesnapshots`;
}
