// The keys of a Raft group in the store. Its state has one of two prefixes: the group's number, or
// that number plus 2^31. A snapshot from another member is received under the unused prefix, and
// switching to it takes one record. Log, hard state and base are under the number, with the empty
// id and kinds that no state uses.
//
//   | u32 BE number | 0x00 | 0xf0 | u64 BE index |   an entry
//   | u32 BE number | 0x00 | 0xf1 |                  hard state
//   | u32 BE number | 0x00 | 0xf2 |                  base, and which prefix the state has
import { assert, shortLivedCopy } from "#api/base/index.ts";
import type { GroupId, LogIndex } from "#workloads/core/grid/raft/index.ts";
import type { StoreRange } from "#workloads/core/grid/store/index.ts";
import { afterShard, byteText, shardKey } from "#workloads/core/grid/store/index.ts";

const LOG = 0xf0;
const HARD = 0xf1;
const BASE = 0xf2;
const OTHER = 0x8000_0000;
const U32 = 0x1_0000_0000;

/** The two key prefixes that a group's state can have. */
export function stateNumbers(group: GroupId): readonly [number, number] {
  assert(group < OTHER, `group ${group} is beyond 2^31`);
  return [group, group + OTHER];
}

/** Key of an entry of the log. */
export function logKey(group: GroupId, index: LogIndex): Uint8Array {
  const key = ownKey(group, LOG, 8);
  const view = new DataView(key.buffer);
  view.setUint32(6, Math.floor(index / U32));
  view.setUint32(10, index % U32);
  return key;
}

/** Returns the log index that a log key contains. */
export function indexOf(key: Uint8Array): LogIndex {
  const view = new DataView(key.buffer, key.byteOffset, key.byteLength);
  return view.getUint32(6) * U32 + view.getUint32(10);
}

/** Returns the key range of the log entries from index `from` onwards. */
export function logRange(group: GroupId, from: LogIndex): StoreRange {
  return { start: logKey(group, from), end: hardKey(group) };
}

/** Key of the hard state. */
export function hardKey(group: GroupId): Uint8Array {
  return ownKey(group, HARD, 0);
}

/** Key of the base. */
export function baseKey(group: GroupId): Uint8Array {
  return ownKey(group, BASE, 0);
}

/** The two key ranges of a state, its own record first. The log lies between them. */
export function stateRanges(number: number): readonly [StoreRange, StoreRange] {
  const log = ownKey(number, LOG, 0);
  const rest = ownKey(number, BASE + 1, 0);
  return [
    { start: shardKey(number), end: log },
    { start: rest, end: afterShard(number) },
  ];
}

/** Always copies, unlike the `slice` of a Buffer. */
export function copyOf(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return new Uint8Array(bytes);
}

/** The smallest key that is greater than this key. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.byteLength + 1);
  next.set(key);
  return next;
}

/** The same key under another prefix. */
export function withNumber(key: Uint8Array, number: number): Uint8Array {
  const moved = shortLivedCopy(key);
  new DataView(moved.buffer, moved.byteOffset).setUint32(0, number);
  return moved;
}

/**
 * Converts a key to a string with one character per byte, which compares and sorts as the bytes do.
 */
export const keyText = byteText;

/** Converts a string from {@link keyText} back to the key's bytes. */
export function keyBytes(text: string): Uint8Array {
  const key = new Uint8Array(text.length);
  for (let at = 0; at < key.byteLength; at += 1) key[at] = text.charCodeAt(at);
  return key;
}

function ownKey(number: number, kind: number, more: number): Uint8Array {
  const key = new Uint8Array(6 + more);
  new DataView(key.buffer).setUint32(0, number);
  key[5] = kind;
  return key;
}
