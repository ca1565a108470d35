// Decodes header blocks (RFC 7541 sections 3 and 6). It runs for every request, so an indexed field
// costs only two lookups, and no object or closure is allocated per field.
import { latin1Text, newLatin1Text } from "#api/base/index.ts";

import { DynamicTable, FIELD_OVERHEAD_BYTES } from "./dynamic-table.ts";
import { decodeHuffman, huffmanBytesMax } from "./huffman.ts";
import {
  INCREMENTAL,
  INCREMENTAL_MASK,
  INDEXED,
  INDEXED_MASK,
  LITERAL_MASK,
  SIZE_UPDATE,
  SIZE_UPDATE_MASK,
} from "./prefixes.ts";
import { STATIC_COUNT, STATIC_NAMES, STATIC_VALUES } from "./static-table.ts";

/** Alternating names and values: [name, value, name, value, ...]. The text is latin1. */
export type FieldList = readonly string[];

/** The limits that we have announced to the peer. */
export interface DecoderLimits {
  /** SETTINGS_HEADER_TABLE_SIZE as we announced it; 4096 if we did not. */
  readonly tableBytesMax: number;
  /**
   * The size limit of a header list. Each field counts its name, its value and 32 bytes (RFC 9113
   * section 6.5.2).
   */
  readonly listBytesMax: number;
}

/**
 * The result of decoding a block. `compression` is the connection error COMPRESSION_ERROR, after
 * which the decoder must not be used. After `too-large` the decoder is still usable: it has read
 * the whole block, and only dropped the list.
 */
export type DecodedBlock =
  | { readonly kind: "fields"; readonly fields: FieldList }
  | { readonly kind: "too-large" }
  | { readonly kind: "compression"; readonly problem: string };

const HUFFMAN = 0x80;
const LENGTH_MASK = 0x7f;

/**
 * Limits an integer to four bytes after the first. These 28 bits are more than any valid value here
 * needs.
 */
const INTEGER_SHIFT_MAX = 21;
const NONE = new Uint8Array(0);
/**
 * The size of each decoder's reusable buffer for Huffman-coded strings. A longer string gets its
 * own buffer.
 */
const UNPACKED_BYTES = 1024;

/**
 * Decodes the header blocks of one direction of one connection. Blocks must be passed in the order
 * in which they were sent.
 */
export class HpackDecoder {
  readonly #limits: DecoderLimits;
  /**
   * @NOTE The table has its default size until the peer updates it, regardless of our settings,
   * because the peer may have sent its first blocks before it received them.
   */
  readonly #table = new DynamicTable();
  #block: Uint8Array = NONE;
  #at = 0;
  /** Set by the first error. All values read after it are meaningless. */
  #problem: string | undefined;
  readonly #unpacked = new Uint8Array(UNPACKED_BYTES);

  constructor(limits: DecoderLimits) {
    this.#limits = limits;
  }

  /** Reads one whole block: HEADERS and its CONTINUATIONs together. Keeps nothing of `block`. */
  decode(block: Uint8Array): DecodedBlock {
    this.#block = block;
    this.#at = 0;
    this.#readSizeUpdates();
    const fields = this.#readFields();
    this.#block = NONE;
    if (this.#problem !== undefined) return { kind: "compression", problem: this.#problem };
    return fields === undefined ? { kind: "too-large" } : { kind: "fields", fields };
  }

  /** Reads table size updates, which may only begin a block (section 4.2). */
  #readSizeUpdates(): void {
    while (this.#at < this.#block.byteLength) {
      const first = this.#block[this.#at] ?? 0;
      if ((first & ~SIZE_UPDATE_MASK) !== SIZE_UPDATE) return;
      const bytesMax = this.#integer(SIZE_UPDATE_MASK);
      if (bytesMax > this.#limits.tableBytesMax) this.#problem = "table size over the limit";
      if (this.#problem !== undefined) return;
      this.#table.resize(bytesMax);
    }
  }

  /** Reads the block's fields; undefined if the list exceeds its limit. */
  #readFields(): FieldList | undefined {
    const { listBytesMax } = this.#limits;
    const fields: string[] = [];
    let listBytes = 0;
    while (this.#at < this.#block.byteLength && this.#problem === undefined) {
      const first = this.#block[this.#at] ?? 0;
      let name: string;
      let value: string;
      if (first >= INDEXED) {
        const number = this.#integer(INDEXED_MASK);
        name = this.#nameOf(number);
        value = this.#valueOf(number);
      } else {
        const isKept = first >= INCREMENTAL;
        if (!isKept && first >= SIZE_UPDATE) this.#problem = "table size update after a field";
        const number = this.#integer(isKept ? INCREMENTAL_MASK : LITERAL_MASK);
        name = number === 0 ? this.#text(latin1Text) : this.#nameOf(number);
        value = this.#text(newLatin1Text);
        if (isKept && this.#problem === undefined) this.#table.insert(name, value);
      }
      listBytes += name.length + value.length + FIELD_OVERHEAD_BYTES;
      if (listBytes <= listBytesMax) fields.push(name, value);
    }
    return listBytes <= listBytesMax ? fields : undefined;
  }

  #nameOf(number: number): string {
    const name =
      number <= STATIC_COUNT ? STATIC_NAMES[number] : this.#table.name(number - STATIC_COUNT);
    if (name === undefined) this.#problem ??= `no field has number ${number}`;
    return name ?? "";
  }

  #valueOf(number: number): string {
    const value =
      number <= STATIC_COUNT ? STATIC_VALUES[number] : this.#table.value(number - STATIC_COUNT);
    return value ?? "";
  }

  /** Section 5.1. `mask` has the bits of the first byte that belong to the integer. */
  #integer(mask: number): number {
    const block = this.#block;
    let value = (block[this.#at] ?? 0) & mask;
    this.#at += 1;
    if (value < mask) return value;
    for (let shift = 0; shift <= INTEGER_SHIFT_MAX; shift += 7) {
      const byte = block[this.#at];
      if (byte === undefined) {
        this.#problem ??= "the block ends within an integer";
        return 0;
      }
      this.#at += 1;
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    this.#problem ??= "an integer is too large";
    return 0;
  }

  /** Reads a string literal (section 5.2). */
  #text(textOf: typeof newLatin1Text): string {
    const first = this.#block[this.#at];
    const length = this.#integer(LENGTH_MASK);
    const start = this.#at;
    const end = start + length;
    if (first === undefined || end > this.#block.byteLength) {
      this.#problem ??= "the block ends within a text";
    }
    if (this.#problem !== undefined) return "";
    this.#at = end;
    if (first === undefined || first < HUFFMAN) return textOf(this.#block, start, end);
    const bytesMax = huffmanBytesMax(length);
    const unpacked = bytesMax <= UNPACKED_BYTES ? this.#unpacked : new Uint8Array(bytesMax);
    const unpackedLength = decodeHuffman(this.#block, start, end, unpacked);
    if (unpackedLength < 0) this.#problem ??= "bad Huffman code";
    return textOf(unpacked, 0, unpackedLength);
  }
}
