import type { IndexEffect } from "../index/feed.ts";
import { INDEX_LIMITS, type IndexEntry, itemBytes } from "../index/port.ts";

/** The size of a piece, which leaves room in a batch for the renewal of a lease. */
const PIECE_BYTES = INDEX_LIMITS.batchBytes - 1024;

/** Combines a series of effects into the last value of each key. */
export class NetEffect {
  /** The last value of each key; undefined if the key was removed. */
  readonly values = new Map<string, Uint8Array | undefined>();
  #bytes = 0;

  /** Whether `take` would return a piece of the full size. */
  get isFull(): boolean {
    return this.#bytes >= PIECE_BYTES;
  }

  /** Adds the changes of the keys for which `accepts` is true. */
  add({ set, remove }: IndexEffect, accepts: (key: string) => boolean): void {
    for (const { key, value } of set) if (accepts(key)) this.put(key, value);
    for (const key of remove) if (accepts(key)) this.put(key, undefined);
  }

  put(key: string, value: Uint8Array | undefined): void {
    if (this.values.has(key)) this.#bytes -= itemBytes(key, this.values.get(key));
    this.values.set(key, value);
    this.#bytes += itemBytes(key, value);
  }

  /** Removes and returns the oldest keys, as many as fit into `bytesMax` but at least one. */
  take(bytesMax = PIECE_BYTES): IndexEffect {
    const [set, remove]: [IndexEntry[], string[]] = [[], []];
    let taken = 0;
    for (const [key, value] of this.values) {
      const bytes = itemBytes(key, value);
      if (taken > 0 && taken + bytes > bytesMax) break;
      taken += bytes;
      if (value === undefined) remove.push(key);
      else set.push({ key, value });
      this.values.delete(key);
    }
    this.#bytes -= taken;
    return { set, remove };
  }
}
