/** The maximum number of calls that wait for one function. Further calls are refused. */
export const LINE_MAX = 1_024;
/**
 * The fraction of its timeout for which a call may wait in the queue. The rest is left for the
 * answer or the refusal.
 */
export const WAITING_SHARE = 0.9;

interface Waiting {
  /** The maximum number of concurrent calls of the function, including this one. */
  readonly max: number;
  begin(): void;
}

/** A first-in, first-out queue of the calls of one function that may not run yet. */
export class Line {
  readonly #lengthMax: number;
  readonly #waiting: Waiting[] = [];
  #running = 0;

  constructor(lengthMax = LINE_MAX) {
    this.#lengthMax = lengthMax;
  }

  /**
   * Calls `begin` as soon as fewer than `max` calls run, and passes it an idempotent function that
   * ends the call. Returns a function that leaves the queue, which does nothing once the call has
   * begun; undefined if the queue is full.
   */
  take(max: number, begin: (end: () => void) => void): (() => void) | undefined {
    const waiting = { max, begin: () => begin(this.#place()) };
    const isFree = this.#waiting.length === 0 && this.#running < max;
    if (!isFree && this.#waiting.length >= this.#lengthMax) return undefined;
    this.#waiting.push(waiting);
    this.#next();
    return () => {
      const at = this.#waiting.indexOf(waiting);
      if (at < 0) return;
      this.#waiting.splice(at, 1);
      this.#next();
    };
  }

  #place(): () => void {
    this.#running += 1;
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#running -= 1;
      this.#next();
    };
  }

  #next(): void {
    for (let [first] = this.#waiting; first !== undefined; [first] = this.#waiting) {
      if (this.#running >= first.max) return;
      this.#waiting.shift();
      first.begin();
    }
  }
}
