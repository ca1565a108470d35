// Bounds the runs that the watches of one class have in flight. The rate limit counts a watch once,
// but one write or deploy can ask for a run per watcher, and ordinary calls would wait behind them.
import type { Scheduler } from "#api/base/index.ts";

/** The maximum number of concurrent runs of one class from one gateway. */
export const CLASS_RUNS_MAX = 128;

/**
 * Gives the run slots ("places") of a class to its queries, in the order in which they have asked.
 */
export class RunPlaces {
  readonly #timers: Scheduler;
  /** The waiters. There are some only while all places are taken or `#serve` is due or running. */
  readonly #waiting = new Set<() => void>();
  #taken = 0;
  #isScheduled = false;
  /** The waiter that `#serve` is calling. It may take a slot ahead of the other waiters. */
  #served: (() => void) | undefined;

  constructor(timers: Scheduler) {
    this.#timers = timers;
  }

  /**
   * Takes a slot. If none is free, returns false and calls `again` when it is the caller's turn.
   */
  take(again: () => void): boolean {
    const hasTurn = this.#waiting.size === 0 || this.#served === again;
    if (hasTurn && this.#taken < CLASS_RUNS_MAX) {
      this.#taken += 1;
      return true;
    }
    this.#waiting.add(again);
    return false;
  }

  /** Releases a slot. Waiters are called from a timer. */
  release(): void {
    this.#taken -= 1;
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    this.#timers.schedule(0, () => this.#serve());
  }

  /** Removes a waiter. */
  forget(again: () => void): void {
    this.#waiting.delete(again);
  }

  #serve(): void {
    this.#isScheduled = false;
    for (const again of this.#waiting) {
      if (this.#taken >= CLASS_RUNS_MAX) break;
      this.#waiting.delete(again);
      this.#served = again;
      again();
    }
    this.#served = undefined;
  }
}
