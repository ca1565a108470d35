// Changes of the size in a RawstorMap (volume-map.ts). The operator asks for growth, and the client
// that holds the lease records the new size once the replicas have it.
import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import type { MapOutcome } from "./map-outcome.ts";

const SMALLER: MapOutcome = { kind: "refused", reason: "Smaller", message: "volumes only grow" };

/** Whether the size may still be lowered: the map has no objects, source or other stripes. */
export function mayShrink({ epoch, source, stripe }: RawstorMapSpec): boolean {
  return epoch === 0 && source === undefined && stripe === undefined;
}

/**
 * Asks for a size. The objects of a volume that does not exist yet are created with it. The present
 * size withdraws a request for growth.
 */
export function requestSize(spec: RawstorMapSpec, toBytes: number): MapOutcome {
  if (toBytes < spec.sizeBytes && !mayShrink(spec)) return SMALLER;
  if (toBytes === (spec.growToBytes ?? spec.sizeBytes)) return { kind: "same" };
  const sizeBytes = spec.epoch === 0 ? toBytes : spec.sizeBytes;
  return { kind: "changed", spec: withSize({ ...spec, growToBytes: toBytes }, sizeBytes) };
}

/**
 * Records a new size in a new epoch. The targets store the map only with an epoch, and a map that
 * is corrected or reconstructed from their records must cover the writes to the added space.
 */
export function recordSize(spec: RawstorMapSpec, sizeBytes: number): MapOutcome {
  if (sizeBytes < spec.sizeBytes) return SMALLER;
  if (sizeBytes === spec.sizeBytes) return { kind: "same" };
  return { kind: "changed", spec: { ...withSize(spec, sizeBytes), epoch: spec.epoch + 1 } };
}

/** The map with this size, and without a request for growth that the size meets. */
export function withSize(spec: RawstorMapSpec, sizeBytes: number): RawstorMapSpec {
  const { growToBytes = 0, ...rest } = spec;
  return { ...rest, sizeBytes, ...(growToBytes > sizeBytes ? { growToBytes } : {}) };
}
