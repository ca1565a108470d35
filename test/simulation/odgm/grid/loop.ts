import type { CancelTimer, Clock, Rng } from "#api/base/index.ts";
import type { Timers } from "#workloads/odgm/base/timers.ts";
import type { Timers as StoreTimers } from "#workloads/core/grid/store/index.ts";

import type { World } from "./world.ts";

/** The true wall-clock time at which a world begins. */
export const EPOCH_MS = 1_800_000_000_000;
/** The most by which a timer fires late. */
const TIMER_LATE_MS = 1.5;
/** The approximate time that passes between two readings of the clock. */
const LOOK_MS = 0.02;
/** The minimum duration of an event-loop turn. */
const TURN_MS = 0.01;

/** The clocks of a machine; they outlive its processes. */
export interface MachineClock {
  /** The clock's speed, in seconds of this machine per real second. */
  readonly rate: number;
  /** How far this machine's wall clock is ahead of the true time. */
  wallOffsetMs: number;
}

/**
 * The event loop of one simulated process: its clocks, which jump and drift, its timers, and pauses
 * in which it does nothing at all. A pause can come in the middle of a call: the rest of the call
 * then runs later, and everything that follows from it happens then.
 */
export class Loop implements Timers, Clock {
  /** Set when the process has ended. None of its callbacks runs afterwards. */
  isOver = false;
  private readonly world: World;
  private readonly clock: MachineClock;
  private readonly rng: Rng;
  private readonly originMs: number;
  private pausedUntilMs = 0;
  private pauseIn: { looks: number; readonly ms: number } | undefined;

  constructor(world: World, clock: MachineClock, rng: Rng) {
    this.world = world;
    this.clock = clock;
    this.rng = rng;
    this.originMs = Math.floor(rng.next() * 1e9);
  }

  /** The world's time, or the end of this process's pause if that is later. */
  get atMs(): number {
    return Math.max(this.world.nowMs, this.pausedUntilMs);
  }

  /** Pauses the event loop for `ms`. */
  pause(ms: number): void {
    this.pausedUntilMs = this.atMs + ms;
  }

  /** Pauses the event loop for `ms` after it has read its clock `looks` times. */
  pauseLater(looks: number, ms: number): void {
    this.pauseIn = { looks, ms };
  }

  readonly monotonicMs = (): number => {
    const { pauseIn } = this;
    // Each reading advances the clock, so that code which polls it sees time pass.
    this.pause(LOOK_MS);
    if (pauseIn !== undefined) {
      pauseIn.looks -= 1;
      if (pauseIn.looks < 0) {
        this.pauseIn = undefined;
        this.pause(pauseIn.ms);
      }
    }
    return this.originMs + this.atMs * this.clock.rate;
  };

  readonly nowMs = (): number =>
    Math.floor(EPOCH_MS + this.atMs * this.clock.rate + this.clock.wallOffsetMs);

  /** Queues an external event, which is handled when the loop runs. */
  arrive(run: () => void): void {
    if (this.isOver) return;
    if (this.world.nowMs < this.pausedUntilMs) {
      // After a long pause, queued events run in no particular order: timers may be first or last.
      const isLong = this.pausedUntilMs - this.world.nowMs > TIMER_LATE_MS;
      const atMs = this.pausedUntilMs + (isLong ? this.rng.next() * TIMER_LATE_MS : 0);
      this.world.at(atMs, () => this.arrive(run));
      return;
    }
    run();
  }

  every(ms: number, run: () => void): CancelTimer {
    let stop: CancelTimer = () => undefined;
    const again = (): void => {
      stop = this.schedule(ms, again);
      run();
    };
    stop = this.schedule(ms, again);
    return () => stop();
  }

  schedule(ms: number, run: () => void): CancelTimer {
    const waitMs = ms / this.clock.rate + this.rng.next() * TIMER_LATE_MS;
    return this.world.at(this.atMs + waitMs, () => this.arrive(run));
  }

  readonly endOfTurn = (run: () => void): void => {
    this.world.at(this.atMs + TURN_MS, () => this.arrive(run));
  };

  /** Resolves after `ms`, or never if the process ends first. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.world.at(this.atMs + ms, () =>
        this.arrive(() => {
          this.world.isStirred = true;
          resolve();
        }),
      );
    });
  }

  /** The same clock and timers for a store. */
  get forStore(): StoreTimers {
    return {
      nowMs: this.nowMs,
      monotonicMs: this.monotonicMs,
      cpuMs: () => 0,
      soon: (run) =>
        this.endOfTurn(() => {
          this.world.isStirred = true;
          run();
        }),
      schedule: (ms, run) =>
        this.schedule(ms, () => {
          this.world.isStirred = true;
          run();
        }),
    };
  }
}
