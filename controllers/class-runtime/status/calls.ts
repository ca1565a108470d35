// The faults of the current code, for the condition CallsFailing. Callers report every version
// that they have called lately, and only the ClassRuntime knows which of them has been replaced.
import { conditions, LABELS, type ConditionDraft } from "#api/meta/index.ts";
import { failingCallsOf, mirrorFailingCalls } from "#controllers/objects/index.ts";

import type { ObservedRuntime } from "../plan/observed.ts";
import { byRevision, HASH_LABEL } from "../plan/replica-sets.ts";

/** The condition and its Event. A new leader keeps a stored one until it has asked the gateways. */
export function callsStatus(observed: ObservedRuntime): ReturnType<typeof mirrorFailingCalls> {
  const { runtime, collection, gatewayFaults } = observed;
  if (gatewayFaults === "unknown" && failingCallsOf(runtime) !== undefined)
    return mirrorFailingCalls(runtime, [runtime]);
  return mirrorFailingCalls(runtime, [collection], currentCallFaults(observed));
}

/** One draft for each fault of a function's newest version, or of an unknown version. */
export function currentCallFaults({
  collection,
  replicaSets = [],
  gatewayFaults = [],
}: Pick<
  ObservedRuntime,
  "collection" | "replicaSets" | "gatewayFaults"
>): readonly ConditionDraft[] {
  const oldestFirst = byRevision(replicaSets)
    .toReversed()
    .map(({ metadata }) => metadata?.labels ?? {});
  const newest = new Map(oldestFirst.map((one) => [one[LABELS.function], one[HASH_LABEL]]));
  const current = new Set(newest.values());
  const type = conditions.CALLS_FAILING;
  const ofGateways = gatewayFaults === "unknown" ? [] : gatewayFaults;
  return [...(collection?.status?.failingFunctions ?? []), ...ofGateways]
    .filter(({ revision }) => revision === undefined || current.has(revision))
    .map(({ reason, message }) => ({ type, status: "True", reason, message }));
}
