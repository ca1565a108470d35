// Encodes header blocks (RFC 7541 section 6), either as reusable blocks without the dynamic table,
// or with that table for a client that sends the same fields repeatedly.
import { shortLivedCopy } from "#api/base/index.ts";

import { BlockWriter } from "./block-writer.ts";
import type { FieldList } from "./decoder.ts";
import { DynamicTable, FIELD_OVERHEAD_BYTES, TABLE_BYTES_DEFAULT } from "./dynamic-table.ts";
import {
  INCREMENTAL,
  INCREMENTAL_MASK,
  INDEXED,
  INDEXED_MASK,
  LITERAL_MASK,
  SIZE_UPDATE,
  SIZE_UPDATE_MASK,
} from "./prefixes.ts";
import { STATIC_COUNT, staticFieldNumber, staticNameNumber } from "./static-table.ts";

const NEVER_INDEXED = 0x10;
const NOT_INDEXED = 0x00;

/**
 * Fields that are never indexed, not even by proxies, because an attacker who can add fields could
 * guess their values (section 7.1.3).
 */
const SECRET: ReadonlySet<string> = new Set(["authorization", "cookie"]);

/**
 * A block that means the same on every connection and at any time, for it neither uses nor changes
 * the dynamic table. Names must be in lower case. `authorization` and `cookie` are never indexed.
 */
export function encodeFields(fields: FieldList): Uint8Array<ArrayBuffer> {
  const writer = new BlockWriter();
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] ?? "";
    writeWithoutTable(writer, name, fields[at + 1] ?? "");
  }
  return writer.take().slice();
}

function writeWithoutTable(writer: BlockWriter, name: string, value: string): void {
  const isSecret = SECRET.has(name);
  const number = isSecret ? 0 : staticFieldNumber(name, value);
  if (number !== 0) {
    writer.integer(INDEXED, INDEXED_MASK, number);
    return;
  }
  const nameNumber = staticNameNumber(name);
  writer.integer(isSecret ? NEVER_INDEXED : NOT_INDEXED, LITERAL_MASK, nameNumber);
  if (nameNumber === 0) writer.text(name);
  writer.text(value);
}

/**
 * Encodes the fields of one direction of one connection. All blocks must be sent, in the order in
 * which they were encoded. A repeated field costs one or two bytes. Fields with a `volatile` name
 * rarely repeat, and are written as by {@link encodeFields}.
 */
export class HpackEncoder {
  readonly #volatile: ReadonlySet<string>;
  readonly #table = new DynamicTable();
  readonly #writer = new BlockWriter();
  /**
   * The smallest and the latest table size limit since the previous block. The next block must
   * announce them.
   */
  #smallestBytesMax = TABLE_BYTES_DEFAULT;
  #nextBytesMax = TABLE_BYTES_DEFAULT;

  constructor(options: { readonly volatile: ReadonlySet<string> }) {
    this.#volatile = options.volatile;
  }

  /**
   * The peer's SETTINGS_HEADER_TABLE_SIZE, which must be set when we acknowledge it. The table is
   * never larger than 4096 bytes, even if the peer would allow it.
   */
  setPeerTableSize(bytes: number): void {
    this.#nextBytesMax = Math.min(bytes, TABLE_BYTES_DEFAULT);
    this.#smallestBytesMax = Math.min(this.#smallestBytesMax, this.#nextBytesMax);
  }

  /** Encodes the next block; the result is short-lived. Names must be in lower case. */
  encode(fields: FieldList): Uint8Array<ArrayBuffer> {
    this.#writeSizeUpdates();
    for (let at = 0; at < fields.length; at += 2) {
      const name = fields[at] ?? "";
      const value = fields[at + 1] ?? "";
      if (this.#volatile.has(name)) writeWithoutTable(this.#writer, name, value);
      else this.#writeWithTable(name, value);
    }
    return shortLivedCopy(this.#writer.take());
  }

  /** Section 4.2: if the size went down and up again, both changes must be signalled. */
  #writeSizeUpdates(): void {
    if (this.#smallestBytesMax < this.#table.bytesMax) this.#resize(this.#smallestBytesMax);
    if (this.#nextBytesMax !== this.#table.bytesMax) this.#resize(this.#nextBytesMax);
    this.#smallestBytesMax = this.#nextBytesMax;
  }

  #resize(bytesMax: number): void {
    this.#writer.integer(SIZE_UPDATE, SIZE_UPDATE_MASK, bytesMax);
    this.#table.resize(bytesMax);
  }

  #writeWithTable(name: string, value: string): void {
    const number = staticFieldNumber(name, value) || this.#numberOf(name, value);
    if (number !== 0) {
      this.#writer.integer(INDEXED, INDEXED_MASK, number);
      return;
    }
    const bytes = name.length + value.length + FIELD_OVERHEAD_BYTES;
    if (bytes > this.#table.bytesMax) {
      writeWithoutTable(this.#writer, name, value);
      return;
    }
    const nameNumber = staticNameNumber(name);
    this.#writer.integer(INCREMENTAL, INCREMENTAL_MASK, nameNumber);
    if (nameNumber === 0) this.#writer.text(name);
    this.#writer.text(value);
    this.#table.insert(name, value);
  }

  /**
   * Finds a field by linear search, which is fast enough: the table has at most 128 fields, and
   * usually about ten.
   */
  #numberOf(name: string, value: string): number {
    const { count } = this.#table;
    for (let number = 1; number <= count; number += 1) {
      if (this.#table.value(number) === value && this.#table.name(number) === name) {
        return STATIC_COUNT + number;
      }
    }
    return 0;
  }
}
