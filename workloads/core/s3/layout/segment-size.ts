// How large a new segment is. Sizes grow with the store, so that an empty store takes little room
// and ten TiB need about a thousand segments. They shrink with the free space, so that the room
// which gateways hold for themselves stays a small part of it.

/** Bounds of a segment's size. All are multiples of `unitBytes`. */
export interface SegmentSizes {
  /** The size in an empty store; `minBytes` by default. */
  readonly startBytes?: number;
  /** Sizes grow quickly up to this one, and slowly from there. */
  readonly minBytes: number;
  readonly maxBytes: number;
  /** The smallest size that is tried when disk space is short. It holds at least one chunk. */
  readonly shortBytes: number;
  readonly unitBytes: number;
}

/** The segment sizes that are used in production. */
export const SEGMENT_SIZES: SegmentSizes = {
  startBytes: 8 * 2 ** 20,
  minBytes: 256 * 2 ** 20,
  maxBytes: 32 * 2 ** 30,
  shortBytes: 8 * 2 ** 20,
  unitBytes: 2 ** 20,
};

/** The free space of the disks, counted once for all copies. */
export interface SegmentRoom {
  /** The room for all new segments together. */
  readonly freeBytes: number;
  /** The largest single segment that fits. */
  readonly largestBytes: number;
  /** The number of segments that it takes to have a copy on every disk. */
  readonly spread: number;
}

/** What is known of a store when a gateway creates a segment. */
export interface SegmentDemand {
  /** The room that the store's data takes. */
  readonly storeBytes: number;
  readonly gateways: number;
  readonly largestSealedBytes: number;
  /** The size of the store's largest spare; 0 without one. */
  readonly reserveBytes: number;
  /** Undefined if the free space is unknown. */
  readonly room: SegmentRoom | undefined;
}

/** The result of {@link planSegment}. */
export interface SegmentPlan {
  /** The sizes to try in turn while the disks refuse them. */
  readonly tries: readonly number[];
  /** The number of segments that a gateway's uploads may fill at once. */
  readonly width: number;
}

/** The largest `width` of a plan. */
export const SEGMENT_WIDTH_MAX = 4;

const EARLY_SHARES = 4;
const SHARES = 128;
const SHRINK_FACTOR = 4;
/** The free space is divided into these shares, and further ones for each gateway. */
const FREE_SHARES = 16;
const FREE_SHARES_PER_GATEWAY = 8;

/**
 * The sizes to try in turn while the disks have no room, for a store whose data takes `storeBytes`.
 * The first is 1/4 of that up to `minBytes` and 1/128 beyond, within the bounds and `limitBytes`.
 */
export function computeSegmentSizes(
  storeBytes: number,
  sizes: SegmentSizes,
  limitBytes = Infinity,
): number[] {
  const { minBytes, startBytes = minBytes, maxBytes, shortBytes } = sizes;
  const early = Math.min(minBytes, Math.max(startBytes, storeBytes / EARLY_SHARES));
  let size = rounded(Math.min(maxBytes, limitBytes, Math.max(early, storeBytes / SHARES)), sizes);
  const tries = [size];
  while (size > shortBytes) {
    size = rounded(size / SHRINK_FACTOR, sizes);
    tries.push(size);
  }
  return tries;
}

/**
 * Plans the next segment. A reserve into which compaction can empty any sealed segment comes first.
 * The reported room may be out of date, so the smallest size is always tried.
 */
export function planSegment(demand: SegmentDemand, sizes: SegmentSizes): SegmentPlan {
  const { storeBytes, gateways, largestSealedBytes, reserveBytes, room } = demand;
  const { freeBytes = Infinity, largestBytes = Infinity, spread = 1 } = room ?? {};
  const shareBytes = freeBytes / (FREE_SHARES + FREE_SHARES_PER_GATEWAY * gateways);
  // Up to a chunk is lost at the end of each segment, which is too much of the smallest size.
  const limitBytes = Math.min(largestBytes, Math.max(2 * sizes.shortBytes, shareBytes));
  const usual = computeSegmentSizes(storeBytes, sizes, limitBytes);
  const usualBytes = Math.max(...usual);
  const reserves = [largestSealedBytes, Math.min(largestSealedBytes, rounded(largestBytes, sizes))];
  const larger = reserves.filter((bytes) => bytes > Math.max(reserveBytes, usualBytes));
  const width = Math.min(SEGMENT_WIDTH_MAX, spread, Math.floor(shareBytes / usualBytes));
  return { tries: [...new Set(larger), ...usual], width: Math.max(1, width) };
}

function rounded(bytes: number, { shortBytes, unitBytes }: SegmentSizes): number {
  return Math.max(shortBytes, Math.floor(bytes / unitBytes) * unitBytes);
}
