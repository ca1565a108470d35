// Finds out why the pods of a StatefulSet or Job are not created. Only its Events report that.
import type { Event } from "kubernetes-types/events/v1.js";

/** Why a workload has fewer pods than it wants. */
export interface PodRefusal {
  /** The message of the API server. */
  readonly message: string;
  /** The time since which the pods have been refused. */
  readonly sinceMs: number;
}

/** The prefix that the controller puts before the API server's message in an Event. */
const HEAD =
  /^(create (Pod|Claim) \S+ (for Pod \S+ )?in StatefulSet \S+ failed error|Error creating): /;

/** The last refusal in a workload's Events, unless a pod was created after it. */
export function lastRefusal(events: readonly Event[]): PodRefusal | undefined {
  const refused = events.filter(({ reason }) => reason === "FailedCreate");
  const made = events.filter(({ reason }) => reason === "SuccessfulCreate").map(lastMs);
  const madeMs = Math.max(0, ...made);
  const [newest] = refused.toSorted((a, b) => lastMs(b) - lastMs(a));
  if (newest === undefined || lastMs(newest) < madeMs) return undefined;
  const message = (newest.note ?? "").replace(HEAD, "");
  return { message, sinceMs: Math.max(madeMs, firstMs(newest)) };
}

function lastMs(event: Event): number {
  const { series, deprecatedLastTimestamp } = event;
  return timeOf(series?.lastObservedTime ?? deprecatedLastTimestamp) ?? firstMs(event);
}

function firstMs({ eventTime, deprecatedFirstTimestamp, metadata }: Event): number {
  return timeOf(deprecatedFirstTimestamp ?? eventTime ?? metadata?.creationTimestamp) ?? 0;
}

function timeOf(text: string | undefined): number | undefined {
  const ms = Date.parse(text ?? "");
  return Number.isNaN(ms) ? undefined : ms;
}
