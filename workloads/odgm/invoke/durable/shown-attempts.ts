// The number of attempts that listings and the log show for a call.
import { parseStoredError } from "#api/workload/older-texts.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";

/** The attempts of a pending call. A workflow begins one whenever it resumes, so failures count. */
export function pendingAttemptsOf(call: Invocation, isRunning = false): number {
  if (call.workflow !== true) return attemptsOf(call);
  return (call.lastError?.count ?? 0) + Number(isRunning);
}

/**
 * The attempts to show. Each refusal of a crashed call begins one, so only its runs count: the
 * charged ones, the first crash, and the last run of a call that stores no failure with its end.
 * A durable call is not charged for outages either, and those attempts must show.
 */
export function attemptsOf({ attempt, durable, lastError }: Invocation, hasEnded = false): number {
  if (lastError === undefined) return attempt;
  const runs = lastError.count + 1;
  if (durable === undefined) return Math.min(attempt, runs + Number(hasEnded));
  const hasCrashed = parseStoredError(lastError.why).code === "CALL_CRASHED";
  return hasCrashed ? Math.min(attempt, runs) : attempt;
}
