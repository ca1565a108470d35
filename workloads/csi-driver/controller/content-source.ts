// Converts the content source of CreateVolume to the `source` of a RawstorVolume. mds copies the
// data, and the volume is not allocated until the copy is complete.
import { ANNOTATIONS, conditions, REASONS } from "#api/meta/index.ts";
import type {
  MapSnapshot,
  RawstorMap,
  RawstorVolume,
  VolumeSource,
} from "#api/rawstor/v1alpha1/index.ts";
import { parseVolumeHandle } from "#api/workload/rawstor/claim-volume.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { invalid, notFound, unavailable } from "../refusals.ts";
import type { Stored } from "./kube-objects.ts";
import { locate } from "./locate.ts";
import { bytesOf, sizeText } from "./quantity.ts";
import { changeEntry, isDeleted, parseSnapshotId, readMap } from "./snapshot-entries.ts";
import type { ContentSource, WantedVolume } from "./volumes.ts";

const FIELD = "volume_content_source";
const MIB = 1 << 20;

/** The size and source of a new RawstorVolume. */
export interface Content {
  readonly sizeBytes: number;
  readonly source?: VolumeSource;
}

/**
 * Finds the source, and lets the namespace read a snapshot: Kubernetes has checked that the claim
 * may use it. The size is at least that of the source. Rejects with GrpcFailure.
 */
export async function prepareContent(
  kube: KubeClient,
  wanted: WantedVolume,
  namespace: string,
): Promise<Content> {
  const { source } = wanted;
  if (source === undefined) return { sizeBytes: wanted.sizeBytes };
  return source.kind === "snapshot"
    ? await fromSnapshot(kube, source.id, wanted, namespace)
    : await fromVolume(kube, source.id, wanted, namespace);
}

/** Rejects with ALREADY_EXISTS unless the RawstorVolume matches the request. */
export async function assertAsWanted(
  kube: KubeClient,
  { metadata, spec }: RawstorVolume,
  wanted: WantedVolume,
): Promise<void> {
  const { sizeBytes, limitBytes = Infinity, source } = wanted;
  const exists = `RawstorVolume ${metadata.namespace ?? ""}/${metadata.name} exists with`;
  if (!(await isSameSource(kube, spec.source, source))) {
    const text = `${exists} ${spec.source === undefined ? "no" : "another"} source`;
    throw new GrpcFailure(status.ALREADY_EXISTS, "OTHER_SOURCE", text);
  }
  const found = bytesOf(String(spec.size));
  const fits =
    source === undefined ? found === sizeBytes : found >= sizeBytes && found <= limitBytes;
  if (fits) return;
  throw new GrpcFailure(status.ALREADY_EXISTS, "OTHER_SIZE", `${exists} size ${String(spec.size)}`);
}

/** Why the operator will never fill this volume; undefined if it may, or if there is no source. */
export function sourceFailureOf({ spec, status: seen }: RawstorVolume): GrpcFailure | undefined {
  const find = (type: string) => seen?.conditions?.find((one) => one.type === type);
  const [allocated, stalled] = [find(conditions.ALLOCATED), find(conditions.STALLED)];
  if (spec.source === undefined || allocated?.status === "True") return undefined;
  if (stalled?.reason === REASONS.Invalid) return invalid(`${FIELD}: ${stalled.message}`);
  const isGone = allocated?.reason === REASONS.NotFound || allocated?.reason === REASONS.Lost;
  return isGone ? notFound(`${FIELD}: ${allocated.message}`) : undefined;
}

async function fromSnapshot(
  kube: KubeClient,
  snapshotId: string,
  wanted: WantedVolume,
  namespace: string,
): Promise<Content> {
  const gone = notFound(`${FIELD}: there is no snapshot ${snapshotId}`);
  const key = parseSnapshotId(snapshotId);
  const map = key && (await readMap(kube, key.mapId));
  const entry = key && map && snapshotOf(map.spec, key.id);
  if (key === undefined || map === undefined || entry === undefined || isDeleted(entry)) throw gone;
  if (entry.state === "Pending") throw unavailable(`${FIELD}: the snapshot is not taken yet`);
  if (entry.state !== "Ready") {
    throw notFound(`${FIELD}: the snapshot is lost: ${entry.failure ?? "no copy has it"}`);
  }
  assertFileSystem(wanted, await observeFileSystem(kube, map, entry));
  const sizeBytes = sizeFor(wanted, entry.sizeBytes ?? 0);
  const { id, name } = entry;
  await changeEntry(kube, key, ({ spec }) => {
    // Requesting an entry that has been removed would take a new snapshot.
    const now = snapshotOf(spec, id);
    if (now === undefined || isDeleted(now)) throw gone;
    return { kind: "request-snapshot", snapshot: { id, name, namespaces: [namespace] } };
  });
  return { sizeBytes, source: { snapshotId: id } };
}

async function fromVolume(
  kube: KubeClient,
  volumeId: string,
  wanted: WantedVolume,
  namespace: string,
): Promise<Content> {
  const { volume, map, fileSystem } = await locate(kube, volumeId);
  if (map === undefined || map.metadata.deletionTimestamp !== undefined) {
    throw notFound(`${FIELD}: there is no volume ${volumeId}`);
  }
  if (volume === undefined) {
    throw unavailable(`${FIELD}: no RawstorVolume has adopted RawstorMap ${map.metadata.name}`);
  }
  if (volume.metadata.namespace !== namespace) {
    const text =
      `the RawstorVolume of ${volumeId} is not in namespace ${namespace}: ` +
      "take a snapshot of the source and restore that";
    throw invalid(`${FIELD}: ${text}`);
  }
  assertFileSystem(wanted, fileSystem);
  const sizeBytes = sizeFor(wanted, bytesOf(String(volume.spec.size)));
  return { sizeBytes, source: { volume: volume.metadata.name } };
}

/** A map whose snapshots are all from an older release has no annotation. */
async function observeFileSystem(
  kube: KubeClient,
  { metadata }: Stored<RawstorMap>,
  { owner = "" }: MapSnapshot,
): Promise<string | undefined> {
  const recorded = metadata.annotations?.[ANNOTATIONS.fileSystem];
  if (recorded !== undefined) return recorded || undefined;
  const { map, fileSystem } = await locate(kube, owner);
  return map?.metadata.name === metadata.name ? fileSystem : undefined;
}

/** A raw block volume may hold any file system, so only the mount can check such a source. */
function assertFileSystem({ fileSystem }: WantedVolume, ofSource: string | undefined): void {
  if (fileSystem === undefined || ofSource === undefined || fileSystem === ofSource) return;
  throw invalid(
    `${FIELD}: the source has the file system ${ofSource}, not ${fileSystem}: ` +
      `use a StorageClass with the parameter csi.storage.k8s.io/fstype: ${ofSource}`,
  );
}

function sizeFor({ sizeBytes, limitBytes = Infinity }: WantedVolume, sourceBytes: number): number {
  const size = Math.max(sizeBytes, Math.ceil(sourceBytes / MIB) * MIB);
  if (size <= limitBytes) return size;
  const text =
    `capacity_range: the source has ${sizeText(sourceBytes)}, ` +
    `which is above the limit of ${sizeText(limitBytes)}`;
  throw new GrpcFailure(status.OUT_OF_RANGE, "TOO_SMALL", text);
}

async function isSameSource(
  kube: KubeClient,
  found: VolumeSource | undefined,
  wanted: ContentSource | undefined,
): Promise<boolean> {
  if (found === undefined || wanted === undefined) return found === wanted;
  const { snapshotId, volume } = found;
  if (wanted.kind === "snapshot") {
    return snapshotId !== undefined && snapshotId === parseSnapshotId(wanted.id)?.id;
  }
  if (volume === undefined) return false;
  if (volume === parseVolumeHandle(wanted.id)?.name) return true;
  // A RawstorVolume of another name may have adopted the data of the source.
  return volume === (await locate(kube, wanted.id)).volume?.metadata.name;
}
