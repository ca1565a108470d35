// The ranges of a partition's records that a listing reads, in listing order. A filter narrows
// them, so that alarms which are not due are read only by a listing that may show them.
import { joined } from "#api/base/index.ts";
import type { CallKind, CallState } from "#api/workload/oaas/calls/call-inspection.ts";
import { decodeEvent, EVENT_RECORD, eventIdOf } from "#workloads/core/grid/events/index.ts";
import {
  DEAD_PREFIX,
  deadPrefixOf,
  findPendingCall,
  finishedCallAt,
  finishedRange,
  INVOCATION_KINDS,
  kindRange,
  LATER_PREFIX,
  laterId,
  parseIndexKey,
  queueKey,
  readWorkflows,
  TIME_DIGITS,
  timeText,
} from "#workloads/core/grid/invocations/index.ts";
import { recordKeyOf, type RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { StoreItem, StoreRange } from "#workloads/core/grid/store/index.ts";
import { byteText, compareBytes, parseKey, textBytes } from "#workloads/core/grid/store/index.ts";

import {
  foundDeadEvent,
  foundLetter,
  foundPending,
  type Found,
  type Listed,
} from "../invoke/call-ids.ts";

/** Which calls are listed. An empty object or function admits all. */
export interface CallFilter {
  readonly object: string;
  readonly fn: string;
  readonly states: readonly CallState[];
  readonly kinds: readonly CallKind[];
}

/** A range of records of one kind. */
export interface Section {
  readonly range: StoreRange;
  /** False if the filter excludes every call of this section. */
  readonly isWanted: boolean;
  /**
   * Set if the section's keys name calls of other objects. Returns a position near this name that
   * reveals no call.
   */
  readonly cursorNear?: ((name: Uint8Array) => Uint8Array) | undefined;
  /** Yields the records of a range that the listing can want, if that is faster than a scan. */
  readonly scan?: ((range: StoreRange) => Iterable<StoreItem>) | undefined;
  read(item: StoreItem): Listed | undefined;
}

/**
 * A call that an earlier leader considered due may lie this far in the future of this member's
 * clock.
 */
const SKEW_MS = 5_000;

/**
 * Always returns the same sections in the same order, because a cursor identifies a section by its
 * position.
 */
export function sectionsOf(
  reader: RecordReader,
  filter: CallFilter,
  nowMs: number,
): readonly Section[] {
  const { object, states, kinds } = filter;
  const { number } = reader;
  const { waiting, durableWaiting, suspended } = INVOCATION_KINDS;
  const has = (...some: CallKind[]): boolean => some.some((kind) => kinds.includes(kind));
  const wantsDead = states.includes("dead");
  const wantsPending = states.some((state) => state !== "dead" && state !== "finished");
  // A dead send or alarm can be among the pending ones; see overflow.ts.
  const wantsLater = (wantsPending || wantsDead) && has("send", "alarm");
  const isOfObject = object !== "";
  const cursorNear = isOfObject ? timeCursorNear : undefined;
  const readsLaterByTime = !isOfObject && wantsLater;
  const queue = kindRange(number, waiting);
  const due = { ...queue, end: recordKeyOf(number, waiting, timeText(nowMs + SKEW_MS)) };
  return [
    {
      range: kindRange(number, durableWaiting),
      isWanted: wantsPending && has("durable"),
      cursorNear,
      read: ({ key }) => readIndexed(reader, key, false),
    },
    {
      range: prefixRange(number, isOfObject ? deadPrefixOf(object) : DEAD_PREFIX),
      isWanted: wantsDead && has("durable", "queued", "send", "alarm"),
      read: ({ key }) => foundLetter(reader, parseKey(key).entryKey, nowMs),
    },
    {
      range: prefixRange(number, laterId(object, "")),
      isWanted: isOfObject && wantsLater,
      read: ({ key }) => foundPending(reader, parseKey(key).entryKey),
    },
    {
      range: kindRange(number, EVENT_RECORD.dead),
      isWanted: wantsDead && has("durable", "trigger", "timer"),
      read: ({ key, value }) => foundDeadEvent(key, value),
    },
    {
      range: kindRange(number, EVENT_RECORD.waiting),
      isWanted: wantsPending && has("trigger", "timer"),
      read: ({ key, value }) => ({
        kind: "event",
        stored: { id: eventIdOf(key), event: decodeEvent(value) },
      }),
    },
    {
      range: readsLaterByTime && states.includes("waiting") ? queue : due,
      isWanted: readsLaterByTime || (wantsPending && has("queued")),
      cursorNear,
      read: ({ key }) => readIndexed(reader, key, readsLaterByTime),
    },
    {
      range: finishedRange(number, isOfObject ? object : undefined),
      isWanted: states.includes("finished") && has("durable"),
      read: ({ key }) => {
        const stored = finishedCallAt(reader, key, nowMs);
        return stored && { kind: "finished", ...stored };
      },
    },
    {
      range: kindRange(number, suspended),
      isWanted: states.includes("waiting") && has("durable"),
      scan: isOfObject ? (range) => workflowEntries(reader, object, range) : undefined,
      read: ({ key }) => readIndexed(reader, key, false),
    },
  ];
}

/** The index entries of an object's workflows that lie in a range, without their values. */
function workflowEntries(reader: RecordReader, object: string, range: StoreRange): StoreItem[] {
  const keys = [...(readWorkflows(reader, object)?.keys() ?? [])].flatMap((id) => {
    const call = findPendingCall(reader, id);
    return call === undefined ? [] : [queueKey(reader.number, id, call)];
  });
  return keys
    .filter((key) => compareBytes(key, range.start) >= 0 && compareBytes(key, range.end) < 0)
    .sort(compareBytes)
    .map((key) => ({ key, value: new Uint8Array(0), index: 0 }));
}

/** The invocation records whose ids begin with this prefix, which ends with a space. */
export function prefixRange(shard: number, prefix: string): StoreRange {
  const keyOf = (id: string): Uint8Array => recordKeyOf(shard, INVOCATION_KINDS.first, id);
  return { start: keyOf(prefix), end: keyOf(`${prefix.slice(0, -1)}!`) };
}

/**
 * Returns a cursor with only the time of an index entry. For an alarm or a send, the cursor is
 * after all entries of that time: there can be millions of them, and the listing of an object reads
 * them from another section.
 */
function timeCursorNear(name: Uint8Array): Uint8Array {
  const time = name.subarray(0, TIME_DIGITS);
  const prefix = byteText(name.subarray(TIME_DIGITS, TIME_DIGITS + LATER_PREFIX.length));
  return prefix === LATER_PREFIX ? joined([time, textBytes(`${prefix.slice(0, -1)}!`)]) : time;
}

function readIndexed(reader: RecordReader, key: Uint8Array, withLater: boolean): Found | undefined {
  const { id } = parseIndexKey(key);
  const found = withLater || !id.startsWith(LATER_PREFIX) ? foundPending(reader, id) : undefined;
  if (found?.kind !== "pending") return undefined;
  // A slot that went away and came back can leave a second entry for a call.
  return compareBytes(queueKey(reader.number, id, found.call), key) === 0 ? found : undefined;
}
