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
