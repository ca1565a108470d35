// The records of a range, read in small steps before the entry that removes them is applied.
// Removing a record means reading and hashing it for the state's digest. For 100,000 records that
// takes seconds, and a leader that is silent for so long is replaced.
import type { Hasher } from "#api/base/index.ts";
import type { StoreRange } from "#workloads/core/grid/store/index.ts";

import type { GroupReader } from "./group.ts";
import { keyAfter, keyText } from "./keys.ts";
import { StateDigest } from "./state-digest.ts";

/** The records and bytes that one step may still read. All ranges of an entry share it. */
export interface ReadBudget {
  records: number;
  bytes: number;
}

/** The budget of one step: a few milliseconds. */
export function stepBudget(): ReadBudget {
  return { records: 500, bytes: 2 * 1024 * 1024 };
}

/** The keys of one range, with their share of the state's digest and size. */
export class Removal {
  readonly start: string;
  readonly end: string;
  readonly sum: StateDigest;
  readonly #source: GroupReader;
  /** The keys by {@link keyText}, in byte order unless `#hasNewKeys`. */
  readonly #keys = new Map<string, Uint8Array>();
  /** Set by `noteWrite` when it adds a key at the end of `#keys`. */
  #hasNewKeys = false;
  /** The part of the range that is still unread; undefined once `read` has reached its end. */
  #rest: StoreRange | undefined;

  constructor(source: GroupReader, range: StoreRange, hasher: Hasher) {
    this.sum = new StateDigest(hasher, { bytes: 0, digest: 0n });
    this.#source = source;
    this.#rest = range;
    this.start = keyText(range.start);
    this.end = keyText(range.end);
  }

  /** Continues reading until the budget is spent. Returns true if the whole range has been read. */
  read(budget: ReadBudget): boolean {
    const rest = this.#rest;
    if (rest === undefined) return true;
    for (const { key, value } of this.#source.scan(rest)) {
      this.#keys.set(keyText(key), key);
      this.sum.add(key, value);
      budget.records -= 1;
      budget.bytes -= value.byteLength;
      if (budget.records > 0 && budget.bytes > 0) continue;
      this.#rest = { start: keyAfter(key), end: rest.end };
      return false;
    }
    this.#rest = undefined;
    return true;
  }

  /**
   * Updates the keys and the digest for a write that is made after the whole range was read. An
   * undefined value means that the key is absent.
   */
  noteWrite(key: Uint8Array, old: Uint8Array | undefined, next: Uint8Array | undefined): void {
    const text = keyText(key);
    if (text < this.start || text >= this.end) return;
    if (old !== undefined) this.sum.remove(key, old);
    if (next === undefined) {
      this.#keys.delete(text);
      return;
    }
    this.sum.add(key, next);
    this.#hasNewKeys ||= old === undefined;
    this.#keys.set(text, key);
  }

  /** Records that all keys of the range were removed. */
  noteCleared(): void {
    this.sum.subtract(this.sum);
    this.#keys.clear();
  }

  /** Each key with its {@link keyText}, in byte order. */
  keys(): Iterable<readonly [string, Uint8Array]> {
    return this.#hasNewKeys ? [...this.#keys].sort(([a], [b]) => (a < b ? -1 : 1)) : this.#keys;
  }
}
