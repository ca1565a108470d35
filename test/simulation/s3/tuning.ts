// Sizes and times so small that one seed sees many segments, sweeps and reclaims.
import type { JournalTuning } from "#workloads/s3/journal/index.ts";
import { CHUNK_ALIGNMENT_BYTES } from "#workloads/s3/segments/port.ts";
import type { StoreTuning } from "#workloads/s3/store/index.ts";
import type { SweeperSettings } from "#workloads/s3/sweeper/index.ts";
import { RECORD_BYTES } from "#workloads/s3/testing/memory-records.ts";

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

/** A volume holds a few records, so that one seed sees many volumes and checkpoints. */
export const JOURNAL_TUNING = {
  beatMs: 500,
  idleMs: 1500,
  resignMs: 6000,
  upkeepMs: 1500,
  verifyMs: 4000,
  releaseMs: 2000,
  volumeMs: 4000,
  starvedMs: 40_000,
  unitBytes: 3 * RECORD_BYTES,
  pageEntries: 10,
} satisfies Partial<JournalTuning>;
