// Virtual time for TestWorld, the test kit of operators and the simulations. A run must repeat
// exactly, so timers fire by due time, and timers of one time in the order of setting. The clock
// never waits: its owner decides when the work that a timer started has ended, and fires the next.
import type { CancelTimer } from "./ports.ts";

/** A timer of a {@link VirtualClock}. */
export interface VirtualTimer {
  readonly atMs: number;
  /** The number of timers that the clock had been given before this one. */
  readonly order: number;
  readonly run: () => void;
}

/** A time that moves only on request, with its timers. */
export class VirtualClock {
  /** The owner may advance the time without firing a timer. Overdue timers then fire late. */
  nowMs = 0;
  #order = 0;
  /** Sorted, with the next timer last. */
  readonly #timers: VirtualTimer[] = [];

  /** The number of timers that have neither fired nor been cancelled. */
  get waiting(): number {
    return this.#timers.length;
  }

  /** Sets a timer. One with a negative delay is overdue, and fires before those that are due. */
  after(delayMs: number, run: () => void): CancelTimer {
    const timer = { atMs: this.nowMs + delayMs, order: this.#order++, run };
    this.#timers.splice(this.#placeOf(timer), 0, timer);
    return () => {
      const at = this.#placeOf(timer);
      if (this.#timers[at] === timer) this.#timers.splice(at, 1);
    };
  }

  /** The next timer, if it is due by `untilMs`. */
  next(untilMs: number): VirtualTimer | undefined {
    const timer = this.#timers.at(-1);
    return timer !== undefined && timer.atMs <= untilMs ? timer : undefined;
  }

  /** Advances to the next timer that is due by `untilMs`, if there is one, and runs it. */
  fire(untilMs: number): VirtualTimer | undefined {
    const timer = this.next(untilMs);
    if (timer === undefined) return undefined;
    this.#timers.pop();
    this.nowMs = Math.max(this.nowMs, timer.atMs);
    timer.run();
    return timer;
  }

  /** The number of timers that fire after this one, by binary search. */
  #placeOf({ atMs, order }: VirtualTimer): number {
    let [low, high] = [0, this.#timers.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const other = this.#timers[middle];
      if (other !== undefined && (other.atMs - atMs || other.order - order) > 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
