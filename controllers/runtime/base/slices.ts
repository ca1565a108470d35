import type { World } from "./timers.ts";

/** The length of a time slice: short compared with a request, long compared with a loop turn. */
const SLICE_MS = 5;

/**
 * Yields to the event loop between time slices of work. Passes that never wait would otherwise run
 * back to back, and ten thousand of them after a restart would delay user edits, probes and lease
 * renewals for seconds.
 *
 * One instance is shared by everything that runs in a process.
 */
export class Slices {
  readonly #world: Pick<World, "clock" | "timers">;
  #sinceMs = Number.NEGATIVE_INFINITY;
  #turn: Promise<void> | undefined;

  constructor(world: Pick<World, "clock" | "timers">) {
    this.#world = world;
  }

  /**
   * Returns a promise to await before the next piece of work, or undefined while the slice lasts.
   */
  pause(): Promise<void> | undefined {
    const { clock, timers } = this.#world;
    if (this.#turn !== undefined) return this.#turn;
    if (timers.turn === undefined || clock.monotonicMs() - this.#sinceMs < SLICE_MS) {
      return undefined;
    }
    this.#turn = timers.turn().then(() => {
      this.#turn = undefined;
      this.#sinceMs = clock.monotonicMs();
    });
    return this.#turn;
  }
}
