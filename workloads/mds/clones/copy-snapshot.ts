// Copies a snapshot into a zero-filled volume, in ascending order and without its holes.
import type { BlockDevice } from "#workloads/rawstor/index.ts";

import type { SnapshotReader } from "./snapshot-reader.ts";

/** The range whose checksums are fetched at once. */
const WINDOW_BYTES = 64 << 20;
/** The ranges that are copied concurrently; each holds at most 1 MiB in memory. */
const BATCH_RANGES = 8;

/**
 * Copies everything from `fromBytes` on, and flushes nothing. Whenever all content below an offset
 * has been written and no write is in flight, it awaits `reached`, which may throw to end the copy.
 * A later call may resume at such an offset once the volume has been flushed.
 */
export async function copySnapshot(
  snapshot: Pick<SnapshotReader, "sizeBytes" | "dataRanges" | "read">,
  volume: Pick<BlockDevice, "write">,
  fromBytes: number,
  reached: (offset: number) => Promise<void>,
): Promise<void> {
  for (let start = fromBytes; start < snapshot.sizeBytes; start += WINDOW_BYTES) {
    const end = Math.min(snapshot.sizeBytes, start + WINDOW_BYTES);
    const ranges = await snapshot.dataRanges(start, end - start);
    for (let first = 0; first === 0 || first < ranges.length; first += BATCH_RANGES) {
      const batch = ranges.slice(first, first + BATCH_RANGES);
      const results = await Promise.allSettled(
        batch.map(async (range) => volume.write(range.offset, await snapshot.read(range))),
      );
      const failed = results.find((one) => one.status === "rejected");
      if (failed !== undefined) throw failed.reason;
      await reached(ranges[first + BATCH_RANGES]?.offset ?? end);
    }
  }
}
