// The file `layers/journal`: two halves of equal size, each a header page followed by records.
// The header is one line of sealed JSON; journal-roster.ts has the next sector. A record is
// little-endian:
//
//   0   XXH3 of the rest of the record u64     32  first block u32 | 36 block count u32
//   8   the salt of the half's header u64      40  data bytes u32  | 44 synced bytes u32
//   16  layer id, 16 bytes                     48  one index entry u64 per block, then the data
//
// The records of a half end at the first one with a wrong salt or checksum, so writing a header
// with a new salt empties the half. "Synced bytes" is how much of the half was durable when the
// record was written. It tells damage from a record that a crash has torn.
import { randomBytes } from "node:crypto";

import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";

import { decodeSealed, encodeSealed } from "../volumes/sealed.ts";
import { SECTOR_BYTES } from "./layer-format.ts";
import type { Span } from "./spans.ts";

/** The size of the header page of a journal half. */
export const HALF_HEADER_BYTES = 4096;
const HEAD_BYTES = 48;

/** The header of one half of the journal. */
export interface HalfHeader {
  /** The half with the lower number has the older records. */
  readonly order: number;
  /** The salt, which is eight random bytes in hexadecimal. */
  readonly salt: string;
  /**
   * True if the program stopped with both halves empty. A start removes this flag from both
   * headers.
   */
  readonly isClosed?: boolean;
}

/** Blocks that a layer holds from now on. */
export interface JournalRecord {
  readonly layer: ObjectId;
  readonly span: Span;
  readonly entries: BigUint64Array;
  /** The data; empty if the blocks are zeros or are already durable in the layer's file. */
  readonly data: Uint8Array;
}

/** Creates a header with a new salt. */
export function newHalfHeader(order: number): HalfHeader {
  return { order, salt: randomBytes(8).toString("hex") };
}

/** Encodes the first sector of a journal half. */
export function encodeHalfHeader(header: HalfHeader): Buffer {
  const sector = Buffer.alloc(SECTOR_BYTES);
  sector.set(encodeSealed({ ...header }));
  return sector;
}

/** The space that a record takes. */
export function recordBytes({ entries, data }: JournalRecord): number {
  return HEAD_BYTES + entries.byteLength + data.byteLength;
}

/** Encodes a record into `bytes`, which has the length `recordBytes`. */
export function encodeRecord(
  record: JournalRecord,
  { salt, syncedBytes }: { readonly salt: string; readonly syncedBytes: number },
  bytes: Buffer,
): void {
  const { layer, span, entries, data } = record;
  bytes.write(salt, 8, "hex");
  bytes.write(layer.replaceAll("-", ""), 16, "hex");
  bytes.writeUInt32LE(span.first, 32);
  bytes.writeUInt32LE(span.count, 36);
  bytes.writeUInt32LE(data.byteLength, 40);
  bytes.writeUInt32LE(syncedBytes, 44);
  bytes.set(new Uint8Array(entries.buffer, entries.byteOffset, entries.byteLength), HEAD_BYTES);
  bytes.set(data, HEAD_BYTES + entries.byteLength);
  bytes.writeBigUInt64LE(xxh3Direct(bytes.subarray(8)), 0);
}

/** Encodes a journal half that is just large enough for `records`. */
export function encodeHalf(records: readonly JournalRecord[]): Buffer {
  const header = newHalfHeader(0);
  const page = Buffer.alloc(HALF_HEADER_BYTES);
  page.set(encodeHalfHeader(header));
  const encoded = records.map((record) => {
    const bytes = Buffer.alloc(recordBytes(record));
    encodeRecord(record, { salt: header.salt, syncedBytes: 0 }, bytes);
    return bytes;
  });
  return Buffer.concat([page, ...encoded]);
}

/** The header and records of one half of the journal. */
export interface HalfContent extends HalfHeader {
  readonly records: readonly JournalRecord[];
  /**
   * Whether no record is missing; false if the records end at one that is known to have been
   * durable.
   */
  readonly isWhole: boolean;
  /** The range of bytes that was searched for a further record. */
  readonly next: { readonly from: number; readonly to: number };
}

/** Decodes one half of the journal; undefined if its header is damaged. */
export function decodeHalf(half: Buffer): HalfContent | undefined {
  const { order, salt, isClosed } = decodeSealed(half.subarray(0, half.indexOf(0))) ?? {};
  if (typeof order !== "number" || typeof salt !== "string") return undefined;
  const records: JournalRecord[] = [];
  let rest = half.subarray(HALF_HEADER_BYTES);
  for (let end = lengthOf(rest, salt); end !== undefined; end = lengthOf(rest, salt)) {
    const span = { first: rest.readUInt32LE(32), count: rest.readUInt32LE(36) };
    const dataAt = HEAD_BYTES + span.count * 8;
    const hex = rest.toString("hex", 16, 32);
    records.push({
      layer: hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5") as ObjectId,
      span,
      entries: new BigUint64Array(new Uint8Array(rest.subarray(HEAD_BYTES, dataAt)).buffer),
      data: rest.subarray(dataAt, end),
    });
    rest = rest.subarray(end);
  }
  const endBytes = half.byteLength - rest.byteLength;
  const next = { from: endBytes, to: endBytes + (claimedLengthOf(rest, salt) ?? HEAD_BYTES) };
  const isWhole = syncedBytesIn(rest, salt) <= endBytes;
  return { order, salt, isClosed: isClosed === true, records, isWhole, next };
}

/** The length of the record that `bytes` begin with; undefined if there is no valid one. */
function lengthOf(bytes: Buffer, salt: string): number | undefined {
  const end = claimedLengthOf(bytes, salt);
  if (end === undefined) return undefined;
  return xxh3Direct(bytes.subarray(8, end)) === bytes.readBigUInt64LE(0) ? end : undefined;
}

/** The length according to the head that `bytes` begin with; undefined if it has another salt. */
function claimedLengthOf(bytes: Buffer, salt: string): number | undefined {
  if (bytes.byteLength < HEAD_BYTES || bytes.toString("hex", 8, 16) !== salt) return undefined;
  return HEAD_BYTES + bytes.readUInt32LE(36) * 8 + bytes.readUInt32LE(40);
}

/** The highest "synced bytes" of the valid records that lie anywhere in `bytes`. */
function syncedBytesIn(bytes: Buffer, salt: string): number {
  let syncedBytes = 0;
  for (let at = bytes.indexOf(salt, 8, "hex"); at !== -1; at = bytes.indexOf(salt, at + 1, "hex")) {
    const record = bytes.subarray(at - 8);
    if (lengthOf(record, salt) === undefined) continue;
    syncedBytes = Math.max(syncedBytes, record.readUInt32LE(44));
  }
  return syncedBytes;
}
