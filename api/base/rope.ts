// Bytes that lie in several arrays, one behind the other. A large value between small fields is
// referred to instead of copied; a socket takes such a list as it is.

/** A byte sequence made of several arrays, in order. None of the arrays may be mutated. */
export type Rope = readonly Uint8Array[];

/** Values from here on are referred to: to copy a smaller one costs less than another array. */
const REFERENCE_BYTES = 4096;

/** Bytes of all arrays. */
export function ropeBytes(bytes: Uint8Array | Rope): number {
  if (bytes instanceof Uint8Array) return bytes.byteLength;
  let count = 0;
  for (const part of bytes) count += part.byteLength;
  return count;
}

/** The bytes in one array; not a copy if they are in one already. */
export function joined(bytes: Uint8Array | Rope): Uint8Array {
  if (bytes instanceof Uint8Array) return bytes;
  const [first] = bytes;
  if (first !== undefined && bytes.length === 1) return first;
  const whole = new Uint8Array(ropeBytes(bytes));
  copyTo(whole, 0, bytes);
  return whole;
}

/** Copies `bytes` into `target` at offset `at`, and returns the offset after them. */
export function copyTo(target: Uint8Array, at: number, bytes: Uint8Array | Rope): number {
  if (bytes instanceof Uint8Array) {
    target.set(bytes, at);
    return at + bytes.byteLength;
  }
  let end = at;
  for (const part of bytes) {
    target.set(part, end);
    end += part.byteLength;
  }
  return end;
}

/** The large values of a writer, and where among its own bytes they belong. */
export class References {
  readonly #items: { at: number; readonly value: Uint8Array }[] = [];
  #bytes = 0;

  /** Whether a value is so large that it belongs here. */
  static isLarge(value: Uint8Array): boolean {
    return value.byteLength >= REFERENCE_BYTES;
  }

  /** Bytes of all values. */
  get bytes(): number {
    return this.#bytes;
  }

  /** A value that comes after `at` bytes of the writer; no later one comes before it. */
  add(at: number, value: Uint8Array): void {
    this.#items.push({ at, value });
    this.#bytes += value.byteLength;
  }

  /** The writer's bytes behind `from` have moved on by so many. */
  shift(from: number, by: number): void {
    for (const item of this.#items) if (item.at >= from) item.at += by;
  }

  /** Interleaves views of `written` with the referenced values, in order. */
  among(written: Uint8Array): Rope {
    const rope: Uint8Array[] = [];
    let from = 0;
    for (const { at, value } of this.#items) {
      if (at > from) rope.push(written.subarray(from, at));
      rope.push(value);
      from = at;
    }
    if (written.byteLength > from) rope.push(written.subarray(from));
    return rope;
  }
}
