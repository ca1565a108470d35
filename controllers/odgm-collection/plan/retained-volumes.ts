// Handles the retained volumes of an earlier collection of the same name. They are always reported.
// With the operator's flag --protect-retained-data, no empty stores are created either, so that no
// second history of the objects begins before a user has decided.
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import type { Observed, RetainedVolume } from "./observed.ts";

/** Annotation with which a user goes on without the retained volumes. They are not deleted. */
export const IGNORE_RETAINED = "oaas.io/ignore-retained-volumes";

const RUNBOOK = "docs/runbooks/restore-after-namespace-deletion.md";
/** A message names at most this many volumes. */
const NAMED_MAX = 5;

/** The reason and message that name the unused volumes; undefined if there are none. */
export function retainedVolumesReport(
  observed: Observed,
): { readonly reason: string; readonly message: string } | undefined {
  const volumes = unusedVolumes(observed);
  if (volumes.length === 0) return undefined;
  const { namespace, name } = observed.collection.metadata;
  const named = volumes.slice(0, NAMED_MAX).map((one) => `${one.name} (claim ${one.claim})`);
  const more = volumes.length > NAMED_MAX ? ` and ${volumes.length - NAMED_MAX} more` : "";
  const state = isHeld(observed) ? "does not start without" : "does not use";
  const earlier = volumes.at(0)?.deployment;
  const remedy =
    earlier === undefined
      ? `follow ${RUNBOOK}`
      : `remove this deployment, and then add the class again as deployment ${earlier}`;
  const message =
    `OdgmCollection ${name} ${state} the retained data of an earlier deployment, which is on ` +
    `PersistentVolume ${named.join(", ")}${more}. To bring that data back, ${remedy}. ` +
    `To go on without it, run: kubectl annotate odgmcollection -n ${namespace} ${name} ` +
    `${IGNORE_RETAINED}=true`;
  return { reason: REASONS.RetainedData, message };
}

/** Refuses to create empty stores beside retained volumes, if the operator protects those. */
export function retainedVolumesRefusal(
  observed: Observed,
): ReturnType<typeof retainedVolumesReport> {
  return isHeld(observed) ? retainedVolumesReport(observed) : undefined;
}

/**
 * Whether the collection must wait because of retained volumes. One with a record or a claim has
 * already started, and is never stopped.
 */
function isHeld({ protectRetainedData, retained, claims }: Observed): boolean {
  const hasClaim = claims.some(({ deleting }) => !deleting);
  return protectRetainedData === true && retained?.hasRecord === false && !hasClaim;
}

function unusedVolumes({ collection, retained, claims }: Observed): readonly RetainedVolume[] {
  if (collection.metadata.annotations?.[IGNORE_RETAINED] === "true") return [];
  if (effectiveOdgmCollection(collection.spec).inMemory) return [];
  const used = new Set(claims.map(({ volume }) => volume?.name));
  return (retained?.volumes ?? []).filter(({ name }) => !used.has(name));
}
