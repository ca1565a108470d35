// Virtual time, which advances only when a test advances it.
import { VirtualClock } from "#api/base/index.ts";
import type { Timers } from "#workloads/core/grid/store/index.ts";

/** The turns of the event loop are real, but the test controls clocks and timers. */
export class VirtualTimers implements Timers {
  readonly #clock = new VirtualClock();

  constructor() {
    this.#clock.nowMs = 1_000_000;
  }

  readonly nowMs = (): number => this.#clock.nowMs;
  readonly monotonicMs = this.nowMs;
  readonly cpuMs = this.nowMs;
  readonly soon = (run: () => void): void => void setImmediate(run);
  readonly schedule = (ms: number, run: () => void): (() => void) => this.#clock.after(ms, run);

  /** Advances the time by `ms`, and runs the due timers in order. */
  async pass(ms: number): Promise<void> {
    const untilMs = this.#clock.nowMs + ms;
    do await this.settle();
    while (this.#clock.fire(untilMs) !== undefined);
    this.#clock.nowMs = untilMs;
    await this.settle();
  }

  /** Lets all work finish that does not wait for a timer. */
  async settle(): Promise<void> {
    for (let turn = 0; turn < 20; turn += 1) {
      await new Promise<void>((resolve) => {
        setImmediate(resolve);
      });
    }
  }
}
