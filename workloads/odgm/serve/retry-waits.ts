// The calls that wait for a retry. Their memory is bounded, and all waits end when the member
// stops.
import { ByteBudget } from "#workloads/platform/bytes/index.ts";

const BYTES_MAX = 32 * 1024 * 1024;
/** The memory that is counted for a waiting call in addition to its request. */
const CALL_BYTES = 4_096;

/** Tracks the calls of one member that wait before a retry. */
export class RetryWaits {
  readonly #budget = new ByteBudget(BYTES_MAX);
  readonly #ends = new Set<() => void>();
  #isClosed = false;

  /**
   * Runs `next` after `ms`, and returns a function that cancels the wait. Returns undefined if the
   * memory budget is exhausted or the member is stopping.
   */
  begin(ms: number, requestBytes: number, next: () => void): (() => void) | undefined {
    const free = this.#isClosed ? undefined : this.#budget.take(requestBytes + CALL_BYTES);
    if (free === undefined) return undefined;
    const giveUp = (): void => {
      clearTimeout(timer);
      this.#ends.delete(end);
      free();
    };
    const end = (): void => {
      giveUp();
      next();
    };
    const timer = setTimeout(end, ms);
    this.#ends.add(end);
    return giveUp;
  }

  /** Ends every wait at once, which runs its `next`, and refuses new waits. */
  close(): void {
    this.#isClosed = true;
    for (const end of [...this.#ends]) end();
  }
}
