// The queue of the sends from one object to one target. A send's place in the queue is part of its
// name, so the queue is a range of the records of later.ts, and moves and is backed up with them:
//
//   "send " | target | " now " | position | " " | key
//   "send " | target | " at " | due time | position | " " | key
//
// Positions only order the sends that are stored at one time. They never detect a duplicate, so a
// restored sender may reuse them.
import { recordKeyOf, type RecordReader } from "#workloads/core/grid/moves/index.ts";
import { parseKey, type StoreRange } from "#workloads/core/grid/store/index.ts";

import type { Invocation } from "./invocation.ts";
import { laterId } from "./later.ts";
import { INVOCATION_KINDS, type ListedInvocation } from "./keys.ts";
import { findPendingCall } from "./records.ts";
import { timeText } from "./time-keys.ts";

const ORDERED_ID = /^(later \S+ send [0-9a-f]{16} )(?:now |at ([0-9a-f]{12}))([0-9a-f]{12}) /;

/** The position of a send in its queue. */
export interface SendPlace {
  /** A hash of the target, as 16 hexadecimal digits. */
  readonly target: string;
  readonly position: number;
  /** The due time. Undefined for a send without a delay, whose order depends on no clock. */
  readonly dueMs: number | undefined;
}

/** A send that has not ended. */
export interface PendingSend {
  readonly id: string;
  readonly call: Invocation;
}

/** The name under which a write queues a send with this idempotency key. */
export function orderedName({ target, position, dueMs }: SendPlace, key: string): string {
  const when = dueMs === undefined ? "now " : `at ${timeText(dueMs)}`;
  return `send ${target} ${when}${timeText(position)} ${key}`;
}

/** Returns the id prefix of the sends in one queue, which also identifies the queue. */
export function sendQueuePrefix(object: string, target: string): string {
  return laterId(object, `send ${target} `);
}

/** The queue of a stored call, if any. A delayed send leaves it if a person makes it due early. */
export function sendQueueOf({ id, atMs }: ListedInvocation): string | undefined {
  const [, queue, due = "0"] = ORDERED_ID.exec(id) ?? [];
  return atMs < Number.parseInt(due, 16) ? undefined : queue;
}

/** Whether the id is that of a send without a delay. */
export function isPromptSend(id: string): boolean {
  const [, queue, due] = ORDERED_ID.exec(id) ?? [];
  return queue !== undefined && due === undefined;
}

/** The highest position among the stored sends without a delay; 0 if there are none. */
export function lastSendPosition(reader: RecordReader, queue: string): number {
  for (const { key } of reader.scan(rangeOf(reader, `${queue}now`), { reverse: true })) {
    return Number.parseInt(ORDERED_ID.exec(parseKey(key).entryKey)?.[3] ?? "0", 16);
  }
  return 0;
}

/** A position is remembered in `SendMarks` once a search has skipped this many ended sends. */
const PASSED_MIN = 32;
/** The maximum number of ranges with a mark. Beyond it, all marks are forgotten. */
const MARKS_MAX = 4_096;

/**
 * Remembers where the ended sends of long queues stop. Ended sends stay until the sweep has deleted
 * all results that expired before them, and without these positions every search would read them
 * again.
 */
export class SendMarks {
  /** By range: an id before which no send is pending. `set` advances it, and `note` deletes it. */
  readonly #ids = new Map<string, string>();

  get(prefix: string): string | undefined {
    return this.#ids.get(prefix);
  }

  set(prefix: string, id: string): void {
    if (this.#ids.size === MARKS_MAX && !this.#ids.has(prefix)) this.#ids.clear();
    this.#ids.set(prefix, id);
  }

  /** Must be called for every send that becomes pending, as a retried letter keeps its place. */
  note(id: string): void {
    const [, queue, due] = ORDERED_ID.exec(id) ?? [];
    if (queue === undefined) return;
    const prefix = due === undefined ? `${queue}now` : `${queue}at`;
    if (id < (this.#ids.get(prefix) ?? "")) this.#ids.delete(prefix);
  }
}

/**
 * The only send of a queue that may be delivered. A delayed send stands behind those that were
 * stored before it became due. A send that was attempted stays first, even if the clock changes.
 */
export function firstSend(
  reader: RecordReader,
  queue: string,
  nowMs: number,
  marks: SendMarks,
): PendingSend | undefined {
  const prompt = firstPending(reader, `${queue}now`, marks);
  if (prompt !== undefined && prompt.call.attempt > 0) return prompt;
  const delayed = firstPending(reader, `${queue}at`, marks);
  if (delayed === undefined) return prompt;
  const hasJoined = delayed.call.atMs <= Math.min(prompt?.call.atMs ?? nowMs, nowMs);
  return hasJoined || delayed.call.attempt > 0 ? delayed : prompt;
}

function firstPending(
  reader: RecordReader,
  prefix: string,
  marks: SendMarks,
): PendingSend | undefined {
  let passed = 0;
  for (const { key } of reader.scan(rangeOf(reader, prefix, marks.get(prefix)))) {
    const id = parseKey(key).entryKey;
    const call = findPendingCall(reader, id);
    if (call !== undefined) return { id, call };
    passed += 1;
    if (passed >= PASSED_MIN) marks.set(prefix, id);
  }
  return undefined;
}

function rangeOf({ number }: RecordReader, prefix: string, from = `${prefix} `): StoreRange {
  const keyOf = (id: string): Uint8Array => recordKeyOf(number, INVOCATION_KINDS.first, id);
  return { start: keyOf(from), end: keyOf(`${prefix}!`) };
}
