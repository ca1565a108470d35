// Delayed calls that a write queues atomically with its changes: to another object, or to its own
// at a later time. Each has a name within its object, and replaces an earlier one with that name.
import { escapeId } from "#api/workload/oaas/classes/object-ids.ts";
import { ALARM_NAME_PREFIX } from "#api/workload/oaas/calls/write-limits.ts";
import type { RecordWriter } from "#workloads/core/grid/moves/index.ts";
import type { LaterCall } from "#workloads/core/grid/store/index.ts";

import type { InvocationHead } from "./invocation.ts";
import { deleteQueued, putQueued } from "./records.ts";
import { PRINCIPAL_MARK_MS } from "./stored-principal.ts";

/**
 * The name of the internal function that delivers a send or an alarm to its target. No binding can
 * have this name.
 */
export const SEND_FUNCTION = "~send";
/** The id prefix of all sends and alarms. */
export const LATER_PREFIX = "later ";
/**
 * The time to live of a result that is never read. It also marks a record that may hold a
 * principal.
 */
const RESULT_MS = PRINCIPAL_MARK_MS;

/**
 * Queues the sends and alarms that a write to this object has requested. A call without a request
 * cancels the queued call of that name.
 */
export function queueLater(
  calls: readonly LaterCall[],
  of: { readonly object: string; readonly slot: number },
  writer: RecordWriter,
  nowMs: number,
): void {
  for (const { name, afterMs, request } of calls) {
    const id = laterId(of.object, name);
    deleteQueued(id, writer);
    if (request === undefined) continue;
    const head = { ...of, fingerprint: "", fn: SEND_FUNCTION, ttlMs: RESULT_MS };
    putQueued(id, { ...head, work: { onObject: true, request } }, writer, nowMs + afterMs);
  }
}

/** Whether a write has queued this invocation as an alarm of its object. */
export function isAlarm(
  id: string,
  { fn, object }: Pick<InvocationHead, "fn" | "object">,
): boolean {
  return fn === SEND_FUNCTION && id.startsWith(laterId(object, ALARM_NAME_PREFIX));
}

/**
 * Returns the id of a send or an alarm. The id is unambiguous, because neither an idempotency key
 * nor an escaped object id contains a space.
 */
export function laterId(object: string, name: string): string {
  return `${LATER_PREFIX}${escapeId(object)} ${name}`;
}
