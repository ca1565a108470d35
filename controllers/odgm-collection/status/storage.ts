// The conditions about claims whose size is not that of the spec. Owners repeat them.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Observed } from "../plan/observed.ts";
import type { CollectionPlan } from "../plan/plan.ts";
import { growthProgress, oversizeWarning } from "../plan/storage.ts";

/** StorageGrowing and StorageOversized, each only while it is true. */
export function storageConditions(
  observed: Observed,
  { identity, refusal }: CollectionPlan,
): readonly ConditionDraft[] {
  // A refused size was never requested.
  if (refusal?.path === "spec.storage.size") return [];
  const growth = growthProgress(observed, identity);
  const message = oversizeWarning(observed, identity);
  const status = "True" as const;
  return [
    ...(growth === undefined ? [] : [{ type: conditions.STORAGE_GROWING, status, ...growth }]),
    ...(message === undefined
      ? []
      : [{ type: conditions.STORAGE_OVERSIZED, status, reason: REASONS.NoEffect, message }]),
  ];
}
