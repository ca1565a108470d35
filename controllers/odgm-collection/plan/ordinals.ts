// The ordinals of a collection's own pods. They begin at 0 unless it is a later site of a group.
import { effectiveOdgmCollection, type OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { firstOrdinalOf, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

interface HasSpec {
  readonly collection: { readonly spec: OdgmCollectionSpec };
}

/** The number of this site; 0 for a collection without a group. */
export function ownSite({ collection }: HasSpec): number {
  return collection.spec.group?.site ?? 0;
}

/** The ordinal of the collection's first pod. */
export function firstOrdinal(observed: HasSpec): number {
  return firstOrdinalOf(ownSite(observed));
}

/** The ordinals that `spec.nodes` asks for, in ascending order. */
export function wantedOrdinals(observed: HasSpec): readonly number[] {
  const { nodes } = effectiveOdgmCollection(observed.collection.spec);
  const first = firstOrdinal(observed);
  return Array.from({ length: nodes }, (_, index) => first + index);
}

/** Whether the ordinal belongs to this site and not to another one. */
export function isOwnOrdinal(observed: HasSpec, ordinal: number): boolean {
  return siteNumberOf(ordinal) === ownSite(observed);
}
