// The space that the copies of a volume take on their targets.
import type { RawstorMapSpec, SnapshotSpace } from "../../../rawstor/v1alpha1/index.ts";

/** The bytes that a target needs at least for one copy: the volume and its snapshots' layers. */
export function copyBytesOf(
  { sizeBytes }: RawstorMapSpec,
  snapshots: readonly SnapshotSpace[] = [],
): number {
  return snapshots.reduce((sum, { usedBytes }) => sum + usedBytes, sizeBytes);
}

/**
 * The most that a target reserves in addition, for blocks that are overwritten after the newest
 * snapshot. It reserves only as much as the volume has written, which the map does not record.
 */
export function reserveBytesOf({ sizeBytes, snapshots = [] }: RawstorMapSpec): number {
  return snapshots.length === 0 ? 0 : sizeBytes;
}

/** The bytes by which each copy still has to grow. */
export function growthBytesOf({ sizeBytes, growToBytes = sizeBytes }: RawstorMapSpec): number {
  return growToBytes - sizeBytes;
}

/**
 * The room that a copy needs on the target to which it moves, including its pending growth.
 * `snapshotBytes` is what a refused snapshot reserves. The target that refused the growth or the
 * snapshot has less than this even without the copy, so the copy does not move back.
 */
export function movedBytesOf(
  spec: RawstorMapSpec,
  snapshots: readonly SnapshotSpace[] | undefined,
  snapshotBytes = 0,
): number {
  const hasLayers = spec.snapshots?.some(({ layer }) => layer !== undefined) === true;
  const reserveBytes = hasLayers ? reserveBytesOf(spec) : 0;
  return copyBytesOf(spec, snapshots) + growthBytesOf(spec) + reserveBytes + snapshotBytes;
}

/** How many of a volume's stripes have a copy on the target that takes part in snapshots. */
export function copyCountOn(stripes: readonly RawstorMapSpec[], name: string): number {
  return stripes
    .flatMap(({ copies }) => copies)
    .filter(({ target, state }) => target === name && state !== "Out").length;
}
