// What of a plan concerns the objects that the user has given: these, what is made of them, and
// what would be otherwise without them. The rest of a cluster was only looked at.

import type { PlannedChange, PlannedObject, PlanResult } from "./types.ts";

/** `plan` without the rest, and the changes of the rest. */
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

/** The change, its parent, and so on to the root. */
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
