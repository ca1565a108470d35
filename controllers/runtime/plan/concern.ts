// Selects the part of a plan that concerns the objects that the user gave: those objects, their
// descendants, and the changes that they cause. The rest of the cluster was only read.

import type { PlannedChange, PlannedObject, PlanResult } from "./types.ts";

/** Splits a plan into the part that concerns the given objects and the remaining changes. */
export function concernOf(plan: PlanResult): {
  readonly plan: PlanResult;
  readonly rest: readonly PlannedChange[];
} {
  const byName = new Map(plan.changes.map((one) => [idOf(one), one]));
  const ours = new Set<string>();
  for (const change of plan.changes) {
    const line = [...ancestry(change, byName)];
    const isCaused = change.action !== "Unchanged" && change.due !== true;
    if (isCaused) for (const one of line) ours.add(idOf(one));
    else if (line.some((one) => one.by === "")) ours.add(idOf(change));
  }
  const concerns = (one: PlannedObject & { readonly due?: true }): boolean =>
    one.due !== true || ours.has(idOf(one));
  return {
    plan: {
      changes: plan.changes.filter((one) => ours.has(idOf(one))),
      refusals: plan.refusals.filter(concerns),
      waits: plan.waits.filter(concerns),
      calls: plan.calls.filter(concerns),
      notes: plan.notes,
    },
    rest: plan.changes.filter((one) => !ours.has(idOf(one))),
  };
}

/** Yields the change and its ancestors, up to the root. */
function* ancestry(
  change: PlannedChange,
  byName: ReadonlyMap<string, PlannedChange>,
): Generator<PlannedChange> {
  const seen = new Set<PlannedChange>();
  let at: PlannedChange | undefined = change;
  while (at !== undefined && !seen.has(at)) {
    seen.add(at);
    yield at;
    at = at.parent === undefined ? undefined : byName.get(idOf(at.parent));
  }
}

function idOf({ apiVersion, kind, namespace, name, cluster }: PlannedObject): string {
  return [apiVersion, kind, namespace, name, cluster ?? ""].join(" ");
}
