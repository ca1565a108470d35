import { sleep, type Timers } from "#controllers/runtime/index.ts";

/**
 * An interruptible pause for a loop. `ring` ends the current pause or, if none is running, the next
 * one.
 */
export class Alarm {
  readonly #timers: Timers;
  /** Aborted by `ring`, and replaced when a pause ends. */
  #rung = new AbortController();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  ring(): void {
    this.#rung.abort();
  }

  /** Resolves after `delayMs`, a ring or the abort of `signal`. */
  async wait(delayMs: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const ring = (): void => this.ring();
    signal.addEventListener("abort", ring, { once: true });
    await sleep(this.#timers, delayMs, this.#rung.signal);
    signal.removeEventListener("abort", ring);
    this.#rung = new AbortController();
  }
}
