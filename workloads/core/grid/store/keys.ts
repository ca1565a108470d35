// Keys of the store. Byte order of keys is the order of ListObjects and ListValues: an id never
// contains the byte 0, so "a" with all its records sorts before "a-b".
//
//   | u32 BE shard | id bytes (1..160) | 0x00 | kind u8 | entry key bytes (0..1280) |
//
// Kind 0 is the object's record, 1 an entry, and 2 its trigger configuration. The shard's own
// records have the empty id. Among them, kind 3 is a request that is remembered by its idempotency
// key, kind 13 is the expiry index, and kind 15 is the version floor. Shard 0xffffffff holds the
// records of the store itself.
import { assert, putAscii, shortLivedBytes, utf8Decode, utf8Encode } from "#api/base/index.ts";

/** Kinds of records of an object, and of a shard. */
export const RECORD_KIND = {
  object: 0,
  entry: 1,
  event: 2,
  remembered: 3,
  due: 13,
  versionFloor: 15,
} as const;

/** The shard number that is reserved for the store's own records. No collection uses it. */
export const SYSTEM_SHARD = 0xffff_ffff;

/** The parts of a store key. */
export interface ParsedKey {
  readonly id: string;
  readonly kind: number;
  readonly entryKey: string;
}

/** Key of an object's record. */
export function objectKey(shard: number, id: string): Uint8Array {
  return recordKey(shard, id, RECORD_KIND.object);
}

/** Key of one entry. */
export function entryKey(shard: number, id: string, key: string): Uint8Array {
  return recordKey(shard, id, RECORD_KIND.entry, key);
}

/** Key of an object's trigger configuration. */
export function eventKey(shard: number, id: string): Uint8Array {
  return recordKey(shard, id, RECORD_KIND.event);
}

/** Key of the record that holds a shard's counters. */
export function shardKey(shard: number): Uint8Array {
  return recordKey(shard, "", RECORD_KIND.object);
}

/** Key of the stored result of the request with this idempotency key (1 to 255 bytes). */
export function rememberedKey(shard: number, key: string): Uint8Array {
  return recordKey(shard, "", RECORD_KIND.remembered, key);
}

/**
 * Key of an expiry index record. These keys sort by time; with the empty id it is the first key of
 * that time.
 */
export function dueKey(shard: number, atMs: number, id: string): Uint8Array {
  const time = Math.max(0, Math.floor(atMs)).toString(16).padStart(DUE_DIGITS, "0");
  return recordKey(shard, "", RECORD_KIND.due, time + id);
}

/** Returns the object id that a {@link dueKey} contains. */
export function dueIdOf(key: Uint8Array): string {
  return parseKey(key).entryKey.slice(DUE_DIGITS);
}

/** The number of hexadecimal digits of a time in a due key. */
const DUE_DIGITS = 12;

/** Key of a record of the store itself. */
export function systemKey(name: string): Uint8Array {
  return recordKey(SYSTEM_SHARD, name, RECORD_KIND.object);
}

/** Returns the first key after all records of the object. */
export function afterObject(shard: number, id: string): Uint8Array {
  const key = recordKey(shard, id, RECORD_KIND.object);
  key[key.byteLength - 2] = 1;
  return key.subarray(0, key.byteLength - 1);
}

/** The keys of all records of the object. */
export function objectRange(
  shard: number,
  id: string,
): { readonly start: Uint8Array; readonly end: Uint8Array } {
  return { start: objectKey(shard, id), end: afterObject(shard, id) };
}

/**
 * Returns the lower bound of the keys of objects whose ids start with `prefix`. An empty prefix
 * skips the shard's own records.
 */
export function firstObject(shard: number, prefix: string): Uint8Array {
  const bytes = utf8Encode(prefix === "" ? "\u0001" : prefix);
  return concat(shardPrefix(shard), bytes);
}

/** The first key after the shard. */
export function afterShard(shard: number): Uint8Array {
  return shard === SYSTEM_SHARD ? new Uint8Array(6).fill(0xff) : shardPrefix(shard + 1);
}

/** The entries that a listing includes. All bounds apply together. */
export interface EntryBounds {
  readonly prefix?: string;
  /** Only keys that the listing reaches after this one: with `reverse`, the lower ones. */
  readonly after?: string | undefined;
  /** The lowest key to list (inclusive). */
  readonly start?: string | undefined;
  /** The upper bound of the keys to list (exclusive). */
  readonly end?: string | undefined;
  readonly reverse?: boolean;
}

/** The keys of an object's entries within the bounds. `start` is never above `end`. */
export function entryRange(
  shard: number,
  id: string,
  bounds: EntryBounds,
): { readonly start: Uint8Array; readonly end: Uint8Array } {
  let start = entryKey(shard, id, bounds.prefix ?? "");
  let end = successor(start);
  const { after, reverse = false } = bounds;
  // The next key in byte order is the same key with a zero byte added.
  const next = after === undefined || reverse ? undefined : `${after}\u0000`;
  for (const bound of [bounds.start, next]) {
    const key = bound === undefined ? start : entryKey(shard, id, bound);
    if (compareBytes(key, start) > 0) start = key;
  }
  for (const bound of [bounds.end, reverse ? after : undefined]) {
    const key = bound === undefined ? end : entryKey(shard, id, bound);
    if (compareBytes(key, end) < 0) end = key;
  }
  return { start, end: compareBytes(start, end) > 0 ? start : end };
}

/** Splits a store key into its parts. Asserts that it is well-formed. */
export function parseKey(key: Uint8Array): ParsedKey {
  const end = key.indexOf(0, 4);
  assert(end >= 4 && end + 1 < key.byteLength, "a key of the store has an id and a kind");
  const id = utf8Decode(key.subarray(4, end));
  const entry = utf8Decode(key.subarray(end + 2));
  assert(id !== undefined && entry !== undefined, "keys of the store are UTF-8");
  return { id, kind: key[end + 1] ?? 0, entryKey: entry };
}

/** Negative, zero or positive as `a` sorts before, equal to or after `b`. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.byteLength, b.byteLength);
  for (let at = 0; at < length; at += 1) {
    const difference = (a[at] ?? 0) - (b[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return a.byteLength - b.byteLength;
}

/** Compares two strings like {@link compareBytes} on their UTF-8, without encoding them. */
export function compareText(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at += 1) {
    const x = a.charCodeAt(at);
    const y = b.charCodeAt(at);
    if (x === y) continue;
    // UTF-16 sorts surrogates below U+E000, but UTF-8 sorts their characters above all others.
    const xWide = x >= 0xd800 && x <= 0xdfff;
    const yWide = y >= 0xd800 && y <= 0xdfff;
    if (xWide !== yWide) return xWide ? 1 : -1;
    return x - y;
  }
  return a.length - b.length;
}

/** Key of a record of any kind. Those of the shard itself have the empty id. */
export function recordKey(shard: number, id: string, kind: number, entry = ""): Uint8Array {
  return plainKey(shard, id, kind, entry) ?? encodedKey(shard, id, kind, entry);
}

/** Fast path for ASCII texts, which nearly all keys have. */
function plainKey(shard: number, id: string, kind: number, entry: string): Uint8Array | undefined {
  const key = shortLivedBytes(6 + id.length + entry.length);
  if (!putAscii(key, 4, id) || !putAscii(key, 6 + id.length, entry)) return undefined;
  setShard(key, shard);
  key[5 + id.length] = kind;
  return key;
}

function encodedKey(shard: number, id: string, kind: number, entry: string): Uint8Array {
  const idBytes = utf8Encode(id);
  const entryBytes = utf8Encode(entry);
  const key = new Uint8Array(6 + idBytes.byteLength + entryBytes.byteLength);
  setShard(key, shard);
  key.set(idBytes, 4);
  key[5 + idBytes.byteLength] = kind;
  key.set(entryBytes, 6 + idBytes.byteLength);
  return key;
}

function shardPrefix(shard: number): Uint8Array {
  const bytes = new Uint8Array(4);
  setShard(bytes, shard);
  return bytes;
}

/**
 * Writes the shard number as big-endian. Creating a DataView would cost more than building the rest
 * of the key.
 */
function setShard(key: Uint8Array, shard: number): void {
  key[0] = shard >>> 24;
  key[1] = shard >>> 16;
  key[2] = shard >>> 8;
  key[3] = shard;
}

/**
 * Returns the first key after all keys that start with `prefix`. The prefix must not consist only
 * of 0xff bytes.
 */
function successor(prefix: Uint8Array): Uint8Array {
  let length = prefix.byteLength;
  while (length > 0 && prefix[length - 1] === 0xff) length -= 1;
  assert(length > 0, "a prefix has a byte below 0xff");
  const next = prefix.slice(0, length);
  next[length - 1] = (next[length - 1] ?? 0) + 1;
  return next;
}

function concat(a: Uint8Array, b: Uint8Array): Uint8Array {
  const joined = new Uint8Array(a.byteLength + b.byteLength);
  joined.set(a, 0);
  joined.set(b, a.byteLength);
  return joined;
}
