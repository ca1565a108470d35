// Plans the size of the members' claims. The claim template of a StatefulSet is immutable, so it
// keeps its first size, and each claim is expanded separately, including new ones
// (`docs/design/collections.md`).
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { REASONS } from "#api/meta/index.ts";
import { canonicalQuantity, parseQuantity } from "#controllers/objects/index.ts";

import type { CollectionCall } from "./calls.ts";
import { isEvacuated } from "./nodes.ts";
import type { IdentityRecord, Observed, ObservedClaim } from "./observed.ts";

/** Refuses a `spec.storage.size` that would shrink a claim, or grow one that cannot be expanded. */
export function sizeRefusal(
  observed: Observed,
): { readonly reason: string; readonly path: string; readonly message: string } | undefined {
  const wanted = wantedSize(observed);
  const refuse = (message: string) => ({
    reason: REASONS.Unsupported,
    path: "spec.storage.size",
    message,
  });
  for (const claim of observed.claims) {
    if (claim.deleting) continue;
    const has = `claim ${claim.name} has ${claim.size}`;
    const more = compare(wanted, claim.size);
    if (more < 0) return refuse(`${has} and claims only grow; set at least ${claim.size}`);
    if (more === 0 || claim.expandable === true) continue;
    const { storageClass = "" } = claim;
    const why =
      storageClass === ""
        ? `it has no StorageClass; set ${claim.size}`
        : `StorageClass ${storageClass} does not set allowVolumeExpansion: true; set it there, ` +
          `or ${claim.size} here`;
    return refuse(`${has} and cannot grow: ${why}`);
  }
  return undefined;
}

/** Expands each bound claim that is smaller than the wanted size. */
export function planGrowth(
  observed: Observed,
  record: IdentityRecord | undefined,
): readonly CollectionCall[] {
  const wanted = wantedSize(observed);
  return staying(observed, record)
    .filter(({ size, volume }) => volume !== undefined && compare(wanted, size) > 0)
    .map(({ name, uid }) => ({ kind: "grow-claim", name, uid, size: wanted }));
}

/** Reports claims that have not reached the requested size; undefined if all have. */
export function growthProgress(
  observed: Observed,
  record: IdentityRecord | undefined,
): { readonly reason: string; readonly message: string } | undefined {
  const wanted = wantedSize(observed);
  const small = staying(observed, record).filter(
    ({ capacity }) => capacity !== undefined && compare(wanted, capacity) > 0,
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

function wantedSize({ collection }: Observed): string {
  return canonicalQuantity(effectiveOdgmCollection(collection.spec).storage.size);
}

/** Compares two quantities like a sort function. Returns 0 if either is not a valid quantity. */
function compare(a: string, b: string): number {
  const [left, right] = [parseQuantity(a)?.nano, parseQuantity(b)?.nano];
  if (left === undefined || right === undefined || left === right) return 0;
  return left < right ? -1 : 1;
}
