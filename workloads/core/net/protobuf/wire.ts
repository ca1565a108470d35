// Reads and writes protobuf fields without building messages. Stored values are sliced out of
// requests and copied into responses. Numbers above 2^53 come out inexact but still above 2^53.
// Source: protobuf.dev/programming-guides/encoding.
import type { Rope } from "#api/base/index.ts";
import {
  joined,
  putAscii,
  References,
  ropeBytes,
  shortLivedBytes,
  utf8DecodeAt,
  utf8Encode,
} from "#api/base/index.ts";

const EMPTY = new Uint8Array(0);
const VARINT = 0;
const EIGHT_BYTES = 1;
const SIZED = 2;
const FOUR_BYTES = 5;

/**
 * Reads a message field by field:
 *
 *   const fields = new WireReader(message);
 *   while (fields.next()) if (fields.number === 1) name = fields.text();
 *   return fields.isWhole ? name : undefined;
 */
export class WireReader {
  /** The number of the current field. {@link next} stops only at varints and sized fields. */
  number = 0;
  /** The value of the current field; 0 if it is not a varint. */
  varint = 0;
  readonly #bytes: Uint8Array;
  readonly #end: number;
  /** The offsets of the next field and of the current field's value. */
  #at: number;
  #valueAt = 0;
  #isSized = false;
  #isWhole = true;
  /** The reader of the enclosing message. */
  readonly #around: WireReader | undefined;

  /** The message is all of the bytes, or those between `at` and `end`. */
  constructor(bytes: Uint8Array, at = 0, end = bytes.byteLength, around?: WireReader) {
    this.#bytes = bytes;
    this.#at = at;
    this.#end = end;
    this.#around = around;
  }

  /** Whether the message was well-formed. Valid once {@link next} has returned false. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** Advances to the next field. Returns false at the end or at malformed input. */
  next(): boolean {
    while (this.#isWhole && this.#at < this.#end) {
      const tag = this.#readVarint();
      const type = tag % 8;
      this.number = Math.floor(tag / 8);
      if (this.number < 1) return this.#fail();
      if (type === VARINT) {
        this.varint = this.#readVarint();
        this.#valueAt = this.#at;
        this.#isSized = false;
        return this.#isWhole;
      }
      if (type === SIZED) {
        const size = this.#readVarint();
        this.varint = 0;
        this.#valueAt = this.#at;
        this.#isSized = true;
        return this.#skip(size);
      }
      if (type !== EIGHT_BYTES && type !== FOUR_BYTES) return this.#fail();
      this.#skip(type === EIGHT_BYTES ? 8 : 4);
    }
    return false;
  }

  /** Returns the varint as exact decimal text; undefined if the field is not a varint. */
  digits(): string | undefined {
    if (this.#valueAt !== this.#at || this.#isSized) return undefined;
    // The byte in front of a varint is the last one of its tag, and below 0x80.
    let start = this.#at - 1;
    while ((this.#bytes[start - 1] ?? 0) >= 0x80) start -= 1;
    let value = 0n;
    for (let at = this.#at - 1; at >= start; at -= 1) {
      value = (value << 7n) | BigInt((this.#bytes[at] ?? 0) & 0x7f);
    }
    return BigInt.asUintN(64, value).toString();
  }

  /** A view of the field's value; empty unless the field is length-delimited. */
  bytes(): Uint8Array {
    return this.#valueAt === this.#at ? EMPTY : this.#bytes.subarray(this.#valueAt, this.#at);
  }

  /** Returns the value as text. Invalid UTF-8 marks the message as malformed. */
  text(): string {
    const text = utf8DecodeAt(this.#bytes, this.#valueAt, this.#at);
    if (text === undefined) this.#fail();
    return text ?? "";
  }

  /**
   * Returns a reader for the value as a nested message. If that is malformed, this message is
   * marked as malformed too.
   */
  message(): WireReader {
    return new WireReader(this.#bytes, this.#valueAt, this.#at, this);
  }

  /** Like {@link bytes}, for a value that must be a well-formed message. */
  messageBytes(): Uint8Array {
    const fields = this.message();
    while (fields.next());
    return this.bytes();
  }

  /** Marks the message as malformed. */
  refuse(): void {
    this.#fail();
  }

  #skip(size: number): boolean {
    if (size > this.#end - this.#at) return this.#fail();
    this.#at += size;
    return this.#isWhole;
  }

  #fail(): false {
    this.#isWhole = false;
    if (this.#around !== undefined) this.#around.#fail();
    return false;
  }

  #readVarint(): number {
    let value = 0;
    let scale = 1;
    const last = Math.min(this.#end, this.#at + 10);
    for (let at = this.#at; at < last; at += 1) {
      const byte = this.#bytes[at] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        this.#at = at + 1;
        return value;
      }
      scale *= 128;
    }
    this.#fail();
    return 0;
  }
}

/**
 * Calls `visit` for every varint and length-delimited field in order; false if malformed. `bytes`
 * is a view, empty unless the field is length-delimited.
 */
export function scanFields(
  message: Uint8Array,
  visit: (number: number, varint: number, bytes: Uint8Array) => void,
): boolean {
  const fields = new WireReader(message);
  while (fields.next()) visit(fields.number, fields.varint, fields.bytes());
  return fields.isWhole;
}

/** Builds a short-lived message. Fields appear in the order of the calls. */
export class WireWriter {
  #bytes: Uint8Array;
  #length = 0;
  /** The large arrays that {@link WireWriter.rope} references instead of copying them. */
  #references: References | undefined;

  constructor(sizeHint = 64) {
    this.#bytes = shortLivedBytes(sizeHint);
  }

  /** Writes a varint field, even if it is zero. `value` must be below 2^53. */
  varint(number: number, value: number): this {
    this.#reserve(20);
    this.#push(number * 8);
    this.#push(value);
    return this;
  }

  /** Writes a length-delimited field, even if it is empty. */
  bytes(number: number, value: Uint8Array): this {
    this.#reserve(10);
    this.#push(number * 8 + 2);
    return this.#sized(value);
  }

  /**
   * Like {@link WireWriter.bytes}, for the concatenation of several arrays. Large arrays are
   * referenced instead of copied, and must not be modified afterwards.
   */
  rope(number: number, value: Rope): this {
    this.#reserve(20);
    this.#push(number * 8 + 2);
    this.#push(ropeBytes(value));
    for (const part of value) {
      if (References.isLarge(part)) {
        this.#references ??= new References();
        this.#references.add(this.#length, part);
      } else {
        this.raw(part);
      }
    }
    return this;
  }

  /** Appends fields that are already encoded. */
  raw(value: Uint8Array): this {
    this.#reserve(value.byteLength);
    this.#bytes.set(value, this.#length);
    this.#length += value.byteLength;
    return this;
  }

  /** A string field, also if it is empty. Lone surrogates become U+FFFD. */
  text(number: number, value: string): this {
    const { length } = value;
    this.#reserve(20 + length);
    this.#push(number * 8 + 2);
    const start = this.#length;
    this.#push(length);
    if (!putAscii(this.#bytes, this.#length, value)) {
      this.#length = start;
      return this.#sized(utf8Encode(value));
    }
    this.#length += length;
    return this;
  }

  /** Writes a nested message. `write` adds its fields to this same writer, and is passed `what`. */
  message(number: number, write: (writer: this) => void): this;
  message<What>(number: number, write: (writer: this, what: What) => void, what: What): this;
  message<What>(number: number, write: (writer: this, what?: What) => void, what?: What): this {
    this.#reserve(20);
    this.#push(number * 8 + 2);
    // Reserve one byte for the size, which fits most messages. Larger ones are shifted later.
    const start = this.#length + 1;
    const referredBefore = this.#references?.bytes ?? 0;
    this.#length = start;
    write(this, what);
    const referred = (this.#references?.bytes ?? 0) - referredBefore;
    const written = this.#length - start;
    const size = written + referred;
    let more = 0;
    for (let rest = size; rest >= 0x80; rest = Math.floor(rest / 128)) more += 1;
    if (more > 0) {
      this.#reserve(more);
      this.#bytes.copyWithin(start + more, start, this.#length);
      if (referred > 0) this.#references?.shift(start, more);
    }
    this.#length = start - 1;
    this.#push(size);
    this.#length += written;
    return this;
  }

  /** The message so far, a view that the next call may overwrite. */
  finish(): Uint8Array {
    return joined(this.finishRope());
  }

  /** Like `finish`, but returns a rope, so that large values are not copied. */
  finishRope(): Rope {
    const written = this.#bytes.subarray(0, this.#length);
    return this.#references?.among(written) ?? [written];
  }

  /** Empties the writer and reuses its buffer, which invalidates the result of `finish`. */
  reset(): this {
    this.#length = 0;
    this.#references = undefined;
    return this;
  }

  #sized(value: Uint8Array): this {
    this.#reserve(10 + value.byteLength);
    this.#push(value.byteLength);
    return this.raw(value);
  }

  #reserve(count: number): void {
    const wanted = this.#length + count;
    if (wanted <= this.#bytes.byteLength) return;
    const grown = shortLivedBytes(Math.max(wanted, this.#bytes.byteLength * 2));
    grown.set(this.#bytes.subarray(0, this.#length), 0);
    this.#bytes = grown;
  }

  #push(value: number): void {
    let rest = value;
    while (rest >= 0x80) {
      this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest = Math.floor(rest / 128);
    }
    this.#bytes[this.#length++] = rest;
  }
}
