// The id under which a keyed call is stored. Callers choose keys per object, and a move can bring
// two objects with the same key into one partition. So the id is the key, a line feed and the
// escaped object. The key comes first, so that a lookup without the object is a range.
//
// Calls on the class, and all calls of call format 1, are stored under the key alone.
import { escapeId } from "#api/workload/oaas/classes/object-ids.ts";
import { recordKeyOf, type RecordReader } from "#workloads/core/grid/moves/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";

import type { StoredCall } from "./invocation.ts";
import { KIND } from "./keys.ts";
import { findInvocation } from "./records.ts";

/** A key has no line feed. The name of an alarm may have one, but it follows a second space. */
const SCOPED_ID = /^[^ \n]+(?: [^ \n]+)?\n/;
/** The most records that a lookup by key alone reads while it skips expired ones. */
const SEARCHED_MAX = 1_000;

/**
 * A call as its caller names it. `object` is empty for a call on the class, or if it is unknown.
 */
export interface CallKey {
  readonly object: string;
  readonly key: string;
}

/** The id for all commands and readers of this call. A record under the key alone keeps that id. */
export function storedIdOf(reader: RecordReader, { object, key }: CallKey, nowMs: number): string {
  if (object === "") return key;
  const id = `${key}\n${escapeId(object)}`;
  return !isScopedId(id) || findInvocation(reader, key, nowMs)?.object === object ? key : id;
}

/** Whether the id contains the object of its call. */
export function isScopedId(id: string): boolean {
  return SCOPED_ID.test(id);
}

/** The key by which callers and functions know a stored call. */
export function keyOfId(id: string): string {
  return isScopedId(id) ? id.slice(0, id.indexOf("\n")) : id;
}

/** Finds a call in either form. Without an object, it finds that of any object with this key. */
export function findByKey(
  reader: RecordReader,
  asked: CallKey,
  nowMs: number,
): StoredCall | undefined {
  for (const id of candidateIds(reader, asked)) {
    const call = findInvocation(reader, id, nowMs);
    if (call !== undefined) return { id, call };
  }
  return undefined;
}

function* candidateIds(reader: RecordReader, { object, key }: CallKey): Iterable<string> {
  if (isScopedId(key)) return;
  if (object !== "") yield `${key}\n${escapeId(object)}`;
  yield key;
  if (object !== "") return;
  const start = recordKeyOf(reader.number, KIND.invocation, `${key}\n`);
  const end = recordKeyOf(reader.number, KIND.invocation, `${key}\v`);
  let count = 0;
  for (const item of reader.scan({ start, end })) {
    yield parseKey(item.key).entryKey;
    count += 1;
    if (count === SEARCHED_MAX) return;
  }
}

/**
 * The record that the same call has under its key alone. The leader chooses an id from the records
 * that it has applied, so it can miss one that was proposed just before the format changed.
 */
export function findUnscoped(
  reader: RecordReader,
  { id, object }: { readonly id: string; readonly object: string },
  nowMs: number,
): StoredCall | undefined {
  const key = keyOfId(id);
  const call = key === id ? undefined : findInvocation(reader, key, nowMs);
  return call?.object === object ? { id: key, call } : undefined;
}
