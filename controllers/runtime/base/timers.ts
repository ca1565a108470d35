// Timers as a port, so that tests and the simulator control time. Every wait in the runtime goes
// through them.

import type { Clock, Rng, Scheduler } from "#api/base/index.ts";

export type { CancelTimer } from "#api/base/index.ts";

/** The timers of an operator. */
export interface Timers extends Scheduler {
  /**
   * Resolves once the event loop has handled pending I/O and timers. Absent under a simulated
   * clock, where work takes no time and delays nothing.
   */
  turn?(): Promise<void>;
}

/**
 * The real timers. They keep the process alive, which nothing else may do while the API server is
 * unreachable. Every part of the runtime cancels its timers when it stops.
 */
export const systemTimers: Timers = {
  schedule(delayMs, run) {
    // Caps the delay, because setTimeout fires at once beyond 2^31-1. No caller means to wait
    // longer.
    const timer = setTimeout(run, Math.min(Math.max(0, delayMs), 0x7fffffff));
    return () => clearTimeout(timer);
  },
  turn: () => new Promise((resolve) => setImmediate(resolve)),
};

/** Clocks of the process. */
export const systemClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
};

/** The process's random number generator. It is suitable for jitter, not for keys. */
export const systemRng: Rng = {
  next: () => Math.random(),
  bytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
};

/** The clock, timers and random source that the runtime passes to its components. */
export interface World {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
}

/** Resolves after `delayMs`, or at once when `signal` aborts; never rejects. */
export function sleep(timers: Timers, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) {
      resolve();
      return;
    }
    const done = (): void => {
      cancel();
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const cancel = timers.schedule(delayMs, done);
    signal?.addEventListener("abort", done, { once: true });
  });
}

/** Resolves when `signal` aborts, at once if it has. */
export function whenAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve(), { once: true });
  });
}
