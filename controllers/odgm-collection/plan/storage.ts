// Plans the size of the members' claims. The claim template of a StatefulSet is immutable, so it
// keeps its first size, and each claim is expanded separately, including new ones
// (`docs/design/collections.md`).
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { REASONS } from "#api/meta/index.ts";
import { canonicalQuantity, parseQuantity, sumQuantities } from "#controllers/objects/index.ts";

import type { CollectionCall } from "./calls.ts";
import { isEvacuated } from "./nodes.ts";
import type { IdentityRecord, Observed, ObservedClaim } from "./observed.ts";

/** Kubernetes lowers a request only to a size above the volume's, so it is lowered to this more. */
const LEAST_GROWTH = "1Mi";

/** Refuses a `spec.storage.size` that would grow a claim that cannot be expanded. */
export function sizeRefusal(
  observed: Observed,
): { readonly reason: string; readonly path: string; readonly message: string } | undefined {
  const wanted = wantedSize(observed);
  const claim = observed.claims.find(
    (one) => !one.deleting && one.expandable !== true && mustGrow(one, wanted),
  );
  if (claim === undefined) return undefined;
  const { name, size, storageClass = "" } = claim;
  const why =
    storageClass === ""
      ? `it has no StorageClass; set ${size}`
      : `StorageClass ${storageClass} does not set allowVolumeExpansion: true; set it there, ` +
        `or ${size} here`;
  const message = `claim ${name} has ${size} and cannot grow: ${why}`;
  return { reason: REASONS.Unsupported, path: "spec.storage.size", message };
}

/**
 * Expands each bound claim that is smaller than the wanted size, and lowers a larger request that
 * the volume has not reached.
 */
export function planGrowth(
  observed: Observed,
  record: IdentityRecord | undefined,
): readonly CollectionCall[] {
  const wanted = wantedSize(observed);
  return staying(observed, record).flatMap((claim): CollectionCall[] => {
    const { name, uid, volume } = claim;
    const size = mustGrow(claim, wanted) ? wanted : loweredRequest(claim, wanted);
    if (volume === undefined || size === undefined) return [];
    return [{ kind: "grow-claim", name, uid, size }];
  });
}

function mustGrow({ size, capacity = size, unbound }: ObservedClaim, wanted: string): boolean {
  return unbound === undefined && [size, capacity].every((has) => compareSizes(wanted, has) > 0);
}

function loweredRequest(claim: ObservedClaim, wanted: string): string | undefined {
  const { size, capacity } = claim;
  if (capacity === undefined) return undefined;
  const least =
    compareSizes(wanted, capacity) > 0 ? wanted : sumQuantities([capacity, LEAST_GROWTH]);
  return compareSizes(least, size) < 0 ? least : undefined;
}

/** Names the bound claims that request more than the wanted size; undefined if none does. */
export function oversizeWarning(
  observed: Observed,
  record: IdentityRecord | undefined,
): string | undefined {
  const wanted = wantedSize(observed);
  const [first, ...others] = staying(observed, record).filter(
    ({ size, unbound }) => unbound === undefined && compareSizes(size, wanted) > 0,
  );
  if (first === undefined) return undefined;
  const { name, size, capacity = size } = first;
  const more = others.length === 0 ? "" : ` and ${others.length} more`;
  const has = compareSizes(capacity, size) < 0 ? `has ${capacity} and still requests` : "keeps";
  return `claim ${name}${more} ${has} ${size} instead of ${wanted}, because claims cannot shrink`;
}

/** Reports claims that have not reached the requested size; undefined if all have. */
export function growthProgress(
  observed: Observed,
  record: IdentityRecord | undefined,
): { readonly reason: string; readonly message: string } | undefined {
  const wanted = wantedSize(observed);
  const small = staying(observed, record).filter(
    ({ capacity }) => capacity !== undefined && compareSizes(wanted, capacity) > 0,
  );
  const [first] = small;
  if (first === undefined) return undefined;
  const others = small.length === 1 ? "" : ` and ${small.length - 1} more`;
  const why = first.resizing === undefined ? "" : `: ${first.resizing}`;
  const message = `claim ${first.name}${others} has ${first.capacity ?? ""} of ${wanted}${why}`;
  return { reason: REASONS.Progressing, message };
}

/** Returns the claims that are neither being deleted nor evacuated. */
function staying(observed: Observed, record: IdentityRecord | undefined): readonly ObservedClaim[] {
  return observed.claims.filter(
    (claim) => !claim.deleting && !(record !== undefined && isEvacuated(observed, record, claim)),
  );
}

/** The least size of each claim. */
export function wantedSize({ collection }: Observed): string {
  return canonicalQuantity(effectiveOdgmCollection(collection.spec).storage.size);
}

/** Compares two quantities like a sort function. Returns 0 if either is not a valid quantity. */
export function compareSizes(a: string, b: string): number {
  const [left, right] = [parseQuantity(a)?.nano, parseQuantity(b)?.nano];
  if (left === undefined || right === undefined || left === right) return 0;
  return left < right ? -1 : 1;
}
