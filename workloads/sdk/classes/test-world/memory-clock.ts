// The virtual time of a TestWorld. It advances only while the test waits and all methods are
// blocked, so a test sees the same order of sends, alarms and retries in every run.

interface Timer {
  readonly atMs: number;
  readonly fire: () => void;
}

/**
 * Timers that fire one at a time, each once the work of the previous one has ended or is blocked.
 */
export class MemoryClock {
  readonly #isIdle: () => boolean;
  readonly #timers = new Map<unknown, Timer>();
  /** Failures of calls without a caller. One is thrown before the next timer fires. */
  readonly #failures: unknown[] = [];
  readonly #sleepers: (() => void)[] = [];
  #passedMs = 0;

  /** The owner calls {@link changed} whenever the answer of `isIdle` may have changed. */
  constructor(isIdle: () => boolean) {
    this.#isIdle = isIdle;
  }

  get passedMs(): number {
    return this.#passedMs;
  }

  /** Replaces the timer with this name. Timers of one time fire in the order of setting. */
  set(name: unknown, afterMs: number, fire: () => void): void {
    this.#timers.delete(name);
    this.#timers.set(name, { atMs: this.#passedMs + afterMs, fire });
  }

  cancel(name: unknown): void {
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
    const untilMs = this.#passedMs + ms;
    for (let hasMore = this.#next(untilMs) !== undefined; hasMore; hasMore = this.#fire(untilMs)) {
      while (!this.#isIdle()) await this.#change();
    }
    this.#throwFailure();
    this.#passedMs = Math.max(this.#passedMs, untilMs);
  }

  /** Advances the time until `isOver` returns true. */
  async until(isOver: () => boolean): Promise<void> {
    while (!isOver()) if (!this.#isIdle() || !this.#fire(Infinity)) await this.#change();
  }

  #change(): Promise<void> {
    return new Promise((resolve) => this.#sleepers.push(resolve));
  }

  #fire(untilMs: number): boolean {
    this.#throwFailure();
    const [name, timer] = this.#next(untilMs) ?? [];
    if (timer === undefined) return false;
    this.#timers.delete(name);
    this.#passedMs = Math.max(this.#passedMs, timer.atMs);
    timer.fire();
    this.changed();
    return true;
  }

  #next(untilMs: number): readonly [unknown, Timer] | undefined {
    let next: readonly [unknown, Timer] | undefined;
    for (const entry of this.#timers)
      if (entry[1].atMs < (next?.[1].atMs ?? Infinity)) next = entry;
    return next !== undefined && next[1].atMs <= untilMs ? next : undefined;
  }

  #throwFailure(): void {
    if (this.#failures.length > 0) throw this.#failures.shift();
  }
}
