import {
  OBJECT,
  objectPrefix,
  parseUploadKey,
  PART,
  partPrefix,
  uploadPrefix,
  USAGE,
  usageKey,
  VERSION,
  versionPrefix,
} from "#workloads/core/s3/layout/entries.ts";

import type { Context } from "./context.ts";
import type { Bucket, Refusal } from "./object-store.ts";
import { scanAll } from "./scan.ts";

interface Tally {
  /** The last count, and the wall-clock time at which it began. */
  countedBytes: number;
  countedMs: number;
  /**
   * The bytes that this gateway has ever admitted, and how many of them preceded the last count.
   */
  writtenBytes: number;
  includedBytes: number;
  /** `writtenBytes` at the wall-clock times of past refreshes, oldest first. */
  readonly marks: { readonly atMs: number; readonly writtenBytes: number }[];
  /** Monotonic time of the last refresh. */
  refreshedMs: number;
  /** Whether this gateway may have freed space. A refresh resets it. */
  mayHaveShrunk: boolean;
  /**
   * Whether the bucket is too large to count here. It is reset when the sweeper's count is small.
   */
  isLarge: boolean;
  refreshing: Promise<void> | undefined;
}

/** A bucket within its quota is counted again after this long. */
const REFRESH_MS = 60_000;
/** An open upload costs a scan of its own, so it counts as this many entries. */
const UPLOAD_WEIGHT = 50;
const MARKS_MAX = 256;
const TALLIES_MAX = 10_000;

/**
 * Approximate quotas. A counter in the index would make all writes to a bucket conflict, so a
 * gateway adds its own writes to the last count: the sweeper's, or for a small bucket one that it
 * makes itself. Writes through other gateways show at the next count.
 */
export class Quotas {
  readonly #tallies = new Map<string, Tally>();
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Refuses a write that would exceed the quota. `replaced` gives the replaced object's size. */
  async check(
    bucket: Bucket,
    bytes: number,
    replaced: () => Promise<number>,
  ): Promise<Refusal | undefined> {
    const { quotaBytes } = bucket.settings;
    if (quotaBytes === undefined) return undefined;
    const { clock, tuning } = this.#context;
    const tally = this.#tallyOf(bucket.id);
    const used = (): number => tally.countedBytes + tally.writtenBytes - tally.includedBytes;
    const ageMs = clock.monotonicMs() - tally.refreshedMs;
    const isDoubtful = tally.mayHaveShrunk || ageMs >= tuning.lookupTtlMs;
    if (ageMs >= REFRESH_MS || (isDoubtful && used() + bytes > quotaBytes)) {
      tally.refreshing ??= this.#refresh(bucket, tally).finally(() => {
        tally.refreshing = undefined;
      });
      await tally.refreshing;
    }
    if (used() + bytes <= quotaBytes) return undefined;
    const replacedBytes = await replaced();
    if (bytes <= replacedBytes || used() + bytes - replacedBytes <= quotaBytes) return undefined;
    const text = `the bucket holds about ${used()} bytes, and ${bytes} more exceed its quota of`;
    return { refused: "QuotaExceeded", message: `${text} ${quotaBytes}; delete objects` };
  }

  /** Counts a write in full. If it replaced an object, only the next count shows that. */
  wrote(bucket: Bucket, bytes: number): void {
    const tally = this.#tallies.get(bucket.id);
    if (tally === undefined) return;
    tally.writtenBytes += bytes;
    tally.mayHaveShrunk = true;
  }

  /** Notes a removal, so that the next refusal is preceded by a count. */
  freed(bucket: Bucket): void {
    this.wrote(bucket, 0);
  }

  #tallyOf(bucketId: string): Tally {
    const known = this.#tallies.get(bucketId);
    if (known !== undefined) return known;
    if (this.#tallies.size >= TALLIES_MAX) this.#tallies.clear();
    const tally: Tally = {
      countedBytes: 0,
      countedMs: -Infinity,
      writtenBytes: 0,
      includedBytes: 0,
      marks: [],
      refreshedMs: -Infinity,
      mayHaveShrunk: false,
      isLarge: false,
      refreshing: undefined,
    };
    this.#tallies.set(bucketId, tally);
    return tally;
  }

  async #refresh(bucket: Bucket, tally: Tally): Promise<void> {
    const { index, clock, tuning } = this.#context;
    const mark = { atMs: clock.nowMs(), writtenBytes: tally.writtenBytes };
    if (tally.marks.push(mark) > MARKS_MAX) tally.marks.splice(1, 1);
    tally.mayHaveShrunk = false;
    const value = await index.get(usageKey(bucket.id));
    const usage = value === undefined ? undefined : USAGE.decode(value);
    if (usage !== undefined && usage.scannedMs > tally.countedMs) {
      const before = tally.marks.findLast(({ atMs }) => atMs <= usage.scannedMs);
      tally.countedBytes = usage.bytes + usage.uploadBytes;
      tally.countedMs = usage.scannedMs;
      tally.includedBytes = before?.writtenBytes ?? tally.includedBytes;
      tally.isLarge = usage.objects + (usage.noncurrent?.objects ?? 0) > tuning.recountEntries;
    }
    const bytes = tally.isLarge ? undefined : await this.#count(bucket);
    tally.isLarge = bytes === undefined;
    tally.refreshedMs = clock.monotonicMs();
    if (bytes === undefined) return;
    [tally.countedBytes, tally.countedMs] = [bytes, mark.atMs];
    tally.includedBytes = mark.writtenBytes;
  }

  /** The bytes of all versions and open uploads, or undefined if the bucket has too many entries. */
  async #count({ id: bucketId, versioning }: Bucket): Promise<number | undefined> {
    const { index, tuning } = this.#context;
    let [bytes, left] = [0, tuning.recountEntries];
    let hasVersions = versioning !== undefined;
    for await (const { value } of scanAll(index, objectPrefix(bucketId))) {
      if ((left -= 1) < 0) return undefined;
      const { slot, sizeBytes } = OBJECT.decode(value);
      if (slot === undefined) bytes += sizeBytes;
      else hasVersions = true;
    }
    for await (const { value } of hasVersions ? scanAll(index, versionPrefix(bucketId)) : []) {
      if ((left -= 1) < 0) return undefined;
      bytes += VERSION.decode(value).object?.sizeBytes ?? 0;
    }
    for await (const { key } of scanAll(index, uploadPrefix(bucketId))) {
      if ((left -= UPLOAD_WEIGHT) < 0) return undefined;
      for await (const { value } of scanAll(index, partPrefix(parseUploadKey(key).uploadId))) {
        if ((left -= 1) < 0) return undefined;
        bytes += PART.decode(value).sizeBytes;
      }
    }
    return bytes;
  }
}
