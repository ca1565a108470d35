// Keeps the event loop awake for a moment after an answer: a loop that polls finds the next request
// of a client at depth 1 in 26 us, one that sleeps in 80 us (measured). Polling that finds nothing
// is only wasted, so it is given up for a while when the next request keeps coming later.

/** Answers in vain before polling is given up. */
const VAIN_MAX = 16;
/** Answers after which it is tried again. */
const REST = 256;

/**
 * Whether an answer is worth staying awake for, from how that went so far. Pure but for its state.
 */
export class Wakefulness {
  #vain = 0;
  #rest = 0;

  /** At an answer: whether to poll now. */
  isWorthIt(): boolean {
    if (this.#rest === 0) return true;
    this.#rest -= 1;
    return false;
  }

  /** A poll ended: `found` if a request came meanwhile. */
  ended(found: boolean): void {
    this.#vain = found ? 0 : this.#vain + 1;
    if (this.#vain < VAIN_MAX) return;
    this.#vain = VAIN_MAX - 1;
    this.#rest = REST;
  }
}
