// A clock for tests that moves only when advanced. Timers run in order of their due time, and all
// pending promises settle between two timers.

import { VirtualClock, type Clock } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import type { CancelTimer, Timers, World } from "../base/timers.ts";

/** The number of event loop turns after which pending work counts as done. */
const SETTLE_TURNS = 20;

/** Clock and timers in one. Starts at 2030-01-01T00:00:00Z. */
export class FakeClock implements Clock, Timers {
  #nowMs = Date.UTC(2030, 0, 1);
  /** Its time is the monotonic one. */
  readonly #elapsed = new VirtualClock();
  readonly #settleTurns: number;

  /**
   * `settleTurns`: turns of the event loop after each timer. One drains every promise; more are
   * needed only by code under test that itself waits for turns of the event loop.
   */
  constructor(options: { readonly settleTurns?: number } = {}) {
    this.#settleTurns = options.settleTurns ?? SETTLE_TURNS;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  monotonicMs(): number {
    return this.#elapsed.nowMs;
  }

  schedule(delayMs: number, run: () => void): CancelTimer {
    return this.#elapsed.after(Math.max(0, delayMs), run);
  }

  /** The number of pending timers, for finding leaks. */
  get waiting(): number {
    return this.#elapsed.waiting;
  }

  /** Advances the time and runs the timers that become due. Promises settle before and after. */
  async advance(ms: number): Promise<void> {
    await settle(this.#settleTurns);
    const untilMs = this.#elapsed.nowMs + ms;
    for (let next = this.#elapsed.next(untilMs); next; next = this.#elapsed.next(untilMs)) {
      this.#move(next.atMs);
      this.#elapsed.fire(untilMs);
      await settle(this.#settleTurns);
    }
    this.#move(untilMs);
    await settle(this.#settleTurns);
  }

  /** Simulates a suspended process: advances the time without firing any timer. */
  freezeProcess(ms: number): void {
    this.#move(this.#elapsed.nowMs + ms);
  }

  #move(toMs: number): void {
    if (toMs <= this.#elapsed.nowMs) return;
    this.#nowMs += toMs - this.#elapsed.nowMs;
    this.#elapsed.nowMs = toMs;
  }
}

/** Lets all promises and immediates run that can run without a timer or a socket. */
export async function settle(turns = SETTLE_TURNS): Promise<void> {
  for (let turn = 0; turn < turns; turn++) {
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
}

/** A world with a fake clock and seeded randomness. */
export function fakeWorld(seed = 1): World & { readonly clock: FakeClock } {
  const clock = new FakeClock();
  return { clock, timers: clock, rng: seededRng(seed) };
}
