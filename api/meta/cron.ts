// Schedules of cron. croner does the calendar and the time zones. The fields are expanded here and
// given to it as plain lists, because its grammar differs from the one that stored schedules were
// accepted by (`5/20`, `*/90`, and a `*/2` day beside a weekday).
import { Cron } from "croner";

import { assert } from "../base/index.ts";

/** A parsed cron schedule. */
export interface Schedule {
  /** The first due time after this one, both in milliseconds since the epoch. */
  readonly next: (afterMs: number) => number | undefined;
}

interface Field {
  readonly values: ReadonlySet<number>;
  /**
   * True if the field begins with `*` or `?`. A day must then match both day fields; otherwise one
   * is enough.
   */
  readonly isAny: boolean;
}

const SECOND_MS = 1_000;
const MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const WEEKDAYS = "sun mon tue wed thu fri sat".split(" ");
const MONTH_DAYS = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
/** The schedule abbreviations that a Kubernetes CronJob accepts. */
const MACROS: ReadonlyMap<string, string> = new Map([
  ["@yearly", "0 0 1 1 *"],
  ["@annually", "0 0 1 1 *"],
  ["@monthly", "0 0 1 * *"],
  ["@weekly", "0 0 * * 0"],
  ["@daily", "0 0 * * *"],
  ["@midnight", "0 0 * * *"],
  ["@hourly", "0 * * * *"],
]);

/**
 * Reads five fields or a macro such as `@daily`; undefined if the text is neither or is never due.
 * `timeZone` has passed {@link isTimeZone}; the default is UTC.
 */
export function parseSchedule(text: string, timeZone?: string): Schedule | undefined {
  const fields = (MACROS.get(text) ?? text).toLowerCase().split(/\s+/);
  const [minute, hour, day, month, weekday] = [
    parseField(fields[0], 0, 59),
    parseField(fields[1], 0, 23),
    parseField(fields[2], 1, 31),
    parseField(fields[3], 1, 12, MONTHS),
    parseField(fields[4], 0, 7, WEEKDAYS),
  ];
  if (fields.length !== 5 || minute === undefined || hour === undefined) return undefined;
  if (day === undefined || month === undefined || weekday === undefined) return undefined;
  const domAndDow = day.isAny || weekday.isAny;
  const longest = Math.max(...[...month.values].map((one) => MONTH_DAYS[one - 1] ?? 0));
  if (domAndDow && Math.min(...day.values) > longest) return undefined;
  const lists = [minute, hour, day, month, weekday].map(({ values }) => [...values].join());
  const zone = timeZone === undefined ? { utcOffset: 0 } : { timezone: timeZone };
  const cron = new Cron(lists.join(" "), { ...zone, domAndDow });
  return { next: (afterMs) => cron.nextRun(new Date(afterMs))?.getTime() };
}

/** Whether the name is one of the IANA time zone database. */
export function isTimeZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat("en", { timeZone: name });
    return true;
  } catch (cause: unknown) {
    if (cause instanceof RangeError) return false;
    throw cause;
  }
}

/** The last minute of the schedule in (`afterMs`, `nowMs`]; undefined: none. */
export function latestDue(schedule: Schedule, afterMs: number, nowMs: number): number | undefined {
  let latest = nextDue(schedule, afterMs);
  if (latest > nowMs) return undefined;
  // Bisection, since very many runs may have been missed. None is due in (`endMs`, `nowMs`].
  for (let endMs = nowMs; endMs - latest >= SECOND_MS;) {
    const middleMs = Math.floor((latest + endMs) / 2);
    const next = nextDue(schedule, middleMs);
    if (next > middleMs && next <= endMs) latest = next;
    else endMs = middleMs;
  }
  return latest;
}

/** The first minute of the schedule after this time. */
export function nextDue(schedule: Schedule, afterMs: number): number {
  const next = schedule.next(afterMs);
  assert(next !== undefined, "a schedule that was read is due at some time");
  return next;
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
    const match = /^(?:([*?])|([a-z0-9]+)(?:-([a-z0-9]+))?)(?:\/(\d+))?$/.exec(part);
    if (match === null) return undefined;
    const [, any, first, last, step] = match;
    const number = (name: string): number =>
      names.includes(name) ? names.indexOf(name) + min : /^\d+$/.test(name) ? Number(name) : NaN;
    const from = any === undefined ? number(first ?? "") : min;
    // With a step, a single number is the start of a range that runs to the maximum.
    const otherwise = any === undefined && step === undefined ? from : max;
    const to = last === undefined ? otherwise : number(last);
    const by = step === undefined ? 1 : Number(step);
    if (!(from >= min && to <= max && from <= to && by >= 1)) return undefined;
    for (let value = from; value <= to; value += by) values.add(value);
  }
  return { values, isAny: /^[*?]/.test(text) };
}
