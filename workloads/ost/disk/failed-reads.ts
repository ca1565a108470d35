// A drive may take seconds to fail a read, and a client reads a damaged range again in halves. So
// an object remembers its unreadable blocks for a while, and refuses them without asking the drive.
import { LRUCache } from "lru-cache";

import { BLOCK_BYTES } from "./layout.ts";

/** After this time the drive is asked again, because a sector may fail only now and then. */
const REMEMBERED_MS = 60_000;
const REMEMBERED_MAX = 1024;

/** A read that waits for the disk. */
export interface RunningRead {
  readonly start: number;
  readonly end: number;
  isChanged: boolean;
}

/** The reads of one object that wait for the disk, and the blocks at which they have failed. */
export class FailedReads {
  readonly #running = new Set<RunningRead>();
  /** The failed blocks, by offset. Created at the first failure, and never reset. */
  #blocks: LRUCache<number, true> | undefined;

  /** Notes changes of the range until `end` is called. */
  begin(start: number, end: number): RunningRead {
    const read = { start, end, isChanged: false };
    this.#running.add(read);
    return read;
  }

  /** Ends a read, with the indexes of its unreadable blocks. */
  end(read: RunningRead, unreadable: readonly number[]): void {
    this.#running.delete(read);
    for (const index of read.isChanged ? [] : unreadable) {
      this.#blocks ??= new LRUCache({ max: REMEMBERED_MAX, ttl: REMEMBERED_MS });
      this.#blocks.set(read.start + index * BLOCK_BYTES, true);
    }
  }

  /** The indexes of the blocks from `start` to `end` whose read has failed lately. */
  within(start: number, end: number): readonly number[] {
    const indexes: number[] = [];
    for (let at = start; this.#blocks !== undefined && at < end; at += BLOCK_BYTES) {
      if (this.#blocks.has(at)) indexes.push((at - start) / BLOCK_BYTES);
    }
    return indexes;
  }

  /** Records that the whole blocks from `start` to `end` are being written or discarded. */
  changed(start: number, end: number): void {
    for (const read of this.#running) read.isChanged ||= read.start < end && read.end > start;
    for (const index of this.within(start, end)) this.#blocks?.delete(start + index * BLOCK_BYTES);
  }
}
