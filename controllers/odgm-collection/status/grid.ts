// The status of a grid and of its classes: that of an ordinary collection, without the parts that
// do not apply to shared pods.
import { conditions, type ConditionDraft } from "#api/meta/index.ts";
import type { GridClassSummary } from "#api/oaas/v1alpha1/index.ts";
import type { FieldRefusal } from "#controllers/objects/index.ts";
import { nonEmpty, present, retainedDataStatus } from "#controllers/objects/index.ts";

import type { ObservedShared } from "../plan/grid/observed.ts";
import type { SharedPlan } from "../plan/grid/choose-plan.ts";
import { retainedVolumesReport } from "../plan/retained-volumes.ts";
import { computeStatus, type CollectionFields } from "../status.ts";
import type { ConversionEvent } from "./conversion.ts";

interface Status {
  readonly fields: CollectionFields;
  readonly conditions: readonly ConditionDraft[];
  readonly events?: readonly ConversionEvent[];
}

/** Conditions about replicas, which each class reports for itself. */
const OF_CLASSES: readonly string[] = [
  conditions.FULLY_REPLICATED,
  conditions.REPLICAS_APART,
  conditions.REBALANCING,
];

interface Outcome {
  readonly kind: string;
  readonly refusal?: FieldRefusal;
}

/** Computes the status fields and conditions of any OdgmCollection. */
export function computeSharedStatus(
  observed: ObservedShared,
  plan: SharedPlan,
  outcome?: Outcome,
  now?: Date,
): Status {
  const status = statusByRole(observed, plan, outcome, now);
  // A class reports the volumes of its grid, and those of a time when it had pods of its own.
  const reports = [observed.inGrid?.grid, observed].flatMap(
    (one) => (one && retainedVolumesReport(one)) ?? [],
  );
  const retained = retainedDataStatus(observed.collection, reports);
  return {
    fields: status.fields,
    conditions: [...status.conditions, ...retained.conditions],
    events: [...(status.events ?? []), ...retained.events],
  };
}

function statusByRole(
  observed: ObservedShared,
  plan: SharedPlan,
  outcome: Outcome | undefined,
  now: Date | undefined,
): Status {
  const computed = computeStatus(plan.view, plan, outcome, now);
  const { metadata, spec, status } = observed.collection;
  if (observed.classes !== undefined) {
    const {
      copies: _copies,
      survives: _survives,
      shardType: _type,
      objectIds: _ids,
      troubledPartitions: _all,
      ...rest
    } = computed.fields;
    const known = plan.committed === undefined ? status?.classes : nonEmpty(classesOf(plan));
    const classes = known?.map((one): GridClassSummary => ({ ...one, deletionPolicy: "Retain" }));
    return {
      fields: present({ ...rest, classes }),
      conditions: computed.conditions.filter(({ type }) => !OF_CLASSES.includes(type)),
    };
  }
  // A grid follows only an accepted spec of its class, and a hub deletes a site's runtime only once
  // deletionPolicy Retain is accepted or already in effect.
  const acceptedGeneration =
    outcome?.kind === "applied" ? metadata.generation : status?.acceptedGeneration;
  if (observed.inGrid === undefined) {
    const isRetained = observed.keepsData === true && spec.deletionPolicy !== "Delete";
    const isPending = acceptedGeneration !== metadata.generation;
    const retainedGeneration = isRetained && isPending ? metadata.generation : undefined;
    const fields = present({ ...computed.fields, acceptedGeneration, retainedGeneration });
    return { ...computed, fields };
  }
  const fields = present({
    ...computed.fields,
    acceptedGeneration,
    // A class has no identity record, so only its generation shows the rule for ids.
    objectIds: plan.committed === undefined ? status?.objectIds : computed.fields.objectIds,
  });
  return { ...computed, fields };
}

function classesOf({ committed }: SharedPlan): readonly Omit<GridClassSummary, "deletionPolicy">[] {
  return (committed?.grid?.classes ?? []).map(({ position, spec }) => ({
    collection: spec?.collection ?? "",
    position,
    state: spec?.resting === true ? "Resting" : "Serving",
  }));
}
