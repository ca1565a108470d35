// A site may have missed the change of deletionPolicy to Retain, and would delete its volumes with
// its ClassRuntime. The hub therefore deletes a runtime only once the site has applied Retain.

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNameOf } from "#api/oaas/v1alpha1/index.ts";

import type { ObservedPackage } from "./observed.ts";
import { lastPolicyOf } from "./remote-record.ts";

/** True if deleting this runtime of another cluster now could delete data that must stay. */
export function awaitsRetain(
  observed: ObservedPackage,
  environment: string,
  { metadata, spec }: ClassRuntime,
): boolean {
  const deployment = metadata.labels?.[LABELS.instance] ?? "";
  if (metadata.deletionTimestamp !== undefined) return false;
  if (lastPolicyOf(observed, { deployment, environment }) === "Delete") return false;
  if (spec.deletionPolicy === "Delete") return true;
  const name = collectionNameOf(metadata.namespace ?? "", metadata.name ?? "");
  const collections = observed.remotes?.get(environment)?.collections ?? [];
  const collection = collections.find((one) => one.metadata.name === name);
  if (collection === undefined) return false;
  return collection.spec.deletionPolicy === "Delete" || !hasAppliedPolicy(collection);
}

/** `observedGeneration` alone is no proof: a refused, suspended or failed pass raises it too. */
function hasAppliedPolicy({ metadata, spec, status }: OdgmCollection): boolean {
  const { generation = 1 } = metadata;
  // A collection that was never edited has had no other policy.
  if (generation === 1) return true;
  return status?.acceptedGeneration === generation && spec.suspend !== true;
}
