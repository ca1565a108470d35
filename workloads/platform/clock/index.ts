// The system clock and system randomness, which implement the interfaces of api/base.
import { randomBytes } from "node:crypto";

import type { Clock, Rng, Scheduler } from "#api/base/index.ts";

export { Deadlines, systemDeadlines, Timed } from "./deadlines.ts";
export { afterRunningFor, Pulse } from "./pulse.ts";

/** Wall clock of the machine and its monotonic clock. */
export const systemClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
};

/** The timers of the event loop. */
export const systemScheduler: Scheduler = {
  schedule(delayMs, run) {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};

/** The randomness of the operating system, which is suitable for identifiers. */
export const systemRng: Rng = {
  next: () => randomBytes(6).readUIntBE(0, 6) / 2 ** 48,
  bytes: (count) => new Uint8Array(randomBytes(count)),
};
