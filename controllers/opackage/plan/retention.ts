// A ClassRuntime in another cluster is a root there, so its own policy decides when the hub deletes
// it. The hub therefore deletes it only once the site has confirmed the right policy. The operator
// of an older release must also have copied that policy to the collection and its volumes.

import { conditions } from "#api/meta/index.ts";
import type { ClassRuntime, DeletionPolicy, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNameOf } from "#api/oaas/v1alpha1/index.ts";

import { condemns, erasableOf } from "./erasure.ts";
import type { ObservedPackage } from "./observed.ts";

/** The policy under which the hub may delete this runtime. */
export function finalPolicyOf(observed: ObservedPackage, runtime: ClassRuntime): DeletionPolicy {
  return condemns(observed, erasableOf(runtime)) ? "Delete" : "Retain";
}

/** True if deleting this runtime now could erase data that must stay, or keep data that must go. */
export function awaitsPolicy(
  observed: ObservedPackage,
  environment: string,
  runtime: ClassRuntime,
): boolean {
  const { metadata, spec, status } = runtime;
  if (metadata.deletionTimestamp !== undefined) return false;
  const collection = collectionOf(observed, environment, runtime);
  const policy = finalPolicyOf(observed, runtime);
  if ((spec.deletionPolicy ?? "Retain") !== policy) return true;
  if (policy === "Delete") {
    // A site adds its finalizer before it reports the generation.
    if (status?.observedGeneration !== metadata.generation) return true;
    const isCopied = collection?.spec.deletionPolicy === "Delete";
    return isCopied && collection.status?.observedGeneration !== collection.metadata.generation;
  }
  if (collection === undefined) return false;
  if (collection.spec.deletionPolicy === "Delete") return true;
  return !hadOnePolicy(runtime, collection) && !hasAppliedPolicy(collection);
}

/** Why the site has not confirmed the policy, with the fix if its OdgmCollection names one. */
export function whyPolicyWaits(
  observed: ObservedPackage,
  environment: string,
  runtime: ClassRuntime,
): string {
  const policy = finalPolicyOf(observed, runtime);
  const text = `its operator has not confirmed deletionPolicy ${policy} yet`;
  const stalled = collectionOf(observed, environment, runtime)?.status?.conditions?.find(
    ({ type, status }) => type === conditions.STALLED && status === "True",
  );
  return stalled === undefined ? text : `${text}, as its OdgmCollection says: ${stalled.message}`;
}

function collectionOf(
  { remotes }: ObservedPackage,
  environment: string,
  { metadata }: ClassRuntime,
): OdgmCollection | undefined {
  const name = collectionNameOf(metadata.namespace ?? "", metadata.name ?? "");
  return remotes?.get(environment)?.collections?.find((one) => one.metadata.name === name);
}

/** True if the collection was never edited, or was created by a runtime that was never edited. */
function hadOnePolicy({ metadata: runtime }: ClassRuntime, { metadata }: OdgmCollection): boolean {
  if ((metadata.generation ?? 1) === 1) return true;
  const isYounger =
    Date.parse(metadata.creationTimestamp ?? "") >= Date.parse(runtime.creationTimestamp ?? "");
  return runtime.generation === 1 && isYounger;
}

/** `observedGeneration` alone is no proof: a refused, suspended or failed pass raises it too. */
function hasAppliedPolicy({ metadata, spec, status }: OdgmCollection): boolean {
  if (status?.retainedGeneration === metadata.generation) return true;
  return status?.acceptedGeneration === metadata.generation && spec.suspend !== true;
}
