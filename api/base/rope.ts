// A rope is a byte sequence stored in several consecutive arrays. A large value between small
// fields is referenced instead of copied, and a socket can write such a list directly.

/** A byte sequence made of several arrays, in order. None of the arrays may be mutated. */
export type Rope = readonly Uint8Array[];

/**
 * Values of at least this size are referenced. Copying a smaller one costs less than adding another
 * array.
 */
const REFERENCE_BYTES = 4096;

/** The total length in bytes. */
export function ropeBytes(bytes: Uint8Array | Rope): number {
  if (bytes instanceof Uint8Array) return bytes.byteLength;
  let count = 0;
  for (const part of bytes) count += part.byteLength;
  return count;
}

/** Concatenates the bytes into one array. A single array is returned without a copy. */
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

/**
 * The large values that a writer references instead of copying, with their positions in the
 * writer's own bytes.
 */
export class References {
  readonly #items: { at: number; readonly value: Uint8Array }[] = [];
  #bytes = 0;

  /** Whether a value is large enough to be referenced instead of copied. */
  static isLarge(value: Uint8Array): boolean {
    return value.byteLength >= REFERENCE_BYTES;
  }

  /** The total length of the referenced values. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Adds a value at offset `at` of the writer's bytes. Values must be added in order. */
  add(at: number, value: Uint8Array): void {
    this.#items.push({ at, value });
    this.#bytes += value.byteLength;
  }

  /**
   * Moves the values at or after offset `from` by `by` bytes, because the writer's bytes have
   * moved.
   */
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
