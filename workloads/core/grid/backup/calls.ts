// The records of calls in a backup. Invocations are alarms, sends, asynchronous calls, steps of
// macros, and durable calls with their steps. Those that have ended are kept too, so that a
// restored send which had already reached its target does not run twice. Events are those of
// objects that still wait for delivery.
import type { Hasher } from "#api/base/index.ts";
import { EVENT_RECORD, isWaitingEvent, slotOfEvent } from "#workloads/core/grid/events/index.ts";
import {
  INVOCATION_KINDS,
  isInvocationRecord,
  isQueueKey,
  slotOfInvocationRecord,
} from "#workloads/core/grid/invocations/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import type { StoreRange } from "#workloads/core/grid/store/index.ts";

/** The key ranges of a shard that hold call records, in key order. */
export function callRanges(shard: number): readonly [StoreRange, StoreRange] {
  const range = (first: number, last: number): StoreRange => {
    return { start: recordKeyOf(shard, first, ""), end: recordKeyOf(shard, last + 1, "") };
  };
  return [
    range(EVENT_RECORD.waiting, EVENT_RECORD.waiting),
    range(INVOCATION_KINDS.first, INVOCATION_KINDS.last),
  ];
}

/**
 * Returns the slot of a call record, or undefined for any other record. `key` includes the shard
 * number.
 */
export function slotOfCall(hasher: Hasher, key: Uint8Array, value: Uint8Array): number | undefined {
  if (isWaitingEvent(key)) return slotOfEvent(hasher, value)?.last;
  const slot = isInvocationRecord(key) ? slotOfInvocationRecord(key, value) : undefined;
  return typeof slot === "object" ? slot.last : slot;
}

/** True for exactly one record of each call that has yet to be made. */
export function isPendingCall(key: Uint8Array): boolean {
  return isWaitingEvent(key) || isQueueKey(key);
}

/** Converts the key of a record in a backup to a store key, with 0 as the shard number. */
export function storeKeyOf(key: Uint8Array): Uint8Array {
  const whole = new Uint8Array(4 + key.byteLength);
  whole.set(key, 4);
  return whole;
}
