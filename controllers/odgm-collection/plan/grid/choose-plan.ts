// Chooses the plan for a collection with pods of its own, a site, a grid, or a class of a grid.
import { REASONS } from "#api/meta/index.ts";
import { podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";
import { isCondemned } from "#controllers/objects/index.ts";

import { withMove } from "../move.ts";
import type { Observed } from "../observed.ts";
import { openRefusal } from "../open-collections.ts";
import { plan, type CollectionPlan } from "../plan.ts";
import { podEditRefusal, podSettingsRefusal } from "../pod-settings.ts";
import type { Refusal } from "../refusal.ts";
import { retainedVolumesRefusal } from "../retained-volumes.ts";
import { withOwnHistory } from "../site/history.ts";
import { SITE_STEPS } from "../site/steps.ts";
import { ownClaimsRefusal, planClass, planWithoutGrid } from "./class.ts";
import { planGrid } from "./grid.ts";
import type { ObservedShared } from "./observed.ts";
import { gridSeen } from "./view.ts";

/** A collection never adopts a marked record. It ends that erasure, and then starts empty. */
export const ERASING = {
  reason: REASONS.Deleting,
  message: "the data of an earlier collection of this name is being erased",
};

/** A plan, with the view of the observations from which its object and its status are rendered. */
export interface SharedPlan extends CollectionPlan {
  readonly view: Observed;
}

/**
 * Names the collection on which an annotation counts, because the message also appears on its
 * package. An accepted loss affects all classes of a grid, so it counts only on the grid.
 */
function naming<Told extends Refusal>(collection: string, told: Told): Told {
  if (told.needsAnnotation !== true) return told;
  return { ...told, message: `${told.message}; annotate OdgmCollection ${collection}` };
}

/** Plans the next steps for any kind of OdgmCollection. */
export function planShared(observed: ObservedShared, now: Date): SharedPlan {
  const planned = planByShape(observed, now);
  if (isCondemned(observed.stores?.record)) {
    const { refusal: _ofErasedData, ...rest } = planned;
    return { ...rest, calls: [], troubles: [], progress: ERASING };
  }
  const name = podOwnerName(observed.collection);
  const troubles = planned.troubles.map((trouble) => naming(name, trouble));
  const refusal =
    openRefusal(observed) ??
    podSettingsRefusal(observed) ??
    podEditRefusal(observed.inGrid?.grid ?? observed);
  if (refusal !== undefined) return { ...planned, troubles, refusal, calls: [] };
  if (planned.refusal === undefined) return { ...planned, troubles };
  return { ...planned, troubles, refusal: naming(name, planned.refusal) };
}

function planByShape(observed: ObservedShared, now: Date): SharedPlan {
  const { classes, inGrid } = observed;
  if (observed.collection.spec.group !== undefined) {
    const view = withMove(withOwnHistory(observed));
    return { ...plan(view, now, SITE_STEPS), view };
  }
  if (classes !== undefined) {
    const planned = planGrid(gridSeen(observed), classes, now);
    return { ...planned.plan, view: planned.view };
  }
  if (inGrid === undefined) {
    const view = withMove(observed);
    return { ...plan(view, now), view };
  }
  const { view, plan: planned } =
    inGrid.grid === undefined
      ? { view: observed, plan: planWithoutGrid(observed, now) }
      : planClass(gridSeen(inGrid.grid), inGrid.self, now);
  const refusal = ownClaimsRefusal(observed) ?? retainedVolumesRefusal(observed) ?? planned.refusal;
  return {
    ...planned,
    ...(refusal === undefined ? {} : { refusal }),
    // A resting class is one that was removed or disabled. Its replicas are ready, but answer no
    // calls.
    groups: planned.groups.map((group) =>
      planned.committed?.resting === true
        ? { ...group, serving: false, message: "the class is resting" }
        : group,
    ),
    // The pods keep running for the other classes.
    view: planned.nodes === 0 ? { ...view, pods: [] } : view,
  };
}
