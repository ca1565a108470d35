// The backoff between attempts. It is exponential with jitter, so that the clients of a restarted
// target do not all reconnect at once.
import { backoffMs, type Rng } from "#api/base/index.ts";

/** How often and how soon to try again. */
export interface RetryPolicy {
  /** Tries per operation, the first included. */
  readonly attempts: number;
  readonly delayMinMs: number;
  readonly delayMaxMs: number;
}

/**
 * The pause before attempt number `attempt`, counted from 0. It is at least half of the backoff
 * step.
 */
export function delayMs(policy: RetryPolicy, attempt: number, rng: Rng): number {
  return backoffMs({ baseMs: policy.delayMinMs, maxMs: policy.delayMaxMs }, attempt - 1, rng);
}

/** Resolves after `ms`. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
