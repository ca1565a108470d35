// Decides whether a pending call may start. A clock that was ahead leaves due times in the future,
// so the time counts only for a call that was meant to wait.
import type { Invocation } from "./invocation.ts";
import { isSuspended } from "./keys.ts";
import { LATER_PREFIX, SEND_FUNCTION } from "./later.ts";
import { meetsOtherCode } from "./revisions.ts";
import { isPromptSend } from "./send-order.ts";

/**
 * A stored time that is more than this far ahead of the member's clock must come from a wrong
 * clock.
 */
export const AHEAD_MS_MAX = 60_000;

/**
 * Whether a call that is in no queue of sends may start. `revision` is that of the code which now
 * serves a workflow, and empty if it is unknown.
 */
export function isDue(call: Invocation, nowMs: number, revision = ""): boolean {
  const { atMs, attempt, lastError, wait } = call;
  if (atMs <= nowMs) return true;
  if (meetsOtherCode(call, revision, nowMs)) return true;
  if (isSuspended(call)) return wait?.kind === "call" && wait.sinceMs > nowMs + AHEAD_MS_MAX;
  // Only a failure proves that an alarm was due. Its attempts can include the `start` of the alarm
  // that it has replaced.
  if (call.durable === undefined) return call.fn !== SEND_FUNCTION || lastError !== undefined;
  if (attempt === 0 || call.state === "running") return true;
  if (atMs <= nowMs + AHEAD_MS_MAX) return false;
  // In call format 2, every long backoff begins with a recorded failure, so a call without one is
  // due. Calls of that format are recognised by their origin.
  if (lastError === undefined) return call.origin !== undefined;
  return lastError.atMs > nowMs + AHEAD_MS_MAX;
}

/** False for the ids of alarms and delayed sends, which wait for their time. */
export function mayBeDueEarly(id: string): boolean {
  return !id.startsWith(LATER_PREFIX) || isPromptSend(id);
}
