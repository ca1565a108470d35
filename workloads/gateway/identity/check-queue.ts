// Limits the signature checks that run at once. They run on libuv's four threads, which DNS lookups
// and file reads need as well.

/** The maximum number of checks that run concurrently. */
export const RUNNING_MAX = 2;
/**
 * The maximum number of waiting checks of unknown tokens. At 0.3 ms each, the last one waits about
 * 0.3 s.
 */
export const WAITING_MAX = 2048;

/** A first-in, first-out queue with a second, preferred lane. */
export class CheckQueue {
  readonly #preferred: (() => void)[] = [];
  readonly #ordinary: (() => void)[] = [];
  /** Checks that hold a slot. A check that ends hands its slot to the next waiting one. */
  #running = 0;

  /**
   * Runs `check` in its turn, or returns undefined if too many wait. Preferred checks go first and
   * are never refused: the caller bounds their number.
   */
  run<T>(check: () => Promise<T>, isPreferred: boolean): Promise<T> | undefined {
    if (this.#running < RUNNING_MAX) {
      this.#running += 1;
      return check().finally(() => this.#release());
    }
    if (!isPreferred && this.#ordinary.length >= WAITING_MAX) return undefined;
    const lane = isPreferred ? this.#preferred : this.#ordinary;
    return new Promise<void>((resolve) => lane.push(resolve))
      .then(check)
      .finally(() => this.#release());
  }

  #release(): void {
    const next = this.#preferred.shift() ?? this.#ordinary.shift();
    if (next === undefined) this.#running -= 1;
    else next();
  }
}
