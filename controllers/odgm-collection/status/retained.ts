// Retained data may have more replicas than the spec that adopts it, for example because goals had
// raised them and their record is lost. The spec takes precedence, but the user is warned that
// replicas are removed.
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { Observed } from "../plan/observed.ts";
import type { CollectionPlan } from "../plan/plan.ts";
import type { ConversionEvent } from "./conversion.ts";

/** A warning for each pass that proposes a generation while retained data has further replicas. */
export function retainedEvents(
  { collection: { metadata, spec } }: Observed,
  { identity, committed, calls }: CollectionPlan,
): readonly ConversionEvent[] {
  const isAdopted = identity !== undefined && identity.identity !== metadata.uid;
  if (!isAdopted || !calls.some(({ kind }) => kind === "propose")) return [];
  const counts = committed?.partitions.map(({ members }) => members.length) ?? [];
  const had = counts.length === 0 ? 0 : Math.min(...counts);
  const { replicas } = effectiveOdgmCollection(spec);
  if (had <= replicas) return [];
  const message =
    `the retained data has ${had} replicas and the spec asks for ${replicas}, so the others ` +
    `are removed; set replicas to ${had} to have them again`;
  return [{ type: "Warning", reason: REASONS.ReplicasLowered, message }];
}
