// Stores the marks of workflows (api/workload/oaas/calls/marks.ts), and queues the notices of their
// children. A notice only says that a result can be fetched, so a repeated or false one is safe.
import { STEPS_MAX } from "#api/workload/oaas/calls/durable.ts";
import { encodeMark, INTERRUPTION_MARK, renderStart } from "#api/workload/oaas/calls/marks.ts";
import type { OpenWaits } from "#api/workload/oaas/calls/workflows.ts";
import type { RecordWriter } from "#workloads/core/grid/moves/index.ts";

import type { InvocationCommand, InvocationOutcome } from "./commands.ts";
import type { Inbox } from "./details.ts";
import type { Invocation, StoredCall } from "./invocation.ts";
import { queueKey } from "./keys.ts";
import { queueLater } from "./later.ts";
import { enqueue, findPendingCall, putInvocation } from "./records.ts";
import { hasStep, putMark } from "./steps.ts";

/** Each task has at most a start and a notice. False notices cannot take the room of starts. */
const MARKS_MAX = { notice: 2 * STEPS_MAX, start: 3 * STEPS_MAX };
const EMPTY: Inbox = { notices: 0, marks: 0, askAtMs: 0 };

/** Marks the starts, and returns the new inbox. A deadline that is stored never moves. */
export function markStarts(
  { id, call }: StoredCall,
  { starts, revision }: OpenWaits,
  writer: RecordWriter,
  nowMs: number,
): Inbox {
  const { inbox = EMPTY } = call;
  let { marks } = inbox;
  for (const start of starts) {
    const mark = renderStart(start, revision, nowMs);
    const isNew = !hasStep(writer, id, mark.name);
    if (isNew ? marks >= MARKS_MAX.start : start.kind !== "call") continue;
    putMark(id, call.slot, mark, writer);
    marks += Number(isNew);
  }
  return { ...inbox, marks };
}

/** Applies a `notice` command. Only an interruption ends the pause after a failed attempt. */
export function putNotice(
  { id, acceptedAtMs, name, atMs }: Extract<InvocationCommand, { kind: "notice" }>,
  writer: RecordWriter,
  nowMs: number,
): InvocationOutcome {
  const call = findPendingCall(writer, id);
  const isMeant = call?.workflow === true && call.durable?.acceptedAtMs === acceptedAtMs;
  if (!isMeant || call.seed === undefined) return { kind: "superseded" };
  const { notices, marks, askAtMs } = call.inbox ?? EMPTY;
  const isNew = !hasStep(writer, id, name);
  const isInterruption = name === INTERRUPTION_MARK;
  if (isInterruption && !isNew) return { kind: "done" };
  if (!isInterruption && isNew && marks >= MARKS_MAX.notice) return { kind: "steps-full" };
  const inbox = { notices: notices + 1, marks: marks + Number(isNew), askAtMs };
  const result = encodeMark({ atMs: Math.min(atMs, nowMs), position: inbox.notices });
  putMark(id, call.slot, { name, result }, writer);
  const wakes = call.state === "queued" && (isInterruption || call.lastError === undefined);
  if (wakes && call.atMs > nowMs) {
    writer.set(queueKey(writer.number, id, call), undefined);
    enqueue(writer, id, { ...call, inbox, atMs: nowMs });
  } else putInvocation(writer, id, { ...call, inbox });
  return { kind: "done" };
}

/** Applies a `subscribe` command. */
export function subscribe(
  { id, owner, send }: Extract<InvocationCommand, { kind: "subscribe" }>,
  writer: RecordWriter,
): InvocationOutcome {
  const call = findPendingCall(writer, id);
  if (call?.seed === undefined || call.owner !== owner) return { kind: "superseded" };
  putInvocation(writer, id, { ...call, send });
  return { kind: "done" };
}

/** Queues the notice of a call that ends, if its parent has subscribed. */
export function announceEnd(
  { send, object, slot }: Invocation,
  writer: RecordWriter,
  nowMs: number,
): void {
  if (send !== undefined) queueLater([send], { object, slot }, writer, nowMs);
}
