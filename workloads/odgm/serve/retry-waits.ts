// Calls that wait to be tried again: bounded in memory, and over at once when the member ends.
import { ByteBudget } from "#workloads/platform/bytes/index.ts";

const BYTES_MAX = 32 * 1024 * 1024;
/** What a call costs beside its request. */
const CALL_BYTES = 4_096;

/** The waits of one member's calls. */
export class RetryWaits {
  readonly #budget = new ByteBudget(BYTES_MAX);
  readonly #ends = new Set<() => void>();
  #isClosed = false;

  /** Runs `next` after the wait; returns what gives it up. Undefined: too much waits already. */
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

  /** Ends every wait now; no other begins. */
  close(): void {
    this.#isClosed = true;
    for (const end of [...this.#ends]) end();
  }
}
