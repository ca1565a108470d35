// The keys of the records of invocations. They have an empty object id, so these records sort
// before all objects:
//
//   kind  key                 value
//   16    id                  the invocation (invocation.ts), or a dead letter (dead-calls.ts)
//   17    expiry time | id    slot varint    expiry index: records to delete at that time
//   18    due time | id       slot varint    waiting index: queued invocations that have not ended
//   19    due time | id       slot, object   the same for calls of durable functions
//   20                                       their steps (steps.ts)
//   21    object              slot, ids      the durable calls that hold it (holders.ts)
//   22    expiry time | id    slot, owner    results that wait for their owner (receipts.ts)
//   23    object | time | id  slot varint    durable calls that have ended (finished.ts)
//   24    object              slot, ids      its pending workflows (workflow-records.ts)
//   25    deadline | id       slot, object   the waiting index of suspended workflows
//   26    digest of an id     slot, time     the marker of an erased object (erasure.ts)
//   27    object              slot, phase    its pending clean-up
//   28                                       replacements of objects (../replace/records.ts)
//   31    name                text           what a restore has left (restored.ts)
//
// Times are milliseconds as twelve hexadecimal digits, so the indexes sort by time. Durable calls
// and suspended workflows have indexes of their own, so that no number of them hides an alarm from
// the queue, or a failing call from the status.
import { escapeId } from "#api/workload/oaas/classes/object-ids.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { parseKey, type StoreRange } from "#workloads/core/grid/store/index.ts";

import type { Invocation } from "./invocation.ts";
import { TIME_DIGITS, timeText } from "./time-keys.ts";

/** The record kinds of the table above. */
export const KIND = {
  invocation: 16,
  expiry: 17,
  waiting: 18,
  durableWaiting: 19,
  step: 20,
  holder: 21,
  receipt: 22,
  finished: 23,
  workflows: 24,
  suspended: 25,
  marker: 26,
  cleanUp: 27,
  replacement: 28,
} as const;

/** The record kinds of invocations are `first` to `last`. Three of them index pending calls. */
export const INVOCATION_KINDS = {
  first: KIND.invocation,
  waiting: KIND.waiting,
  durableWaiting: KIND.durableWaiting,
  suspended: KIND.suspended,
  replacement: KIND.replacement,
  marker: KIND.marker,
  cleanUp: KIND.cleanUp,
  last: KIND.replacement,
} as const;

const TIME_MAX = 16 ** TIME_DIGITS - 1;

/** An index entry: the id of an invocation, and its due time or expiry time. */
export interface ListedInvocation {
  readonly id: string;
  readonly atMs: number;
}

/** The key of an entry in an index that is ordered by time. */
export function indexKey(shard: number, kind: number, atMs: number, id: string): Uint8Array {
  return recordKeyOf(shard, kind, `${timeText(atMs)}${id}`);
}

/** Reads the key of an index entry. */
export function parseIndexKey(key: Uint8Array): ListedInvocation {
  const name = parseKey(key).entryKey;
  return { atMs: Number.parseInt(name.slice(0, TIME_DIGITS), 16), id: name.slice(TIME_DIGITS) };
}

/** The key of a pending call's entry in its waiting index. */
export function queueKey(shard: number, id: string, call: Invocation): Uint8Array {
  return indexKey(shard, queueKindOf(call), call.atMs, id);
}

/** The record kind of the waiting index that has a pending call. */
export function queueKindOf(call: Invocation): number {
  if (call.durable === undefined) return KIND.waiting;
  return isSuspended(call) ? KIND.suspended : KIND.durableWaiting;
}

/** Whether a workflow rests until its deadline, and has not been woken or failed since. */
export function isSuspended({ state, atMs, wait, lastError }: Invocation): boolean {
  return state === "queued" && atMs === wait?.untilMs && lastError === undefined;
}

/** Returns the key range of all records of one kind. */
export function kindRange(shard: number, kind: number): StoreRange {
  return { start: recordKeyOf(shard, kind, ""), end: recordKeyOf(shard, kind + 1, "") };
}

/** The key of an ended durable call in its index. The newest call of an object sorts first. */
export function finishedKey(
  shard: number,
  object: string,
  endedAtMs: number,
  id: string,
): Uint8Array {
  return recordKeyOf(
    shard,
    KIND.finished,
    `${escapeId(object)} ${timeText(TIME_MAX - endedAtMs)}${id}`,
  );
}

/** Whether a store key is that of an invocation's own record. */
export function isInvocationKey(key: Uint8Array): boolean {
  return key[4] === 0 && key[5] === KIND.invocation;
}

/** Whether a store key is that of an entry in one of the waiting indexes. */
export function isQueueKey(key: Uint8Array): boolean {
  return (key[4] === 0 && key[5] === KIND.waiting) || isDurableQueueKey(key);
}

/** Whether a store key is that of the index entry of a pending durable call. */
export function isDurableQueueKey(key: Uint8Array): boolean {
  return key[4] === 0 && (key[5] === KIND.durableWaiting || key[5] === KIND.suspended);
}
