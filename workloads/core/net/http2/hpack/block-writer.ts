// Writes the primitives of header blocks (RFC 7541 section 5). Strings are written without Huffman
// coding, which would save a few bytes but take more time than the rest of a request's handling.
import { putAscii, unitAt } from "#api/base/index.ts";

const FIRST_BYTES = 256;
/** An upper bound on the encoded size of any integer that is written here. */
const INTEGER_BYTES_MAX = 6;
const LENGTH_MASK = 0x7f;
const LATIN1_MAX = 0xff;
const QUESTION_MARK = 0x3f;

/** A growing buffer that is reused for one header block after another. */
export class BlockWriter {
  #bytes = new Uint8Array(FIRST_BYTES);
  #length = 0;

  /**
   * Writes an integer (section 5.1). `pattern` holds the leading bits of the first byte, and `mask`
   * selects the bits that belong to the integer.
   */
  integer(pattern: number, mask: number, value: number): void {
    this.#reserve(INTEGER_BYTES_MAX);
    if (value < mask) {
      this.#bytes[this.#length++] = pattern | value;
      return;
    }
    this.#bytes[this.#length++] = pattern | mask;
    let rest = value - mask;
    for (; rest >= 0x80; rest >>>= 7) this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
    this.#bytes[this.#length++] = rest;
  }

  /**
   * Writes a string without Huffman coding (section 5.2). A character outside latin1 becomes `?`,
   * because its low byte could be any character, such as a line feed.
   */
  text(text: string): void {
    const { length } = text;
    this.integer(0, LENGTH_MASK, length);
    this.#reserve(length);
    const start = this.#length;
    this.#length = start + length;
    if (putAscii(this.#bytes, start, text)) return;
    for (let at = 0; at < length; at += 1) {
      const code = unitAt(text, at);
      this.#bytes[start + at] = code <= LATIN1_MAX ? code : QUESTION_MARK;
    }
  }

  /** Returns a view of the written bytes, which the next block overwrites. */
  take(): Uint8Array {
    const block = this.#bytes.subarray(0, this.#length);
    this.#length = 0;
    return block;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.byteLength) return;
    const larger = new Uint8Array(Math.max(this.#bytes.byteLength * 2, needed));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
  }
}
