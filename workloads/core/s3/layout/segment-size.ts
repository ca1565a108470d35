// How large a new segment is. Sizes grow with the store, so that ten TiB need about a thousand
// segments and a small store wastes little.

/** Bounds of a segment's size. All are multiples of `unitBytes`. */
export interface SegmentSizes {
  readonly minBytes: number;
  readonly maxBytes: number;
  /** The smallest size that is tried when disk space is short. It holds at least one chunk. */
  readonly shortBytes: number;
  readonly unitBytes: number;
}

/** The segment sizes that are used in production. */
export const SEGMENT_SIZES: SegmentSizes = {
  minBytes: 256 * 2 ** 20,
  maxBytes: 32 * 2 ** 30,
  shortBytes: 16 * 2 ** 20,
  unitBytes: 2 ** 20,
};

const SHARES = 128;
const SHRINK_FACTOR = 4;

/**
 * The sizes to try in turn while the disks have no room, for a store whose segments have
 * `storeBytes` together. The first is 1/128 of that, within the bounds.
 */
export function computeSegmentSizes(storeBytes: number, sizes: SegmentSizes): number[] {
  const { minBytes, maxBytes, shortBytes, unitBytes } = sizes;
  const rounded = (bytes: number): number => Math.floor(bytes / unitBytes) * unitBytes;
  let size = Math.min(maxBytes, Math.max(minBytes, rounded(storeBytes / SHARES)));
  const tries = [size];
  while (size > shortBytes) {
    size = Math.max(shortBytes, rounded(size / SHRINK_FACTOR));
    tries.push(size);
  }
  return tries;
}
