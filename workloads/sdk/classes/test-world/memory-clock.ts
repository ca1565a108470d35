// The virtual time of a TestWorld. It advances only while the test waits and all methods are
// blocked, so a test sees the same order of sends, alarms and retries in every run.
import { VirtualClock, type CancelTimer } from "#api/base/index.ts";

/**
 * Timers that fire one at a time, each once the work of the previous one has ended or is blocked.
 */
export class MemoryClock {
  readonly #isIdle: () => boolean;
  readonly #time = new VirtualClock();
  /** The pending timers by name. */
  readonly #timers = new Map<unknown, CancelTimer>();
  /** Failures of calls without a caller. One is thrown before the next timer fires. */
  readonly #failures: unknown[] = [];
  readonly #sleepers: (() => void)[] = [];

  /** The owner calls {@link changed} whenever the answer of `isIdle` may have changed. */
  constructor(isIdle: () => boolean) {
    this.#isIdle = isIdle;
  }

  get passedMs(): number {
    return this.#time.nowMs;
  }

  /** Replaces the timer with this name. Timers of one time fire in the order of setting. */
  set(name: unknown, afterMs: number, fire: () => void): void {
    const run = (): void => {
      this.#timers.delete(name);
      fire();
      this.changed();
    };
    this.cancel(name);
    this.#timers.set(name, this.#time.after(afterMs, run));
  }

  cancel(name: unknown): void {
    this.#timers.get(name)?.();
    this.#timers.delete(name);
  }

  /** Makes the test fail with the error of a send or an alarm. */
  fail(error: unknown): void {
    this.#failures.push(error);
  }

  changed(): void {
    for (const wake of this.#sleepers.splice(0)) wake();
  }

  /** Fires the timers of the next `ms`, including those that they cause. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.#time.nowMs + ms;
    const isDue = this.#time.next(untilMs) !== undefined;
    for (let hasMore = isDue; hasMore; hasMore = this.#fire(untilMs)) {
      while (!this.#isIdle()) await this.#change();
    }
    this.#throwFailure();
    this.#time.nowMs = Math.max(this.#time.nowMs, untilMs);
  }

  /** Advances the time until `isOver` returns true. */
  async until(isOver: () => boolean): Promise<void> {
    // A timer with an infinite delay never fires.
    while (!isOver()) if (!this.#isIdle() || !this.#fire(Number.MAX_VALUE)) await this.#change();
  }

  #change(): Promise<void> {
    return new Promise((resolve) => this.#sleepers.push(resolve));
  }

  #fire(untilMs: number): boolean {
    this.#throwFailure();
    return this.#time.fire(untilMs) !== undefined;
  }

  #throwFailure(): void {
    if (this.#failures.length > 0) throw this.#failures.shift();
  }
}
