// The time of this process, for devices outside simulations.
import type { VolumeTime } from "./volume/ports.ts";

/** Monotonic milliseconds, and timers. */
export const systemTime: VolumeTime = {
  nowMs: () => performance.now(),
  dateMs: () => Date.now(),
  schedule: (delayMs, run) => {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};
