// When the timers of classes are due. Rawstor shares the schedules of cron.
import { latestDue, parseSchedule } from "../../meta/cron.ts";

import type { Timer } from "./class-spec.ts";

export { isTimeZone, latestDue, nextDue, parseSchedule, type Schedule } from "../../meta/cron.ts";

/** The last time in (`afterMs`, `nowMs`] at which a timer was due; undefined: none. */
export function timerDue(timer: Timer, afterMs: number, nowMs: number): number | undefined {
  const { schedule, intervalSeconds } = timer;
  if (intervalSeconds !== undefined) {
    const intervalMs = intervalSeconds * 1000;
    const count = Math.floor((nowMs - afterMs) / intervalMs);
    return count < 1 ? undefined : afterMs + count * intervalMs;
  }
  const parsed = schedule === undefined ? undefined : parseSchedule(schedule);
  return parsed === undefined ? undefined : latestDue(parsed, afterMs, nowMs);
}
