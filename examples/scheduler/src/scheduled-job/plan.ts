// Decides which Jobs should exist at a given time.
import { Cron } from "croner";
import type { Job } from "kubernetes-types/batch/v1.js";
import type { Live } from "oaas-operator/runtime";

import type { ScheduledJob } from "./v1.ts";

/** A ScheduledJob and its Jobs, oldest first. */
export interface Observed {
  readonly parent: Live<ScheduledJob>;
  readonly jobs: readonly Live<Job>[];
}

/** The Jobs to keep, the name of one to start, and the time of the next run. */
export interface Plan {
  readonly keep: readonly Live<Job>[];
  readonly start?: string;
  readonly next: Date | null;
}

/** Returns the schedule, or the reason why it is invalid. */
export function parseSchedule(text: string): Cron | Error {
  try {
    return new Cron(text, { utcOffset: 0 });
  } catch (cause) {
    return new Error(`"${text}" is not a cron expression such as "0 3 * * *"`, { cause });
  }
}

/** The Jobs that are in this state. */
export function jobsIn({ jobs }: Observed, state: "Active" | "Complete" | "Failed"): Live<Job>[] {
  return jobs.filter((job) => {
    const end = job.status?.conditions?.find(
      ({ type, status }) => status === "True" && (type === "Complete" || type === "Failed"),
    );
    return (end?.type ?? "Active") === state;
  });
}

/** When the newest run was due, or 0. A Job's name ends with that time in seconds. */
export function lastRunMs({ parent, jobs }: Observed): number {
  const times = jobs.map(({ metadata }) => Number(metadata.name.split("-").at(-1)) * 1000);
  return Math.max(new Date(parent.status?.lastRun ?? 0).getTime(), ...times);
}

/** Of several missed runs, only the latest starts. */
export function plan(observed: Observed, now: Date): Plan | Error {
  const { metadata, spec } = observed.parent;
  const cron = parseSchedule(spec.schedule);
  if (cron instanceof Error) return cron;
  const active = jobsIn(observed, "Active");
  const history = [
    ...jobsIn(observed, "Complete").slice(-(spec.keepSucceeded ?? 3)),
    ...jobsIn(observed, "Failed").slice(-(spec.keepFailed ?? 1)),
  ];
  const next = cron.nextRun(now);
  const dueMs = cron.previousRuns(1, next ?? now)[0]?.getTime() ?? 0;
  const createdMs = new Date(metadata.creationTimestamp ?? now).getTime();
  const isDue = dueMs > Math.max(createdMs, lastRunMs(observed));
  const keep = [...history, ...active];
  if (!isDue || (spec.overlap === "Forbid" && active.length > 0)) return { keep, next };
  const start = `${metadata.name}-${dueMs / 1000}`;
  return { keep: spec.overlap === "Replace" ? history : keep, start, next };
}
