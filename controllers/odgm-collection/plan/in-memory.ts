// Collections whose stores are in the memory of their pods (`storage.provider: Memory`). Such a
// store is lost with its pod, and the loss needs no confirmation; see docs/design/collections.md.
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import type { IdentityRecord, Observed, ObservedPod } from "./observed.ts";

/** Identifies a store by its member's ordinal and its incarnation. */
interface MemberStore {
  readonly ordinal: number;
  readonly incarnation: string;
}

/**
 * True if this store was in the memory of a pod that is gone. A pod that merely does not answer may
 * still have its store.
 */
export function wentWithItsPod(
  observed: Observed,
  record: IdentityRecord,
  { ordinal, incarnation }: MemberStore,
): boolean {
  if (!effectiveOdgmCollection(observed.collection.spec).inMemory) return false;
  const successor = record.members.get(ordinal);
  if (successor?.kind === "formatted" && successor.incarnation !== incarnation) return true;
  const seen = observed.members.get(ordinal);
  if (seen?.kind === "known") return seen.status.incarnation !== incarnation;
  const pod = observed.pods.find((one) => one.ordinal === ordinal);
  // A pod without an address has not started yet, or has terminated permanently.
  return pod === undefined || (!pod.deleting && !observed.targets.has(ordinal));
}

/** The pod of this member; undefined unless the collection is in memory. */
export function podInMemory(observed: Observed, ordinal: number): ObservedPod | undefined {
  if (!effectiveOdgmCollection(observed.collection.spec).inMemory) return undefined;
  return observed.pods.find((pod) => pod.ordinal === ordinal);
}

/**
 * Refuses an in-memory collection while claims of an earlier collection of the same name exist. The
 * in-memory stores would overwrite the identity record of that data.
 */
export function keptClaimsRefusal(
  observed: Observed,
): { readonly reason: string; readonly message: string; readonly path: string } | undefined {
  const { collection, claims } = observed;
  const first = claims.find(({ deleting }) => !deleting);
  if (first === undefined || !effectiveOdgmCollection(collection.spec).inMemory) return undefined;
  const { namespace, name } = collection.metadata;
  const { identity } = collectionNames(namespace, name);
  const message =
    `claim ${first.name} has data that was kept under this name: use another name, or erase ` +
    `that data: delete its claims and ConfigMap ${identity}. To use that data, delete the ` +
    "object that you applied, and apply it again with storage.provider Volume";
  return { reason: REASONS.NameConflict, path: "spec.storage.provider", message };
}
