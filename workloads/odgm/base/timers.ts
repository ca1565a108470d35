// The clock and timer interfaces of odgm, which a simulation can replace, and their implementation
// on real time, whose timers do not keep the process alive.
import type { CancelTimer, Clock, Scheduler } from "#api/base/index.ts";
import type { Now } from "#workloads/core/grid/mst/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";

import { memberClock } from "./member-clock.ts";

/** The source of timers. A callback never runs inside the call that scheduled it. */
export interface Timers extends Scheduler {
  /** Calls `run` about every `ms` milliseconds. */
  every(ms: number, run: () => void): CancelTimer;
  /** Calls `run` once, after the current turn has processed all input that had arrived. */
  endOfTurn(run: () => void): void;
}

/** The clock and timers of a background task. */
export interface Time {
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Real timers. The end of a turn comes after all input that has arrived was read. */
export const nodeTimers: Timers = {
  every: (ms, run) => {
    const timer = setInterval(run, ms).unref();
    return () => clearInterval(timer);
  },
  schedule: (ms, run) => {
    const timer = setTimeout(run, ms).unref();
    return () => clearTimeout(timer);
  },
  endOfTurn: (run) => void setImmediate(run),
};

/** The clock and timers of this member. */
export const nodeTime: Time = { clock: memberClock, timers: nodeTimers };

/**
 * The machine's own time, for requests to a bucket, whose server compares it with its own clock.
 */
export const systemTime: Time = { clock: systemClock, timers: nodeTimers };

/** Reads the wall clock and the monotonic clock. */
export function nowOf({ clock }: Pick<Time, "clock">): Now {
  return { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
}
