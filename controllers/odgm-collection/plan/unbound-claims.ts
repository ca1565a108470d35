// Corrects the StorageClass and the size of claims that have no volume yet. Kubernetes allows no
// edit of such a claim or of a StatefulSet's claim template, so both are replaced: first the
// StatefulSet, and then the claims that its predecessor left behind. A claim that names a volume
// or a source of data, or whose member has a recorded store, is never deleted here.
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import type { CollectionCall } from "./calls.ts";
import type { Observed, ObservedClaim, ObservedSet } from "./observed.ts";
import type { Refusal } from "./refusal.ts";
import { restart } from "./restart.ts";
import { storedRecord } from "./site/refusal.ts";
import { compareSizes, wantedSize } from "./storage.ts";

/** Refuses another `storage.class` once there may be data, unless the bound claims have it. */
export function storageClassRefusal(observed: Observed): Refusal | undefined {
  const set = setWithClaims(observed);
  const wanted = effectiveOdgmCollection(observed.collection.spec).storage.class;
  if (set === undefined || wanted === undefined || isBlank(observed)) return undefined;
  if (wanted === set.claimClass || wanted === set.asked?.storageClass) return undefined;
  const bound = observed.claims.filter(({ unbound }) => unbound === undefined);
  const other = bound.find(({ storageClass }) => storageClass !== wanted);
  if (other === undefined && bound.length > 0) return undefined;
  const had = other?.storageClass ?? set.claimClass ?? "";
  const where = had === "" ? "volumes without this StorageClass" : `volumes of StorageClass ${had}`;
  const message =
    `the data is on ${where}, and cannot move to ${wanted}: undo this change. To move the data, ` +
    "back it up and restore it under another name";
  return { reason: REASONS.Unsupported, path: "spec.storage.class", message };
}

/** Deletes a StatefulSet whose claims differ from the spec, or else the claims that it left. */
export function planUnboundClaims(observed: Observed): readonly CollectionCall[] {
  const set = setWithClaims(observed);
  // The annotations of the StatefulSet are the only record of a move.
  if (set?.uid === undefined || set.move !== undefined) return [];
  const waiting = observed.claims.filter((claim) => isEmpty(observed, claim) && !claim.deleting);
  if (isOutdated(observed, set, waiting)) {
    const { namespace, name } = observed.collection.metadata;
    const { statefulSet } = collectionNames(namespace, name);
    return [{ kind: "delete-set", name: statefulSet, uid: set.uid, keepsPods: !isBlank(observed) }];
  }
  // Until its controller has seen the new StatefulSet, it could make a claim from the old template.
  if (set.updateRevision === undefined) return [];
  return waiting
    .filter((claim) => isLeftBehind(claim, set))
    .flatMap(({ name, uid, ordinal, unbound }): CollectionCall[] => [
      { kind: "delete-claim", name, uid, resourceVersion: unbound?.resourceVersion },
      // The StatefulSet's controller does not watch claims, but makes one for each new pod.
      ...observed.pods.filter((pod) => pod.ordinal === ordinal && !pod.deleting).map(restart),
    ]);
}

function setWithClaims({ set }: Observed): ObservedSet | undefined {
  return set?.claimSize === undefined || set.isPredecessors === true ? undefined : set;
}

/** True if no claim names a volume and no store is recorded. */
function isBlank(observed: Observed): boolean {
  const stores = storedRecord(observed)?.members.size ?? 0;
  return (
    stores === 0 &&
    observed.claims.every(({ unbound, hasSource }) => unbound !== undefined && hasSource !== true)
  );
}

function isEmpty(observed: Observed, { unbound, ordinal, hasSource }: ObservedClaim): boolean {
  if (hasSource === true) return false;
  return unbound !== undefined && storedRecord(observed)?.members.has(ordinal) === false;
}

/**
 * Beside stores, the template is replaced only for a claim that waits. A template that is too small
 * stays then, because its claims grow once they are bound.
 */
function isOutdated(
  observed: Observed,
  set: ObservedSet,
  waiting: readonly ObservedClaim[],
): boolean {
  const { size, storageClass } = set.asked ?? { size: set.claimSize, storageClass: set.claimClass };
  const named = effectiveOdgmCollection(observed.collection.spec).storage.class;
  const excess = compareSizes(size ?? "", wantedSize(observed));
  if (isBlank(observed)) return excess !== 0 || storageClass !== (named ?? observed.defaultClass);
  const isOther = (one: string | undefined): boolean => named !== undefined && one !== named;
  return waiting.some(
    (claim) => excess > 0 || (isOther(storageClass) && isOther(claim.storageClass)),
  );
}

/** Admission may change a new claim, so only those from before the StatefulSet are compared. */
function isLeftBehind(claim: ObservedClaim, set: ObservedSet): boolean {
  const { unbound, size, storageClass, hasDefaultClass } = claim;
  // A template without a class gives each claim the cluster's default.
  const isOtherClass =
    set.claimClass === undefined
      ? storageClass !== "" && hasDefaultClass !== true
      : storageClass !== set.claimClass;
  const differs = isOtherClass || compareSizes(size, set.claimSize ?? "") !== 0;
  return differs && unbound !== undefined && unbound.createdAt <= (set.createdAt ?? "");
}
