// Which collections without rules are served under `--require-collection-rules`. An Environment
// checks only packages and ClassRuntimes for rules, so an open collection needs a ClassRuntime of
// its class that has passed that check. Owner references prove nothing: an editor can write them.
import { conditions, REASONS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { ADD_RULES } from "#controllers/objects/index.ts";

import type { Observed } from "./observed.ts";

/**
 * Whether gateways may serve a collection. It is `allowed` if it has rules, has no route, or its
 * class was accepted without rules. It is `refused` if it is open and hand-written. It is
 * `undecided` if its class has rules or an unaccepted edit; the route then stays unchanged.
 */
export type OpenAccess = "allowed" | "undecided" | "refused";

/** Classifies a collection. `runtimes` are the ClassRuntimes of its namespace and class. */
export function openAccessOf(
  { spec }: OdgmCollection,
  runtimes: readonly ClassRuntime[],
): OpenAccess {
  const hasRoute = spec.gridOf === undefined && spec.private !== true;
  if (!hasRoute || spec.resolvedClass?.allow !== undefined) return "allowed";
  if (runtimes.some(isAcceptedAsOpen)) return "allowed";
  return runtimes.every(wasNeverAccepted) ? "refused" : "undecided";
}

/** Whether the first spec of the runtime was refused, and none has been accepted since. */
export function wasNeverAccepted({ status }: Pick<ClassRuntime, "status">): boolean {
  const isStalled = status?.conditions?.some(({ type }) => type === conditions.STALLED) ?? false;
  // A pass that throws after an edit removes Stalled. Only then does it replace an earlier Ready.
  const ready = status?.conditions?.find(({ type }) => type === conditions.READY);
  const hadStatus = (status?.observedGeneration ?? 0) > 0;
  const wasStalled = hadStatus && ready?.reason === REASONS.ReconcileFailed;
  return (isStalled || wasStalled) && status?.acceptedGeneration === undefined;
}

/** Refuses an open collection that was written by hand. Stopping its pods is always possible. */
export function openRefusal({
  collection,
  needsRules,
}: Observed):
  | { readonly reason: string; readonly path: string; readonly message: string }
  | undefined {
  if (needsRules !== true || effectiveOdgmCollection(collection.spec).nodes === 0) return undefined;
  return {
    reason: REASONS.Invalid,
    path: "spec.resolvedClass.allow",
    message: `gateways do not serve collections without rules: ${ADD_RULES}`,
  };
}

function isAcceptedAsOpen({ metadata, spec, status }: ClassRuntime): boolean {
  const accepted = status?.acceptedGeneration;
  const isAccepted = accepted !== undefined && accepted === metadata.generation;
  return isAccepted && spec.resolvedClass?.allow === undefined;
}
