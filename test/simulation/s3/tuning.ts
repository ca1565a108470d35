// Sizes and times so small that one seed sees many segments, sweeps and reclaims.
import { CHUNK_ALIGNMENT_BYTES } from "#workloads/s3/segments/port.ts";
import type { StoreTuning } from "#workloads/s3/store/index.ts";
import type { SweeperSettings } from "#workloads/s3/sweeper/index.ts";

/** Two clocks differ by at most this. */
export const SKEW_MS = 400;
/** The sweeper's delay before it reclaims; see `SweeperSettings`. */
export const RECLAIM_DELAY_MS = 5000;
/** The lifetime of objects in the bucket that has expiry. */
export const EXPIRY_MS = 8000;
/** A usual segment holds eight chunks. */
export const SEGMENT_BYTES = 8 * CHUNK_ALIGNMENT_BYTES;

/** A chunk has eight bytes, and occupies 4 KiB as any other. */
export const STORE_TUNING = {
  chunkBytes: 8,
  chunksInFlight: 2,
  inlineChunks: 2,
  partBytesMin: 1,
  segmentSizes: {
    minBytes: SEGMENT_BYTES,
    maxBytes: SEGMENT_BYTES,
    shortBytes: SEGMENT_BYTES / 2,
    unitBytes: CHUNK_ALIGNMENT_BYTES,
  },
  segmentAgeMs: 20_000,
  placementTimeoutMs: 4000,
  createRetryMs: 500,
  refillRetryMs: 4000,
  roomWaitMs: 2000,
  heartbeatMs: 1500,
  lookupTtlMs: 500,
  lanes: 2,
} satisfies Partial<StoreTuning>;

/** Short pages let much happen during one scan. */
export const SWEEPER_TUNING = {
  clockSkewMs: SKEW_MS,
  intervalMs: 3000,
  shortIntervalMs: 1000,
  beatMs: 1000,
  leaseMs: 4000,
  silenceMs: 5000,
  uploadAgeMs: 15_000,
  pageEntries: 6,
} satisfies Partial<SweeperSettings>;
