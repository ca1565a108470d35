import { latin1Text, putAscii, shortLivedBytes, unitAt } from "#api/base/index.ts";

import type { ScanOptions } from "./port.ts";

/** The keys with `start` <= key < `end`. If `end` is undefined, the range has no upper bound. */
export interface TextRange {
  readonly start: string;
  readonly end: string | undefined;
}

/** The most keys in one block. A full block is split. */
const BLOCK = 256;

/**
 * An ordered map with byte-string keys, for the data that a store keeps in memory. Keys are strings
 * with one character (U+0000 to U+00FF) per byte, which sort like the bytes and which V8 compares
 * natively. The keys are kept in sorted blocks, so an insertion takes about a microsecond, and a
 * range scan takes time proportional to its result.
 */
export class SortedMap<Value extends NonNullable<unknown>> {
  readonly #values = new Map<string, Value>();
  /** Keys are sorted within and across blocks. A block is empty only if it is the only one. */
  readonly #blocks: string[][] = [[]];

  get size(): number {
    return this.#values.size;
  }

  get(key: string): Value | undefined {
    return this.#values.get(key);
  }

  has(key: string): boolean {
    return this.#values.has(key);
  }

  /** Sets a value and returns the previous one. */
  set(key: string, value: Value): Value | undefined {
    const before = this.#values.get(key);
    if (before === undefined) this.#insert(key);
    this.#values.set(key, value);
    return before;
  }

  delete(key: string): void {
    if (!this.#values.delete(key)) return;
    const at = this.#blockOf(key);
    const block = this.#blocks[at] ?? [];
    block.splice(lowerBound(block, key), 1);
    if (block.length === 0 && this.#blocks.length > 1) this.#blocks.splice(at, 1);
  }

  /** Returns at most `limit` pairs of the range, in the requested order. */
  page(range: TextRange, options: Required<ScanOptions>): readonly (readonly [string, Value])[] {
    const keys = options.reverse
      ? this.#keysDown(range, options.limit)
      : this.#keysUp(range, options.limit);
    // Every key in a block is also in the map, so the cast is safe.
    return keys.map((key) => [key, this.#values.get(key) as Value] as const);
  }

  #keysUp({ start, end }: TextRange, limit: number): readonly string[] {
    const keys: string[] = [];
    for (let at = this.#blockOf(start); at < this.#blocks.length; at += 1) {
      const block = this.#blocks[at] ?? [];
      const from = lowerBound(block, start);
      const to = end === undefined ? block.length : lowerBound(block, end);
      for (let n = from; n < to && keys.length < limit; n += 1) keys.push(block[n] ?? "");
      if (keys.length === limit || to < block.length) break;
    }
    return keys;
  }

  #keysDown({ start, end }: TextRange, limit: number): readonly string[] {
    const keys: string[] = [];
    const last = end === undefined ? this.#blocks.length - 1 : this.#blockOf(end);
    for (let at = last; at >= 0; at -= 1) {
      const block = this.#blocks[at] ?? [];
      const from = lowerBound(block, start);
      const to = end === undefined ? block.length : lowerBound(block, end);
      for (let n = to - 1; n >= from && keys.length < limit; n -= 1) keys.push(block[n] ?? "");
      if (keys.length === limit || from > 0) break;
    }
    return keys;
  }

  #insert(key: string): void {
    const at = this.#blockOf(key);
    const block = this.#blocks[at] ?? [];
    block.splice(lowerBound(block, key), 0, key);
    if (block.length < BLOCK) return;
    // Keys often arrive in ascending order. In that case, split so that the left block stays full.
    const isAscending = block.at(-1) === key && at === this.#blocks.length - 1;
    const right = block.splice(isAscending ? BLOCK - 1 : BLOCK / 2);
    this.#blocks.splice(at + 1, 0, right);
  }

  /** The last block whose first key is not after `key`, else the first. */
  #blockOf(key: string): number {
    let low = 0;
    let high = this.#blocks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#blocks[middle]?.[0] ?? "") <= key) low = middle + 1;
      else high = middle;
    }
    return Math.max(0, low - 1);
  }
}

/** Number of keys before `key`. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] ?? "") < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Converts bytes to a string with one character per byte. */
export function byteText(bytes: Uint8Array): string {
  return latin1Text(bytes);
}

/** Converts a text from {@link byteText} back to bytes. */
export function textBytes(text: string): Uint8Array {
  const { length } = text;
  const bytes = shortLivedBytes(length);
  if (putAscii(bytes, 0, text)) return bytes;
  for (let at = 0; at < length; at += 1) bytes[at] = unitAt(text, at);
  return bytes;
}
