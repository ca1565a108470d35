// Makes ranges of one replica equal to those of another, in live objects and layers alike. It skips
// regions that are holes on both sides, compares the checksums of the rest in small windows, and
// copies the blocks that differ. Many requests overlap, so that they share the targets' syncs, but
// each is small enough to be answered in time by a slow disk.
import type { DataRegions } from "#workloads/core/rawstor/ost/index.ts";
import { CHECKSUM_BLOCK_BYTES, REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import type { CopyLink } from "./copy-link.ts";
import { SLOTS_MAX, type Cost, type Throttle } from "./throttle.ts";

/** The largest amount of data that is copied with one read and one write. */
const PIECE_BYTES_MAX = 1 << 20;
/** The regions of a live object that one request compares. Each may cost a cold read. */
const WINDOW_REGIONS = 4;
/** A checkpoint follows this much data. A small piece counts as more, because it costs a seek. */
const CHECKPOINT_BYTES = 32 << 20;
const PIECE_COST_BYTES_MIN = 128 << 10;

/** A byte range of the volume. */
export interface Piece {
  readonly offset: number;
  readonly lengthBytes: number;
}

/** The live object or a layer of one replica. */
export interface Comparable {
  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array>;
  /** Regions that neither side lists are equal. Undefined if the target cannot tell. */
  dataRegions(first: number): Promise<DataRegions | undefined>;
}

/** The work of {@link compareAndCopy}. */
export interface CopyJob {
  /** Ranges of whole blocks, of any size. Ascending order saves requests. */
  readonly ranges: Iterable<Piece>;
  readonly source: Comparable;
  readonly target: Comparable;
  /** Copies a piece that differs. It may be called again for the same piece. */
  readonly copy: (piece: Piece) => Promise<void>;
  readonly throttle: Throttle;
  /** The maximum number of regions that one request compares. */
  readonly windowRegions?: number;
  /** Syncs the target. It is called regularly, so that no later flush has much to write. */
  readonly checkpoint?: () => Promise<void>;
  /** Called regularly with the offset that the work has reached, also while nothing differs. */
  readonly onProgress?: (offset: number) => Promise<void>;
}

/** The live object of the replica that `linkOf` names at the time of each request. */
export function objectOf(linkOf: () => CopyLink): Comparable {
  return {
    checksums: (offset, lengthBytes) => linkOf().checksums(offset, lengthBytes),
    dataRegions: (first) => linkOf().query((object) => object.dataRegions(first)),
  };
}

/** Throws the first error. Whether it succeeds or fails, none of its requests is still running. */
export function compareAndCopy(job: CopyJob): Promise<void> {
  return new CopyRun(job).run();
}

class CopyRun {
  readonly #job: CopyJob;
  /** The errors so far. After the first one, no further request starts. */
  readonly #errors: unknown[] = [];
  /** The last answer of each side about its regions, with the region at which it starts. */
  readonly #known = new Map<Comparable, { first: number; found: DataRegions | undefined }>();
  readonly #checkpoints = new SerialQueue();
  #bytesSinceCheckpoint = 0;
  #reachedOffset = 0;

  constructor(job: CopyJob) {
    this.#job = job;
  }

  async run(): Promise<void> {
    const running = new Set<Promise<void>>();
    const startAll = async (): Promise<void> => {
      for (const window of this.#windows(await this.#findSpans())) {
        const work = this.#noteError(this.#equalize(window)).finally(() => running.delete(work));
        running.add(work);
        if (running.size >= SLOTS_MAX) await Promise.race(running);
      }
    };
    await this.#noteError(startAll());
    await Promise.all(running);
    if (!this.#isWanted()) throw this.#errors[0];
  }

  /**
   * The parts of the ranges that are not holes on both sides. They are all found at the start,
   * so that the work does not grow by the regions which users write meanwhile to both replicas.
   */
  async #findSpans(): Promise<readonly Piece[]> {
    const { ranges, windowRegions = WINDOW_REGIONS } = this.#job;
    const spans: { offset: number; lengthBytes: number }[] = [];
    const add = (offset: number, end: number): void => {
      const last = spans.at(-1);
      if (last !== undefined && last.offset + last.lengthBytes === offset)
        last.lengthBytes += end - offset;
      else spans.push({ offset, lengthBytes: end - offset });
    };
    for (const { offset, lengthBytes } of ranges) {
      const end = offset + lengthBytes;
      // Comparing a short range costs no more than asking for its holes.
      const isShort = lengthBytes <= windowRegions * REGION_BYTES;
      for (let from = offset; from < end && this.#isWanted();) {
        const region = Math.floor(from / REGION_BYTES);
        if (!isShort) await this.#learnRegions(region);
        const next = isShort ? region : this.#nextRegion(region);
        const to = Math.min(end, Math.max(next, region + 1) * REGION_BYTES);
        if (next === region) add(from, to);
        from = to;
      }
    }
    return spans;
  }

  /** Splits the spans into windows, each of which one request compares. */
  *#windows(spans: readonly Piece[]): Generator<Piece> {
    const { throttle, windowRegions = WINDOW_REGIONS } = this.#job;
    for (const { offset, lengthBytes } of spans) {
      const end = offset + lengthBytes;
      for (let from = offset; from < end && this.#isWanted();) {
        // A disk may be too slow to read several checksum pages within the time of a request.
        const count = throttle.failureCount > 0 ? 1 : windowRegions;
        const to = Math.min(end, (Math.floor(from / REGION_BYTES) + count) * REGION_BYTES);
        yield { offset: from, lengthBytes: to - from };
        from = to;
      }
    }
  }

  /** Asks each side whose last answer does not cover the region. */
  async #learnRegions(first: number): Promise<void> {
    const { source, target } = this.#job;
    const unknown = [source, target].filter((side) => {
      const known = this.#known.get(side);
      return known === undefined || first < known.first || first >= (known.found?.end ?? Infinity);
    });
    if (unknown.length === 0) return;
    const learn = async (side: Comparable): Promise<void> => {
      this.#known.set(side, {
        first,
        found: await this.#request({}, () => side.dataRegions(first)),
      });
    };
    await Promise.all(unknown.map((side) => this.#noteError(learn(side))));
    await this.#job.onProgress?.(this.#reachedOffset);
  }

  /** The first region from `first` on that is not known to be a hole on both sides. */
  #nextRegion(first: number): number {
    const nexts = [this.#job.source, this.#job.target].map((side) => {
      const found = this.#known.get(side)?.found;
      if (found === undefined) return first;
      return found.regions.find((region) => region >= first) ?? Math.max(first, found.end);
    });
    return Math.min(...nexts);
  }

  async #equalize(window: Piece): Promise<void> {
    const { source, target, onProgress } = this.#job;
    const pieces = await this.#request({}, () => findDifferences(source, target, window));
    await Promise.all((pieces ?? []).map((piece) => this.#noteError(this.#copy(piece))));
    this.#reachedOffset = Math.max(this.#reachedOffset, window.offset + window.lengthBytes);
    if (this.#isWanted()) await onProgress?.(this.#reachedOffset);
  }

  async #copy(piece: Piece): Promise<void> {
    const { copy, onProgress } = this.#job;
    await this.#request({ bytes: piece.lengthBytes }, async () => {
      await this.#checkpointIfDue();
      await copy(piece);
      this.#bytesSinceCheckpoint += Math.max(piece.lengthBytes, PIECE_COST_BYTES_MIN);
    });
    this.#reachedOffset = Math.max(this.#reachedOffset, piece.offset);
    if (this.#isWanted()) await onProgress?.(this.#reachedOffset);
  }

  /** Other pieces are copied during a checkpoint, but only until the next one is due. */
  async #checkpointIfDue(): Promise<void> {
    const { checkpoint } = this.#job;
    if (checkpoint === undefined || this.#bytesSinceCheckpoint < CHECKPOINT_BYTES) return;
    await this.#checkpoints.drained();
    if (this.#bytesSinceCheckpoint < CHECKPOINT_BYTES) return;
    this.#bytesSinceCheckpoint = 0;
    await this.#checkpoints.run(checkpoint);
  }

  /** Resolves to undefined if another request has failed meanwhile. */
  #request<T>(cost: Cost, request: () => Promise<T>): Promise<T | undefined> {
    return this.#job.throttle.run(cost, request, this.#isWanted);
  }

  readonly #isWanted = (): boolean => this.#errors.length === 0;

  async #noteError(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (cause: unknown) {
      if (this.#isWanted()) this.#errors.push(cause);
    }
  }
}

/** Returns the parts of a range in which two replicas' checksums differ, in ascending order. */
async function findDifferences(
  one: Comparable,
  other: Comparable,
  { offset, lengthBytes }: Piece,
): Promise<readonly Piece[]> {
  const asked = [one, other].map(async (side) => side.checksums(offset, lengthBytes));
  await Promise.allSettled(asked);
  // Comparing the 32-bit halves of checksums is much faster than comparing bigints.
  const [a, b] = (await Promise.all(asked)).map(
    (sums) => new Int32Array(sums.buffer, sums.byteOffset, sums.length * 2),
  );
  const pieces: { offset: number; lengthBytes: number }[] = [];
  for (let at = 0, half = 0; at < lengthBytes; at += CHECKSUM_BLOCK_BYTES, half += 2) {
    if (a?.[half] === b?.[half] && a?.[half + 1] === b?.[half + 1]) continue;
    const last = pieces.at(-1);
    const isAdjacent = last !== undefined && last.offset + last.lengthBytes === offset + at;
    if (isAdjacent && last.lengthBytes < PIECE_BYTES_MAX) last.lengthBytes += CHECKSUM_BLOCK_BYTES;
    else pieces.push({ offset: offset + at, lengthBytes: CHECKSUM_BLOCK_BYTES });
  }
  return pieces;
}
