// Reads and writes compact binary data: bytes, varints below 2^53, and length-prefixed texts and
// byte strings. A reader never throws; after a bad read it sets `failed` and returns zeros.
import type { Rope } from "#api/base/index.ts";
import {
  assert,
  joined,
  putAscii,
  References,
  ropeBytes,
  shortLivedBytes,
  utf8DecodeAt,
  utf8Encode,
} from "#api/base/index.ts";

const VARINT_BYTES_MAX = 8;
const FIRST_BYTES = 128;
const GROWTH = 4;
/** Above this size, spare buffer capacity costs more than another copy. */
const LARGE_BYTES = 4096;

/** A growing buffer. Large values are referenced, not copied, and must not change afterwards. */
export class ByteWriter {
  private buffer: Uint8Array;
  private length = 0;
  private references: References | undefined;

  /** `expectedBytes` estimates the size of the output without its large values. */
  constructor(expectedBytes = 0) {
    this.buffer = shortLivedBytes(Math.max(FIRST_BYTES, expectedBytes));
  }

  private reserve(count: number): void {
    if (this.length + count <= this.buffer.byteLength) return;
    const growth = this.buffer.byteLength < LARGE_BYTES ? GROWTH : 2;
    const wanted = Math.max(this.buffer.byteLength * growth, this.length + count);
    const larger = shortLivedBytes(wanted);
    larger.set(this.buffer.subarray(0, this.length));
    this.buffer = larger;
  }

  byte(value: number): void {
    this.reserve(1);
    this.buffer[this.length] = value;
    this.length += 1;
  }

  /** Seven bits per byte, lowest first; `value` is an integer in 0..2^53-1. */
  varint(value: number): void {
    // The message is built only if it is needed, because this is the most frequent call of a write.
    if (!Number.isSafeInteger(value) || value < 0)
      assert(false, `${value} is not an unsigned 53-bit number`);
    this.reserve(VARINT_BYTES_MAX);
    let rest = value;
    while (rest >= 0x80) {
      this.buffer[this.length] = (rest & 0x7f) | 0x80;
      this.length += 1;
      rest = Math.floor(rest / 0x80);
    }
    this.buffer[this.length] = rest;
    this.length += 1;
  }

  /** Writes a length-prefixed byte string. The parts of a rope are concatenated. */
  bytes(value: Uint8Array | Rope): void {
    this.varint(ropeBytes(value));
    if (value instanceof Uint8Array) this.put(value);
    else for (const part of value) this.put(part);
  }

  private put(value: Uint8Array): void {
    if (References.isLarge(value)) {
      this.references ??= new References();
      this.references.add(this.length, value);
      return;
    }
    this.reserve(value.byteLength);
    this.buffer.set(value, this.length);
    this.length += value.byteLength;
  }

  /** Writes a length-prefixed UTF-8 text. */
  text(value: string): void {
    const length = value.length;
    this.reserve(length + VARINT_BYTES_MAX);
    const start = this.length;
    this.varint(length);
    if (putAscii(this.buffer, this.length, value)) this.length += length;
    else {
      this.length = start;
      this.bytes(utf8Encode(value));
    }
  }

  /** Returns the output as an array of its own. The writer must not be used afterwards. */
  finish(): Uint8Array {
    if (this.references === undefined) return this.buffer.slice(0, this.length);
    return this.finishShortLived();
  }

  /** Like `finish`, for a short-lived result, which then needs no buffer of its own. */
  finishShortLived(): Uint8Array {
    if (this.references === undefined) return this.buffer.subarray(0, this.length);
    return joined(this.finishRope());
  }

  /** Like `finish`, but copies nothing. The rope is short-lived; see `shortLivedBytes`. */
  finishRope(): Rope {
    const written = this.buffer.subarray(0, this.length);
    return this.references?.among(written) ?? [written];
  }
}

/** Reads what {@link ByteWriter} wrote. */
export class ByteReader {
  private readonly buffer: Uint8Array;
  private offset = 0;
  /** Set by the first invalid read. All values read after it are meaningless. */
  failed = false;

  constructor(buffer: Uint8Array) {
    // Use a plain Uint8Array: the `slice` of a Node Buffer returns a view instead of a copy.
    const isPlain = buffer.constructor === Uint8Array;
    this.buffer = isPlain
      ? buffer
      : new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
  }

  get remaining(): number {
    return this.buffer.byteLength - this.offset;
  }

  /** Marks the input as malformed. */
  fail(): void {
    this.failed = true;
  }

  byte(): number {
    const value = this.buffer[this.offset];
    if (value === undefined || this.failed) {
      this.failed = true;
      return 0;
    }
    this.offset += 1;
    return value;
  }

  /** Reads an integer in 0..2^53-1. Only the shortest encoding is accepted. */
  varint(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < VARINT_BYTES_MAX; count += 1) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        const isShortest = count === 0 || byte !== 0;
        if (!isShortest || value > Number.MAX_SAFE_INTEGER) this.failed = true;
        return this.failed ? 0 : value;
      }
      scale *= 0x80;
    }
    this.failed = true;
    return 0;
  }

  /** A view of at most `lengthMax` bytes, not a copy. */
  bytes(lengthMax: number): Uint8Array {
    const start = this.skip(lengthMax);
    return this.buffer.subarray(start, this.offset);
  }

  /** Reads a UTF-8 string of at most `lengthMax` bytes. */
  text(lengthMax: number): string {
    const start = this.skip(lengthMax);
    const text = utf8DecodeAt(this.buffer, start, this.offset);
    if (text === undefined) this.failed = true;
    return text ?? "";
  }

  /** Steps over a length-prefixed value, and returns its offset. A bad one counts as empty. */
  private skip(lengthMax: number): number {
    const length = this.varint();
    if (length > lengthMax || length > this.remaining) this.failed = true;
    const start = this.offset;
    if (!this.failed) this.offset += length;
    return start;
  }

  bool(): boolean {
    const value = this.byte();
    if (value > 1) this.failed = true;
    return value === 1;
  }
}

/**
 * Decodes `kind u8 | ...`, where `kinds` gives the number of each kind. Asserts that the kind is
 * known and that no bytes are missing or left over, so the bytes must come from a trusted peer.
 */
export function decodeKind<K extends string, T>(
  bytes: Uint8Array,
  kinds: readonly K[],
  read: (reader: ByteReader, kind: K) => T,
): T {
  const reader = new ByteReader(bytes);
  const kind = kinds[reader.byte()];
  assert(kind !== undefined, "bytes of a kind that this release knows");
  const decoded = read(reader, kind);
  assert(!reader.failed && reader.remaining === 0, `${kind} that is whole`);
  return decoded;
}
