// The faults of the current code, for the condition CallsFailing. Data pods report every version
// that they have called lately, and only the ClassRuntime knows which of them has been replaced.
import { conditions, LABELS, type ConditionDraft } from "#api/meta/index.ts";

import type { ObservedRuntime } from "../plan/observed.ts";
import { byRevision, HASH_LABEL } from "../plan/replica-sets.ts";

/** One draft for each fault of a function's newest version, or of an unknown version. */
export function currentCallFaults({
  collection,
  replicaSets = [],
}: Pick<ObservedRuntime, "collection" | "replicaSets">): readonly ConditionDraft[] {
  const oldestFirst = byRevision(replicaSets)
    .toReversed()
    .map(({ metadata }) => metadata?.labels ?? {});
  const newest = new Map(oldestFirst.map((one) => [one[LABELS.function], one[HASH_LABEL]]));
  const current = new Set(newest.values());
  const type = conditions.CALLS_FAILING;
  return (collection?.status?.failingFunctions ?? [])
    .filter(({ revision }) => revision === undefined || current.has(revision))
    .map(({ reason, message }) => ({ type, status: "True", reason, message }));
}
