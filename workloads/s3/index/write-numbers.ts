// The numbers of one session's writes. The index remembers the outcome of each number, so a write
// that is repeated runs once. It forgets those below `settledBelow`, and refuses them from then on.
import { DEFAULT_SESSION_SETTINGS } from "#workloads/core/grid/raft/index.ts";

/** The index refuses a number that is this far above the lowest unsettled one. */
const WINDOW = DEFAULT_SESSION_SETTINGS.windowMax;
/** The maximum number of writes that may wait for a number. */
const WAITING_MAX = 16_384;

/** A write's number, and the lowest number whose write had not ended when it was given out. */
export interface WriteNumber {
  readonly sequence: number;
  readonly settledBelow: number;
}

/** Gives out numbers from 1, in the order in which they are asked for. */
export class WriteNumbers {
  /** Numbers that are given out and not settled, in rising order. */
  readonly #open = new Set<number>();
  readonly #waiting = new Set<(number: WriteNumber) => void>();
  #next = 1;

  /** The next number; undefined if too many writes wait, or if none is free within `waitMs`. */
  take(waitMs: number): Promise<WriteNumber | undefined> {
    if (this.#hasRoom) return Promise.resolve(this.#issue());
    if (this.#waiting.size >= WAITING_MAX) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const give = (number?: WriteNumber): void => {
        clearTimeout(timer);
        this.#waiting.delete(give);
        resolve(number);
      };
      const timer = setTimeout(give, Math.max(1, waitMs));
      this.#waiting.add(give);
    });
  }

  /** The write with this number will not be sent again. */
  settle(sequence: number): void {
    this.#open.delete(sequence);
    for (const give of this.#waiting) {
      if (!this.#hasRoom) return;
      give(this.#issue());
    }
  }

  get #settledBelow(): number {
    return this.#open.values().next().value ?? this.#next;
  }

  get #hasRoom(): boolean {
    return this.#next - this.#settledBelow < WINDOW;
  }

  #issue(): WriteNumber {
    const number = { sequence: this.#next, settledBelow: this.#settledBelow };
    this.#open.add(this.#next);
    this.#next += 1;
    return number;
  }
}
