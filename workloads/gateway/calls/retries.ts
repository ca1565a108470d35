// When a call is sent again: after a pause that grows, as long as there are attempts and time. What
// passes by itself, as the start of a member or an election, is waited for until the deadline.
import { backoffMs } from "#api/base/index.ts";
import type { ByteBudget } from "#workloads/platform/bytes/index.ts";

/** How often and after how long. */
export interface RetryOptions {
  /** For what waiting alone does not mend. */
  readonly retryAttempts: number;
  readonly retryBackoffMs: number;
  /** Uniform in [0, 1); spreads retries. */
  readonly random?: () => number;
  /** Told of every further attempt. */
  readonly onRetry?: () => void;
  /** Requests that wait for what passes; those for which there is no room do not. */
  readonly waiting: ByteBudget;
}

/** What passes is asked for this often at least. */
const PASSING_BACKOFF_MAX_MS = 250;
/** What a call costs beside its request. */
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

  /** Calls `start` after a pause; false: there is no attempt left, no time or no room. */
  again(endsAtMs: number, isPassing: boolean, start: () => void): boolean {
    const { retryAttempts, retryBackoffMs, random, onRetry, waiting } = this.#options;
    const mayWait = isPassing && this.#hasRoom(waiting);
    if (!mayWait && this.#count >= retryAttempts) return false;
    const policy = { baseMs: retryBackoffMs, maxMs: mayWait ? PASSING_BACKOFF_MAX_MS : Infinity };
    const delayMs = backoffMs(policy, this.#count, { next: random ?? Math.random });
    if (performance.now() + delayMs >= endsAtMs) return false;
    this.#count += 1;
    this.#timer = setTimeout(start, delayMs);
    onRetry?.();
    return true;
  }

  /** The call has ended. */
  end(): void {
    if (this.#timer !== undefined) clearTimeout(this.#timer);
    this.#free?.();
  }

  #hasRoom(waiting: ByteBudget): boolean {
    this.#free ??= waiting.take(this.#requestBytes + CALL_BYTES);
    return this.#free !== undefined;
  }
}
