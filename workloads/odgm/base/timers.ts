// Time as everything here sees it, so that a simulation can have its own; and the time of this
// process, whose timers do not keep it alive.
import type { CancelTimer, Clock, Scheduler } from "#api/base/index.ts";
import type { Now } from "#workloads/core/grid/mst/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";

import { memberClock } from "./member-clock.ts";

/** Time that passes. Callbacks never run inside the call that asked for them. */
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

/** Real time; the end of a turn is after everything that has arrived was read. */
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

/** The time of the machine, for requests to a bucket, which checks it against its own. */
export const systemTime: Time = { clock: systemClock, timers: nodeTimers };

/** Reads the wall clock and the monotonic clock. */
export function nowOf({ clock }: Pick<Time, "clock">): Now {
  return { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
}
