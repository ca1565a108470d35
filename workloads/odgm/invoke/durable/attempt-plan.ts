// Decides the next step after a failed attempt of a durable call, from its record and the runner's
// report.
import type { Rng } from "#api/base/index.ts";
import { parseAttemptReport, type AttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import type { DurableOrigin, Invocation } from "#workloads/core/grid/invocations/index.ts";
import { planRetry } from "#workloads/core/grid/invocations/index.ts";

/**
 * After a failure that does not count as an attempt, the backoff is at most the call's age, or this
 * value for a younger call.
 */
const YOUNG_MS = 200;

/** The cause of an attempt's failure. */
export type Blame =
  /**
   * The function ran. The failure counts towards `attempts` and towards the one-day limit on
   * retries.
   */
  | "function"
  /** The function was not reached. The failure counts only towards the one-day limit. */
  | "workload"
  /**
   * The partition has failed, or the function is disabled. The failure counts towards neither
   * limit.
   */
  | "platform";

/** A failed attempt. */
export interface FailedRun {
  /** The call's record at the start of the attempt. */
  readonly stored: Pick<Invocation, "attempt" | "lastError" | "origin" | "resumedAtMs">;
  readonly durable: DurableOrigin;
  /** The function's limit of attempts; 0 if it has none. */
  readonly attempts: number;
  readonly blame: Blame;
  readonly report: AttemptReport | undefined;
}

/**
 * Plans the next attempt. Giving way in a lock conflict raises the attempt number, but not the
 * backoff.
 */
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
  const acceptedAtMs = stored.resumedAtMs ?? durable.acceptedAtMs;
  const mayGiveUp = blame !== "platform";
  const plan = planRetry({ ...durable, acceptedAtMs, attempt, mayGiveUp }, nowMs, rng);
  if (plan.kind === "give-up") return plan;
  if (report?.retryDelayMs !== undefined)
    return { kind: "retry", dueMs: nowMs + report.retryDelayMs };
  if (counts || !hasCount) return plan;
  const ageMs = Math.max(YOUNG_MS, nowMs - acceptedAtMs);
  return { kind: "retry", dueMs: Math.min(plan.dueMs, nowMs + ageMs) };
}

/** Whether the call has had its last attempt, and only waits for room among the dead letters. */
export function isExhausted({ lastError, origin }: FailedRun["stored"], attempts: number): boolean {
  if (lastError === undefined || lastError.count === 0) return false;
  if (origin !== undefined && attempts > 0 && lastError.count >= attempts) return true;
  return parseAttemptReport(lastError.report)?.isFatal === true;
}
