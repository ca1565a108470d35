// Decides the next step after a failed attempt of a durable call, from its record and the runner's
// report.
import type { Rng } from "#api/base/index.ts";
import type { AttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { parseAttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import type { DurableOrigin, Invocation } from "#workloads/core/grid/invocations/index.ts";
import { planRetry } from "#workloads/core/grid/invocations/index.ts";

/** The pause after a failure that does not count is at most the call's age, or this. */
const YOUNG_MS = 200;

/** The cause of an attempt's failure. */
export type Blame =
  /** The function ran. Counts towards `attempts` and the day of retries. */
  | "function"
  /** The function was not reached. Counts only towards the day. */
  | "workload"
  /** The partition has failed, or the function is disabled. Counts towards neither. */
  | "platform";

/** A failed attempt. */
export interface FailedRun {
  /** The record as the attempt began. */
  readonly stored: Pick<Invocation, "attempt" | "lastError" | "origin">;
  readonly durable: DurableOrigin;
  /** The function's limit of attempts; 0 if it has none. */
  readonly attempts: number;
  readonly blame: Blame;
  readonly report: AttemptReport | undefined;
}

/** Plans the next attempt. Giving way raises the number of the attempt, but not the pause. */
export function planNextAttempt(
  { stored, durable, attempts, blame, report }: FailedRun,
  nowMs: number,
  rng: Pick<Rng, "next">,
): ReturnType<typeof planRetry> {
  const hasCount = stored.origin !== undefined;
  const counts = hasCount && blame === "function";
  const attempt = counts ? (stored.lastError?.count ?? 0) + 1 : stored.attempt;
  if (report?.isFatal === true || (counts && attempts > 0 && attempt >= attempts))
    return { kind: "give-up" };
  const plan = planRetry({ ...durable, attempt, mayGiveUp: blame !== "platform" }, nowMs, rng);
  if (plan.kind === "give-up") return plan;
  if (report?.retryDelayMs !== undefined)
    return { kind: "retry", dueMs: nowMs + report.retryDelayMs };
  if (counts || !hasCount) return plan;
  const ageMs = Math.max(YOUNG_MS, nowMs - durable.acceptedAtMs);
  return { kind: "retry", dueMs: Math.min(plan.dueMs, nowMs + ageMs) };
}

/** Whether the call has had its last attempt, and only waits for room among the dead letters. */
export function isExhausted({ lastError, origin }: FailedRun["stored"], attempts: number): boolean {
  if (lastError === undefined || lastError.count === 0) return false;
  if (origin !== undefined && attempts > 0 && lastError.count >= attempts) return true;
  return parseAttemptReport(lastError.report)?.isFatal === true;
}
