// A workflow is a durable call without a turn. It suspends by becoming due at its deadline, so it
// costs only its records while it waits.
//
// One that waits for a condition also watches its object: the commit that changes the object makes
// the workflow due. A change between the check of the condition and the suspension shows in the
// object's version. So a condition that stays true is never missed. Likewise, a notice that the
// attempt has not seen shows in the number of notices.
import { planWait, WORKFLOWS_MAX, type OpenWaits } from "#api/workload/oaas/calls/workflows.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";

import type { InvocationCommand } from "./commands.ts";
import type { Invocation, StoredCall } from "./invocation.ts";
import { queueKey } from "./keys.ts";
import { markStarts } from "./notices.ts";
import { enqueue, findPendingCall, putInvocation } from "./records.ts";
import { listWorkflow, readWorkflows } from "./workflow-records.ts";

/**
 * Two checks of a condition are this part of the time waited apart, so a busy object causes few.
 */
const RECHECK = { share: 0.01, minMs: 100, maxMs: 2_000 };

/** A restore can lose a notice, so a parent also asks its children at this interval. */
const CHILD_CHECK_MS = 24 * 3_600_000;

/** The version of an object with all decided writes; 0 if the object does not exist. */
export type VersionOf = (object: string) => number;

/** Whether the object may get a further workflow. */
export function hasRoomForWorkflow(reader: RecordReader, object: string): boolean {
  const ids = [...(readWorkflows(reader, object)?.keys() ?? [])];
  if (ids.length < WORKFLOWS_MAX) return true;
  return ids.filter((id) => findPendingCall(reader, id) !== undefined).length < WORKFLOWS_MAX;
}

/** Ends the running attempt of a workflow at a wait. */
export function suspend(
  { id, call }: StoredCall,
  at: Extract<InvocationCommand, { kind: "suspend" }>,
  writer: RecordWriter,
  { nowMs, versionOf }: { readonly nowMs: number; readonly versionOf: VersionOf },
): void {
  const { open } = at;
  const { kind, name, version } = at.suspension;
  const isOrphaned = call.wait?.name === name && call.wait.isOrphaned;
  const askAtMs = open?.hasChildren === true ? nextAskMs(call, open, nowMs) : 0;
  const inbox = open && { ...markStarts({ id, call }, open, writer, nowMs), askAtMs };
  const planned = planWait({ ...at.suspension, open }, call.wait, nowMs);
  const wait = { ...planned, untilMs: Math.min(planned.untilMs, askAtMs || Infinity), isOrphaned };
  const hasChanged = kind === "until" && versionOf(call.object) !== version;
  const hasNews = inbox?.notices !== open?.notices;
  const revision = kind === "until" ? at.revision : undefined;
  const isWoken = isOrphaned || hasChanged || hasNews;
  const atMs = isWoken ? recheckAtMs(call, wait.untilMs, nowMs) : wait.untilMs;
  listWorkflow(writer, id, call, kind === "until" && !hasChanged);
  writer.set(queueKey(writer.number, id, call), undefined);
  const resting = { atMs, wait, inbox, revision, lastError: undefined };
  enqueue(writer, id, { ...call, ...resting, state: "queued" });
}

function nextAskMs({ inbox }: Invocation, { hasAsked }: OpenWaits, nowMs: number): number {
  return Math.min(nowMs + CHILD_CHECK_MS, hasAsked ? Infinity : inbox?.askAtMs || nowMs);
}

/** Returns a workflow as its next attempt stores it. After a wait, a new day of retries begins. */
export function resumed(call: Invocation, nowMs: number): Invocation {
  const { durable, wait, state, lastError } = call;
  if (durable === undefined || wait === undefined) return call;
  if (state !== "queued" || lastError !== undefined) return call;
  return { ...call, resumedAtMs: nowMs, durable: { ...durable, interruptedMs: 0 } };
}

/** Ends the wait of a workflow if this new step is its result. */
export function passWait({ id, call }: StoredCall, step: string, writer: RecordWriter): void {
  const { wait } = call;
  if (wait === undefined || (wait.kind !== "call" && wait.name !== step)) return;
  listWorkflow(writer, id, call, false);
  putInvocation(writer, id, { ...call, wait: undefined });
}

/**
 * Makes the workflows due that watch a changed object. If it was deleted, all that sleep or wait
 * for a condition become due as orphans. Shards call this in the commit of every change.
 */
export function wakeWorkflows(
  writer: RecordWriter,
  { object, isDeleted }: { readonly object: string; readonly isDeleted: boolean },
  nowMs: number,
): void {
  for (const [id, isWatching] of readWorkflows(writer, object) ?? []) {
    const call = isWatching || isDeleted ? findPendingCall(writer, id) : undefined;
    if (call?.wait === undefined || call.wait.kind === "call") continue;
    listWorkflow(writer, id, call, false);
    const woken = isDeleted ? { ...call, wait: { ...call.wait, isOrphaned: true } } : call;
    if (call.state === "running") {
      putInvocation(writer, id, woken);
      continue;
    }
    writer.set(queueKey(writer.number, id, call), undefined);
    enqueue(writer, id, { ...woken, atMs: recheckAtMs(call, call.atMs, nowMs) });
  }
}

function recheckAtMs(call: Invocation, latestMs: number, nowMs: number): number {
  const { resumedAtMs = 0, wait } = call;
  const shareMs = Math.floor((nowMs - (wait?.sinceMs ?? nowMs)) * RECHECK.share);
  const pauseMs = Math.min(Math.max(shareMs, RECHECK.minMs), RECHECK.maxMs);
  return Math.min(latestMs, Math.max(nowMs, Math.min(resumedAtMs, nowMs) + pauseMs));
}
