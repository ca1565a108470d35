// The condition RetainedData and its Event, on a collection and on the objects that own it.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import { warningsOf, type Warning } from "./warnings.ts";

/** A message describes at most this many collections. */
const NAMED_MAX = 3;

interface WithConditions {
  readonly status?: { readonly conditions?: readonly ConditionDraft[] };
}

/** The condition, and an Event if it is new. Both lists are empty if nothing is retained. */
export interface RetainedDataStatus {
  readonly conditions: readonly ConditionDraft[];
  readonly events: readonly Warning[];
}

/** The status of `object` for these reports. Classes of one grid report the same text. */
export function retainedDataStatus(
  object: WithConditions,
  reports: readonly { readonly message: string }[],
): RetainedDataStatus {
  const messages = [...new Set(reports.map(({ message }) => message))];
  if (messages.length === 0) return { conditions: [], events: [] };
  const others = messages.length - NAMED_MAX;
  const more = others > 0 ? [`"kubectl describe odgmcollections" shows ${others} more`] : [];
  const condition: ConditionDraft = {
    type: conditions.RETAINED_DATA,
    status: "True",
    reason: REASONS.RetainedData,
    message: [...messages.slice(0, NAMED_MAX), ...more].join(" ; "),
  };
  return { conditions: [condition], events: warningsOf([condition], object.status?.conditions) };
}

/** The status of an owner, from the stored conditions of its children. */
export function mirrorRetainedData(
  owner: WithConditions,
  children: readonly (WithConditions | undefined)[],
): RetainedDataStatus {
  const reports = children
    .flatMap((child) => child?.status?.conditions ?? [])
    .filter(({ type }) => type === conditions.RETAINED_DATA);
  return retainedDataStatus(owner, reports);
}
