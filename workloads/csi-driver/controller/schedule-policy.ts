// Parses the annotations that schedule the snapshots of a claim.
import { cutText } from "#api/base/index.ts";
import { isTimeZone, parseSchedule, type Schedule } from "#api/meta/cron.ts";
import { scheduleAnnotations as KEYS } from "#api/workload/rawstor/csi.ts";

const PREFIX = "rawstor.io/snapshot";
const KEEP_DEFAULT = 7;
/** A volume holds 64 snapshots. The rest is for the next one, for clones and for manual ones. */
const KEEP_MAX = 60;
const QUOTED_MAX = 128;

/** What the annotations of a claim ask for. The message names the annotation and the fix. */
export type SchedulePolicy =
  | { readonly kind: "valid"; readonly schedule: Schedule; readonly keep: number }
  | { readonly kind: "invalid"; readonly message: string };

/**
 * Returns undefined for a claim without such annotations. An unknown one is invalid, because the
 * default for a misspelled `keep` would delete snapshots.
 */
export function parseSchedulePolicy(
  annotations: Readonly<Record<string, string>>,
): SchedulePolicy | undefined {
  const keys = scheduleEntriesOf(annotations).map(([key]) => key);
  if (keys.length === 0) return undefined;
  const known: readonly string[] = Object.values(KEYS);
  const unknown = keys.find((key) => !known.includes(key));
  if (unknown !== undefined) return invalid(unknown, `is unknown; use ${known.join(", ")}`);
  const { [KEYS.schedule]: text, [KEYS.timeZone]: zone } = annotations;
  const keep = annotations[KEYS.keep] ?? String(KEEP_DEFAULT);
  if (text === undefined) {
    return invalid(KEYS.schedule, `is missing; add it, or remove ${keys.join(" and ")}`);
  }
  if (!/^[1-9]\d*$/.test(keep) || Number(keep) > KEEP_MAX) {
    return invalid(KEYS.keep, `is ${quoted(keep)}; use a whole number from 1 to ${KEEP_MAX}`);
  }
  if (zone !== undefined && !isTimeZone(zone)) {
    return invalid(KEYS.timeZone, `is ${quoted(zone)}; use a name such as Europe/Berlin`);
  }
  const schedule = parseSchedule(text.trim(), zone);
  if (schedule === undefined) {
    const fix = 'use five fields of cron that are due at some time, such as "0 3 * * *", or @daily';
    return invalid(KEYS.schedule, `is ${quoted(text)}; ${fix}`);
  }
  return { kind: "valid", schedule, keep: Number(keep) };
}

/** The annotations that concern the schedule, including misspelled ones. */
export function scheduleEntriesOf(
  annotations: Readonly<Record<string, string>>,
): readonly (readonly [string, string])[] {
  return Object.entries(annotations).filter(([key]) => key.startsWith(PREFIX));
}

function invalid(key: string, problem: string): SchedulePolicy {
  return { kind: "invalid", message: `annotation ${key} ${problem}` };
}

function quoted(text: string): string {
  return JSON.stringify(cutText(text, QUOTED_MAX));
}
