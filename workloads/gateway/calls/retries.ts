// Retries a call with growing backoff while attempts and time remain. After a transient failure,
// such as a member's restart or an election, it retries until the deadline.
import { backoffMs } from "#api/base/index.ts";
import type { ByteBudget } from "#workloads/platform/bytes/index.ts";

/** The retry policy. */
export interface RetryOptions {
  /** Maximum number of retries after a failure that is not transient. */
  readonly retryAttempts: number;
  readonly retryBackoffMs: number;
  /** Returns a uniform random number in [0, 1), for the jitter of retries. */
  readonly random?: () => number;
  /** Called for every retry. */
  readonly onRetry?: () => void;
  /** Memory for calls that wait out a transient failure. The others get only `retryAttempts`. */
  readonly waiting: ByteBudget;
}

/** The longest backoff after a transient failure. */
const TRANSIENT_BACKOFF_MAX_MS = 250;
/** The estimated memory of a waiting call, in addition to its request. */
const CALL_BYTES = 4_096;

/** The attempts of one call. */
export class Retries {
  readonly #options: RetryOptions;
  readonly #requestBytes: number;
  #count = 0;
  #timer: NodeJS.Timeout | undefined;
  #free: (() => void) | undefined;

  constructor(options: RetryOptions, requestBytes: number) {
    this.#options = options;
    this.#requestBytes = requestBytes;
  }

  /** Schedules `start` after a backoff. Returns false if attempts, time or memory are used up. */
  schedule(endsAtMs: number, isTransient: boolean, start: () => void): boolean {
    const { retryAttempts, retryBackoffMs, random, onRetry, waiting } = this.#options;
    const mayWait = isTransient && this.#hasRoom(waiting);
    if (!mayWait && this.#count >= retryAttempts) return false;
    const policy = { baseMs: retryBackoffMs, maxMs: mayWait ? TRANSIENT_BACKOFF_MAX_MS : Infinity };
    const delayMs = backoffMs(policy, this.#count, { next: random ?? Math.random });
    if (performance.now() + delayMs >= endsAtMs) return false;
    this.#count += 1;
    this.#timer = setTimeout(start, delayMs);
    onRetry?.();
    return true;
  }

  /** Cancels a scheduled retry and releases the call's share of the waiting budget. */
  end(): void {
    if (this.#timer !== undefined) clearTimeout(this.#timer);
    this.#free?.();
  }

  #hasRoom(waiting: ByteBudget): boolean {
    this.#free ??= waiting.take(this.#requestBytes + CALL_BYTES);
    return this.#free !== undefined;
  }
}
