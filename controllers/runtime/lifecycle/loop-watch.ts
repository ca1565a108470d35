// The liveness check of the event loop. One long pause, such as a large list or a suspended
// process, is tolerated. A loop that is late again and again cannot finish its work or renew its
// lease in time, so the process should be restarted.

import type { CancelTimer, World } from "../base/timers.ts";

const PERIOD_MS = 1_000;
/** The loop is unhealthy if it was at least this late in each of the last `PERIODS` periods. */
const LATE_MS = 2_000;
const PERIODS = 10;

/** Measures the event loop's lag, from the call of {@link start} on. */
export class LoopWatch {
  readonly #world: World;
  /** The delays with which the last periods ended, newest last. */
  readonly #late: number[] = [];
  #cancel: CancelTimer | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  /** Starts measuring. Returns a function that stops it. */
  start(): () => void {
    this.#wait();
    return () => this.#cancel?.();
  }

  /** Describes the lag if the loop is unhealthy; otherwise undefined. */
  get problem(): string | undefined {
    if (this.#late.length < PERIODS) return undefined;
    const leastMs = Math.min(...this.#late);
    if (leastMs < LATE_MS) return undefined;
    return `the event loop was at least ${Math.round(leastMs)} ms late ${PERIODS} times in a row`;
  }

  #wait(): void {
    const dueAtMs = this.#world.clock.monotonicMs() + PERIOD_MS;
    this.#cancel = this.#world.timers.schedule(PERIOD_MS, () => {
      this.#late.push(Math.max(0, this.#world.clock.monotonicMs() - dueAtMs));
      if (this.#late.length > PERIODS) this.#late.shift();
      this.#wait();
    });
  }
}
