// Spaces out the retries that an overloaded server has caused, which would otherwise multiply its
// load. A retry takes a token. An answer gives one, because it has freed a place, so a burst of
// calls keeps the server busy. New calls and time give a few, so that retries never stop.
import { within } from "./pause.ts";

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
  async take(waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    const waiting = this.#waiting;
    let go!: () => void;
    const token = new Promise<void>((resolve) => waiting.push((go = resolve)));
    this.#refill ??= setInterval(() => this.#give(1), REFILL_MS);
    this.#give(0);
    const hasToken = await within(
      waitMs,
      signal,
      token.then(() => true),
    );
    const at = hasToken === true ? -1 : waiting.indexOf(go);
    if (at >= 0) waiting.splice(at, 1);
    if (waiting.length > 0) return;
    clearInterval(this.#refill);
    this.#refill = undefined;
  }

  #give(tokens: number): void {
    this.#tokens = Math.min(TOKENS_MAX, this.#tokens + tokens);
    for (; this.#tokens >= 1 && this.#waiting.length > 0; this.#tokens -= 1)
      this.#waiting.pop()?.();
  }
}
