// Gives a new volume its source. Pure. The source is checked once, before the volume's map is
// created; from then on the map names the snapshot, and mds copies it (docs/design/snapshots.md).
import { REASONS } from "#api/meta/index.ts";
import type { MapSnapshot, MapSource } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { readObstacleOf, type ReaderChange } from "#api/workload/rawstor/volume/volume-source.ts";
import { sizeText } from "#controllers/objects/index.ts";

import type {
  Observed,
  ObservedMap,
  ObservedSource,
  ObservedVolume,
  ProvisionedVolume,
  VolumeCall,
  VolumePlan,
} from "./plan.ts";
import { wantedBytes, wasAllocated } from "./plan.ts";

/**
 * The id of a clone's snapshot. For `source.volume`, the snapshot is named after the clone's uid.
 */
export function snapshotIdOf({ spec, metadata }: ObservedVolume): string {
  return spec.source?.snapshotId ?? metadata.uid;
}

/** Whether the volumes of a namespace may be made from a snapshot. A claim takes precedence. */
export function mayRead(
  namespace: string,
  map: ObservedMap,
  snapshot: MapSnapshot,
  provisioned: ProvisionedVolume | undefined,
): boolean {
  const home = provisioned?.namespace ?? map.spec.volume?.namespace ?? map.adoptableBy;
  return namespace === home || snapshot.namespaces?.includes(namespace) === true;
}

/** Adds the clone's source to `planned`, which would otherwise create an empty volume. */
export function planSource(observed: Observed, planned: VolumePlan): VolumePlan {
  const { volume, map, source } = observed;
  // Progress is recorded for the current copies only, so no stale copy of an incomplete clone is
  // promoted.
  if (map?.spec.source !== undefined) {
    const isPromotion = (call: VolumeCall): boolean =>
      call.kind === "change-map" && call.change.kind === "promote";
    return { ...planned, calls: planned.calls.filter((call) => !isPromotion(call)) };
  }
  const isNew =
    map === undefined && !wasAllocated(volume) && volume.metadata.deletionTimestamp === undefined;
  if (volume.spec.source === undefined || !isNew || planned.refusal !== undefined) return planned;
  if (source === undefined) return waiting(volume, REASONS.NotFound, missingText(volume));
  return obstacleOf(volume, source) ?? withReader(volume, source, planned);
}

function missingText({ spec, metadata }: ObservedVolume): string {
  const { volume, snapshotId = "" } = spec.source ?? {};
  const { namespace = "" } = metadata;
  // A snapshot of another tenant is answered like one that does not exist.
  return volume === undefined
    ? `there is no snapshot ${snapshotId} that namespace ${namespace} may read`
    : `namespace ${namespace} has no RawstorVolume ${volume} with data`;
}

function obstacleOf(volume: ObservedVolume, source: ObservedSource): VolumePlan | undefined {
  const { spec, isGoing } = source.map;
  const snapshot = snapshotOf(spec, snapshotIdOf(volume));
  if (snapshot === undefined && isGoing) {
    return waiting(volume, REASONS.NotFound, "that volume is being deleted");
  }
  const isReader = snapshot?.readers?.includes(volume.metadata.uid) === true;
  const why = snapshot === undefined || isReader ? undefined : readObstacleOf(snapshot);
  if (why !== undefined) return waiting(volume, REASONS.NotFound, `the snapshot ${why}`);
  const sizeBytes = snapshot?.sizeBytes ?? source.volumeBytes;
  if (wantedBytes(volume) < sizeBytes) {
    const size = `${sizeText(sizeBytes)} (${String(sizeBytes)} bytes)`;
    return invalid("spec.size", `spec.source has ${size}: request at least that much`);
  }
  const isEncrypted = spec.encryption !== undefined;
  if (isEncrypted === (volume.spec.policy?.encryption !== undefined)) return undefined;
  return invalid(
    "spec.policy.encryption",
    isEncrypted
      ? "spec.source is encrypted: create the clone with encryption and the same Secret"
      : "spec.source is not encrypted, and a clone keeps its bytes: create it without encryption",
  );
}

/** Registers the clone as a reader first, so that no map names a snapshot that could be deleted. */
function withReader(
  volume: ObservedVolume,
  { id, map }: ObservedSource,
  planned: VolumePlan,
): VolumePlan {
  const { namespace = "", name, uid } = volume.metadata;
  const source: MapSource = { volumeId: id, snapshotId: snapshotIdOf(volume) };
  const isTemporary = volume.spec.source?.volume !== undefined;
  const change: ReaderChange = {
    kind: "add-reader",
    id: source.snapshotId,
    reader: uid,
    ...(isTemporary ? { temporaryFor: `RawstorVolume/${namespace}/${name}` } : {}),
  };
  const outcome = changeMap(map.spec, change);
  if (outcome.kind === "refused") {
    const message = `it cannot be read yet: ${outcome.message}`;
    return waiting(volume, REASONS.WaitingForDependency, message);
  }
  const calls = planned.calls.flatMap((call): VolumeCall[] => {
    if (call.kind !== "create-map" || call.id !== uid) return [call];
    return [
      { kind: "change-map", id, change },
      { ...call, spec: { ...call.spec, source } },
    ];
  });
  return { ...planned, calls };
}

function waiting({ spec }: ObservedVolume, reason: string, message: string): VolumePlan {
  const path = `spec.source.${spec.source?.volume === undefined ? "snapshotId" : "volume"}`;
  return { calls: [], trouble: { reason, path, message } };
}

function invalid(path: string, message: string): VolumePlan {
  return { calls: [], refusal: { reason: REASONS.Invalid, path, message } };
}
