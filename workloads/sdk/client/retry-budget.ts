// Spaces out the retries that an overloaded server has caused, which would otherwise multiply its
// load. A retry takes a token. An answer gives one, because it has freed a place, so a burst of
// calls keeps the server busy. New calls and time give a few, so that retries never stop.

const TOKENS_MAX = 256;
const TOKENS_PER_CALL = 0.1;
const REFILL_MS = 100;

/** The retries of one client. */
export class RetryBudget {
  #tokens = TOKENS_MAX;
  /** The retries that wait. The newest goes first, because the oldest is about to be given up. */
  readonly #waiting: (() => void)[] = [];
  /** Runs while retries wait. */
  #refill: ReturnType<typeof setInterval> | undefined;

  noteCall(): void {
    this.#give(TOKENS_PER_CALL);
  }

  noteAnswer(): void {
    this.#give(1);
  }

  /** Resolves when a retry may be sent: with a token, after `waitMs`, or when the signal aborts. */
  take(waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    const waiting = this.#waiting;
    return new Promise((resolve) => {
      const go = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", go);
        waiting.splice(waiting.at(-1) === go ? -1 : waiting.indexOf(go), 1);
        resolve();
        if (waiting.length > 0) return;
        clearInterval(this.#refill);
        this.#refill = undefined;
      };
      // Longer timers fire at once.
      const ms = Math.max(0, Math.min(waitMs, 2 ** 31 - 1));
      const timer = setTimeout(go, signal?.aborted === true ? 0 : ms);
      signal?.addEventListener("abort", go);
      waiting.push(go);
      this.#refill ??= setInterval(() => this.#give(1), REFILL_MS);
      this.#give(0);
    });
  }

  #give(tokens: number): void {
    this.#tokens = Math.min(TOKENS_MAX, this.#tokens + tokens);
    for (; this.#tokens >= 1 && this.#waiting.length > 0; this.#tokens -= 1)
      this.#waiting.at(-1)?.();
  }
}
