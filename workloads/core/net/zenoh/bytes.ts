// Zenoh's binary primitives: varints of up to 64 bits, length-prefixed byte strings and texts, and
// extensions. A reader never throws. After an invalid read, its `failed` is true and it returns
// zeros.
import { assert, utf8Decode, utf8Encode } from "#api/base/index.ts";

/** An integer of 64 bits has nine bytes at most; the ninth counts with all of its bits. */
const INTEGER_BYTES_MAX = 9;
const NONE = new Uint8Array(0);

/** A growing buffer for Zenoh's encoding. */
export class Writer {
  #buffer = new Uint8Array(128);
  #length = 0;

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length] = value;
    this.#length += 1;
  }

  /** Writes `value`, which must be an integer in 0..2^53-1. */
  integer(value: number): void {
    assert(Number.isSafeInteger(value) && value >= 0, `${value} is not an unsigned 53-bit number`);
    let rest = value;
    while (rest >= 0x80) {
      this.byte((rest % 0x80) | 0x80);
      rest = Math.floor(rest / 0x80);
    }
    this.byte(rest);
  }

  /** Writes bytes without a length. */
  raw(value: Uint8Array): void {
    this.#reserve(value.byteLength);
    this.#buffer.set(value, this.#length);
    this.#length += value.byteLength;
  }

  /** Writes length-prefixed bytes. */
  bytes(value: Uint8Array): void {
    this.integer(value.byteLength);
    this.raw(value);
  }

  /** Writes a length-prefixed UTF-8 text. */
  text(value: string): void {
    this.bytes(utf8Encode(value));
  }

  /** Returns the written bytes. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#buffer.byteLength) return;
    const larger = new Uint8Array(Math.max(this.#buffer.byteLength * 2, needed));
    larger.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = larger;
  }
}

/** Reads the encoding that {@link Writer} and other Zenoh programs write. */
export class Reader {
  readonly #buffer: Uint8Array;
  #offset = 0;
  /** Set by the first invalid read. All values read after it are meaningless. */
  failed = false;

  constructor(buffer: Uint8Array) {
    this.#buffer = buffer;
  }

  get remaining(): number {
    return this.failed ? 0 : this.#buffer.byteLength - this.#offset;
  }

  /** Peeks at the next byte; undefined at the end. */
  get next(): number | undefined {
    return this.failed ? undefined : this.#buffer[this.#offset];
  }

  byte(): number {
    const value = this.next;
    if (value === undefined) {
      this.failed = true;
      return 0;
    }
    this.#offset += 1;
    return value;
  }

  /**
   * Reads an integer. Above 2^53, which only timestamps reach, the lowest bits are lost. A value
   * above `max` fails the reader.
   */
  integer(max = Number.POSITIVE_INFINITY): number {
    let value = 0;
    let scale = 1;
    for (let count = 1; ; count += 1) {
      const byte = this.byte();
      const isLast = byte < 0x80 || count === INTEGER_BYTES_MAX;
      value += (isLast ? byte : byte & 0x7f) * scale;
      if (isLast) break;
      scale *= 0x80;
    }
    if (value > max) this.failed = true;
    return this.failed ? 0 : value;
  }

  /** A view of the next `length` bytes, not a copy. */
  raw(length: number): Uint8Array {
    if (length > this.remaining) this.failed = true;
    if (this.failed) return NONE;
    const value = this.#buffer.subarray(this.#offset, this.#offset + length);
    this.#offset += length;
    return value;
  }

  /** Reads a byte string and returns a view of it. */
  bytes(): Uint8Array {
    return this.raw(this.integer());
  }

  text(): string {
    const text = utf8Decode(this.bytes());
    if (text === undefined) this.failed = true;
    return text ?? "";
  }
}

/** The flag in a message's header which says that extensions follow. */
export const HAS_EXTENSIONS = 0x80;

const MANDATORY = 0x10;
const ID_MASK = 0x0f;
const FORM_MASK = 0x60;
const FORM_INTEGER = 0x20;
const FORM_BYTES = 0x40;

/** The values of extensions, by id. An extension without content has the value 1. */
export type Extensions = ReadonlyMap<number, number | Uint8Array>;

const NO_EXTENSIONS: Extensions = new Map();

/**
 * Reads the extensions that `header` announces. A mandatory extension that is not in `known` fails
 * the reader.
 */
export function readExtensions(
  reader: Reader,
  header: number,
  known: readonly number[] = [],
): Extensions {
  if ((header & HAS_EXTENSIONS) === 0) return NO_EXTENSIONS;
  const extensions = new Map<number, number | Uint8Array>();
  for (let more = true; more && !reader.failed;) {
    const extension = reader.byte();
    const id = extension & ID_MASK;
    const form = extension & FORM_MASK;
    if (form === FORM_MASK) reader.failed = true;
    if ((extension & MANDATORY) !== 0 && !known.includes(id)) reader.failed = true;
    if (form === FORM_INTEGER) extensions.set(id, reader.integer());
    else extensions.set(id, form === FORM_BYTES ? reader.bytes() : 1);
    more = (extension & HAS_EXTENSIONS) !== 0;
  }
  return extensions;
}

/** An extension to be written; without `value` it has no content. */
export interface Extension {
  readonly id: number;
  readonly isMandatory?: boolean;
  readonly value?: number | Uint8Array;
}

/**
 * Writes the extensions in order. If there are any, the header of their message must have the flag
 * {@link HAS_EXTENSIONS}.
 */
export function writeExtensions(writer: Writer, extensions: readonly Extension[]): void {
  for (const [at, { id, isMandatory = false, value }] of extensions.entries()) {
    const more = at < extensions.length - 1 ? HAS_EXTENSIONS : 0;
    const header = id | (isMandatory ? MANDATORY : 0) | more;
    if (value === undefined) {
      writer.byte(header);
    } else if (typeof value === "number") {
      writer.byte(header | FORM_INTEGER);
      writer.integer(value);
    } else {
      writer.byte(header | FORM_BYTES);
      writer.bytes(value);
    }
  }
}
