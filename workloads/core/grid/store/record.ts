// The record of an object. Small objects keep their entries in it; the entries are stored as the
// field `entries` of oprc.ObjData is encoded, sorted by key, so that a Get copies them as they are.
//
//   protobuf fields: 1 flags | 2 version | 3 entry count | inline: 4 entries, as in ObjData
//                    5 end of the object | 6 end of an entry { 1 key | 2 end } *
//
// Flags: 1 tombstone, 2 the entries are inline, 4 a trigger configuration exists.
import { assert } from "#api/base/index.ts";

import { compareText } from "./keys.ts";
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

/** An entry of an object: its key and its encoded oprc.ValData. */
export interface Entry {
  readonly key: string;
  readonly value: Uint8Array;
}

/** The expiry times of an object and its entries, in milliseconds since the epoch. */
export interface Expiry {
  /** The expiry time of the whole object; undefined if it does not expire. */
  readonly objectMs: number | undefined;
  /** Expiry times of the entries that expire before the object, by key. All of them exist. */
  readonly entries: ReadonlyMap<string, number>;
}

/** An object's own record, without the entries that have separate records. */
export interface ObjectRecord {
  /** Below 2^53. A tombstone keeps the version from which a recreated object continues. */
  readonly version: number;
  readonly tombstone: boolean;
  readonly entryCount: number;
  readonly hasEvent: boolean;
  /** The entries, sorted by key; undefined if they have records of their own. */
  readonly inline: readonly Entry[] | undefined;
  /** The expiry times, if any; see `recordAsOf`. */
  readonly expiry?: Expiry | undefined;
}

/** Entries stay inline in the object's record up to this total encoded size. */
export const INLINE_BYTES_MAX = 2048;

const FLAG_TOMBSTONE = 1;
const FLAG_INLINE = 2;
const FLAG_EVENT = 4;
/** The field numbers of `entries` in oprc.ObjData, and of the key and value in a map entry. */
const ENTRIES = 4;
const END = 5;
const ENTRY_END = 6;
const NO_VALUE: Uint8Array = new Uint8Array(0);

/** Writes one entry as the field `entries` of oprc.ObjData. */
export function writeEntryField(writer: WireWriter, entry: Entry): void {
  writer.message(ENTRIES, writeMapEntry, entry);
}

function writeMapEntry(fields: WireWriter, { key, value }: Entry): void {
  fields.text(1, key).bytes(2, value);
}

/** Bytes that the entries take inline. */
export function inlineBytes(entries: readonly Entry[]): number {
  let total = 0;
  for (const entry of entries) total += entry.key.length + entry.value.byteLength + 10;
  return total;
}

/** Merges two lists of entries that are sorted by key. For equal keys `newer` wins. */
export function mergeEntries(older: readonly Entry[], newer: readonly Entry[]): readonly Entry[] {
  if (older.length === 0) return newer;
  let merged: Entry[] | undefined;
  let at = 0;
  for (const entry of newer) {
    for (; at < older.length; at += 1) {
      const next = older[at];
      const order = next === undefined ? 1 : compareText(next.key, entry.key);
      if (next === undefined || order > 0) break;
      if (order < 0) merged = withItem(merged, next);
    }
    merged = withItem(merged, entry);
  }
  if (merged === undefined) return older;
  for (const entry of older.slice(at)) merged.push(entry);
  return merged;
}

/** Encodes a record for the store. */
export function encodeRecord(record: ObjectRecord): Uint8Array {
  const flags =
    (record.tombstone ? FLAG_TOMBSTONE : 0) |
    (record.inline === undefined ? 0 : FLAG_INLINE) |
    (record.hasEvent ? FLAG_EVENT : 0);
  const writer = new WireWriter(
    64 + (record.inline === undefined ? 0 : inlineBytes(record.inline)),
  );
  writer.varint(1, flags).varint(2, record.version).varint(3, record.entryCount);
  for (const entry of record.inline ?? []) writeEntryField(writer, entry);
  if (record.expiry !== undefined) writeExpiry(writer, record.expiry);
  return writer.finish();
}

function writeExpiry(writer: WireWriter, { objectMs, entries }: Expiry): void {
  if (objectMs !== undefined) writer.varint(END, objectMs);
  for (const [key, atMs] of entries) {
    writer.message(ENTRY_END, (fields) => fields.text(1, key).varint(2, atMs));
  }
}

/** Decodes a record; values are views of `bytes`. Asserts validity, as it was checksummed. */
export function decodeRecord(bytes: Uint8Array): ObjectRecord {
  const fields = new WireReader(bytes);
  let [flags, version, entryCount] = [0, 0, 0];
  let inline: Entry[] | undefined;
  let objectMs: number | undefined;
  let ends: Map<string, number> | undefined;
  while (fields.next()) {
    if (fields.number === 1) flags = fields.varint;
    else if (fields.number === 2) version = fields.varint;
    else if (fields.number === 3) entryCount = fields.varint;
    else if (fields.number === ENTRIES) {
      inline = withItem(inline, readEntry(fields.message()));
    } else if (fields.number === END) objectMs = fields.varint;
    else if (fields.number === ENTRY_END) (ends ??= new Map()).set(...readEnd(fields.message()));
  }
  assert(fields.isWhole, "a stored record is well-formed");
  const isInline = (flags & FLAG_INLINE) !== 0;
  const expires = objectMs !== undefined || ends !== undefined;
  return {
    version,
    tombstone: (flags & FLAG_TOMBSTONE) !== 0,
    entryCount,
    hasEvent: (flags & FLAG_EVENT) !== 0,
    inline: isInline ? (inline ?? []) : undefined,
    expiry: expires ? { objectMs, entries: ends ?? new Map() } : undefined,
  };
}

/**
 * Appends to a list that usually has one item. Pushing to an empty array would make V8 allocate
 * room for 17.
 */
export function withItem<Item>(list: Item[] | undefined, item: Item): Item[] {
  if (list === undefined) return [item];
  list.push(item);
  return list;
}

function readEnd(fields: WireReader): [string, number] {
  let [key, atMs] = ["", 0];
  while (fields.next()) {
    if (fields.number === 1) key = fields.text();
    else if (fields.number === 2) atMs = fields.varint;
  }
  return [key, atMs];
}

function readEntry(fields: WireReader): Entry {
  let key = "";
  let value = NO_VALUE;
  while (fields.next()) {
    if (fields.number === 1) key = fields.text();
    else if (fields.number === 2) value = fields.bytes();
  }
  return { key, value };
}
