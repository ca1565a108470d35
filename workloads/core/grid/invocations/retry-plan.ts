// Decides the next step after an attempt of a durable call.
import { backoffMs, type Rng } from "#api/base/index.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { DURABLE_RETRY_MS } from "#api/workload/oaas/calls/durable.ts";

import type { DurableOrigin } from "./invocation.ts";

const BACKOFF = { baseMs: 200, maxMs: 300_000 };

const FINAL_STATUSES: ReadonlySet<number | undefined> = new Set([
  ResponseStatus.OKAY,
  ResponseStatus.APP_ERROR,
  ResponseStatus.INVALID_REQUEST,
]);

/** An attempt that has failed. */
export interface FailedAttempt extends Pick<DurableOrigin, "acceptedAtMs" | "interruptedMs"> {
  /** The number of the attempt, starting at 1. */
  readonly attempt: number;
  /**
   * False if the failure was not caused by the call itself. The call is then retried regardless of
   * its age.
   */
  readonly mayGiveUp: boolean;
}

/** Another attempt at `dueMs`, or the end of the call as a dead letter. */
export type RetryPlan =
  | { readonly kind: "retry"; readonly dueMs: number }
  | { readonly kind: "give-up" };

/** Whether a response with this oprc.ResponseStatus ends a durable call. */
export function isFinalStatus(status: number | undefined): boolean {
  return FINAL_STATUSES.has(status);
}

/** Plans the next attempt with exponential backoff and jitter, for DURABLE_RETRY_MS. */
export function planRetry(
  { acceptedAtMs, interruptedMs, attempt, mayGiveUp }: FailedAttempt,
  nowMs: number,
  rng: Pick<Rng, "next">,
): RetryPlan {
  const triedMs = nowMs - acceptedAtMs - interruptedMs;
  if (mayGiveUp && triedMs >= DURABLE_RETRY_MS) return { kind: "give-up" };
  return { kind: "retry", dueMs: Math.ceil(nowMs + backoffMs(BACKOFF, attempt - 1, rng)) };
}
