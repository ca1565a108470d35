// A workflow is a durable call without a turn. It suspends by becoming due at its deadline, so it
// costs only its records while it waits.
//
// One that waits for a condition also watches its object: the commit that changes the object makes
// the workflow due. A change between the check of the condition and the suspension shows in the
// object's version. So a condition that stays true is never missed.
import { planWait, WORKFLOWS_MAX, type Suspension } from "#api/workload/oaas/calls/workflows.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";

import type { Invocation, StoredCall } from "./invocation.ts";
import { queueKey } from "./keys.ts";
import { enqueue, findPendingCall, putInvocation } from "./records.ts";
import { listWorkflow, readWorkflows } from "./workflow-records.ts";

/**
 * Two checks of a condition are this part of the time waited apart, so a busy object causes few.
 */
const RECHECK = { share: 0.01, minMs: 100, maxMs: 2_000 };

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
  at: { readonly suspension: Suspension; readonly revision?: string | undefined },
  writer: RecordWriter,
  { nowMs, versionOf }: { readonly nowMs: number; readonly versionOf: VersionOf },
): void {
  const { kind, name, version } = at.suspension;
  const isOrphaned = call.wait?.name === name && call.wait.isOrphaned;
  const wait = { ...planWait(at.suspension, call.wait, nowMs), isOrphaned };
  const hasChanged = kind === "until" && versionOf(call.object) !== version;
  const revision = kind === "until" ? at.revision : undefined;
  const atMs = isOrphaned || hasChanged ? recheckAtMs(call, wait.untilMs, nowMs) : wait.untilMs;
  listWorkflow(writer, id, call, kind === "until" && !hasChanged);
  writer.set(queueKey(writer.number, id, call), undefined);
  enqueue(writer, id, { ...call, state: "queued", atMs, wait, revision, lastError: undefined });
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
