// When a timer is due: five fields of cron, read in UTC. Lists, ranges, steps and English names; a
// day counts if it fits the day of the month or that of the week, where both are restricted.
import { AssertionError } from "../../base/index.ts";

import type { Timer } from "./class-spec.ts";

interface Field {
  readonly values: ReadonlySet<number>;
  /** It begins with `*`: as cron has it, such a field restricts nothing. */
  readonly isAny: boolean;
}

/** A schedule that was read. */
export interface Schedule {
  readonly minute: Field;
  readonly hour: Field;
  readonly day: Field;
  readonly month: Field;
  readonly weekday: Field;
}

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** From one 29 February to the next it may be eight years. */
const DAYS_MAX = 8 * 366;
const MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const WEEKDAYS = "sun mon tue wed thu fri sat".split(" ");

/** Reads five fields; undefined: they are no schedule, or one that is never due. */
export function parseSchedule(text: string): Schedule | undefined {
  const fields = text.toLowerCase().split(/\s+/);
  const [minute, hour, day, month, weekday] = [
    parseField(fields[0], 0, 59),
    parseField(fields[1], 0, 23),
    parseField(fields[2], 1, 31),
    parseField(fields[3], 1, 12, MONTHS),
    parseField(fields[4], 0, 7, WEEKDAYS),
  ];
  if (fields.length !== 5 || minute === undefined || hour === undefined) return undefined;
  if (day === undefined || month === undefined || weekday === undefined) return undefined;
  // Both 0 and 7 are Sunday.
  const weekdays = new Set([...weekday.values].map((value) => value % 7));
  const schedule = { minute, hour, day, month, weekday: { ...weekday, values: weekdays } };
  const isEver = latestDue(schedule, 0, DAYS_MAX * DAY_MS) !== undefined;
  return isEver ? schedule : undefined;
}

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

/** The last minute of the schedule in (`afterMs`, `nowMs`]; undefined: none. */
export function latestDue(schedule: Schedule, afterMs: number, nowMs: number): number | undefined {
  const today = Math.floor(nowMs / DAY_MS) * DAY_MS;
  for (let back = 0; back <= DAYS_MAX; back += 1) {
    const dayMs = today - back * DAY_MS;
    if (dayMs + DAY_MS <= afterMs) return undefined;
    if (!isDay(schedule, dayMs)) continue;
    for (const minute of minutesBack(schedule)) {
      const dueMs = dayMs + minute * MINUTE_MS;
      if (dueMs > nowMs) continue;
      return dueMs > afterMs ? dueMs : undefined;
    }
  }
  return undefined;
}

/** The first minute of the schedule after this time. */
export function nextDue(schedule: Schedule, afterMs: number): number {
  const today = Math.floor(afterMs / DAY_MS) * DAY_MS;
  for (let ahead = 0; ahead <= DAYS_MAX; ahead += 1) {
    const dayMs = today + ahead * DAY_MS;
    if (!isDay(schedule, dayMs)) continue;
    for (const minute of [...minutesBack(schedule)].toReversed()) {
      const dueMs = dayMs + minute * MINUTE_MS;
      if (dueMs > afterMs) return dueMs;
    }
  }
  throw new AssertionError("a schedule that was read is due at some time");
}

function isDay({ day, month, weekday }: Schedule, dayMs: number): boolean {
  const date = new Date(dayMs);
  if (!month.values.has(date.getUTCMonth() + 1)) return false;
  const isDayOfMonth = day.values.has(date.getUTCDate());
  const isWeekday = weekday.values.has(date.getUTCDay());
  if (day.isAny || weekday.isAny) return isDayOfMonth && isWeekday;
  return isDayOfMonth || isWeekday;
}

/** Minutes of a day, the last one first. */
function* minutesBack({ minute, hour }: Schedule): Iterable<number> {
  for (let at = 23; at >= 0; at -= 1) {
    if (!hour.values.has(at)) continue;
    for (let past = 59; past >= 0; past -= 1) if (minute.values.has(past)) yield at * 60 + past;
  }
}

function parseField(
  text: string | undefined,
  min: number,
  max: number,
  names: readonly string[] = [],
): Field | undefined {
  if (text === undefined || text === "") return undefined;
  const values = new Set<number>();
  for (const part of text.split(",")) {
    const match = /^(?:(\*)|([a-z0-9]+)(?:-([a-z0-9]+))?)(?:\/(\d+))?$/.exec(part);
    if (match === null) return undefined;
    const [, any, first, last, step] = match;
    const number = (name: string): number =>
      names.includes(name) ? names.indexOf(name) + min : /^\d+$/.test(name) ? Number(name) : NaN;
    const from = any === undefined ? number(first ?? "") : min;
    // With a step, a single number is where it begins.
    const otherwise = any === undefined && step === undefined ? from : max;
    const to = last === undefined ? otherwise : number(last);
    const by = step === undefined ? 1 : Number(step);
    if (!(from >= min && to <= max && from <= to && by >= 1)) return undefined;
    for (let value = from; value <= to; value += by) values.add(value);
  }
  return { values, isAny: text.startsWith("*") };
}
