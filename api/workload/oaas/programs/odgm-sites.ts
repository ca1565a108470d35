// The sites of a generation (docs/design/sites.md). A member's ordinal says which site it belongs
// to, because planners and stores identify members by ordinal.
import type { CollectionFunction, CollectionSite, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import { collectionIdentity } from "./odgm-names.ts";

/** Ordinals per site, which limits its members. Those of site n start at n times this number. */
export const SITE_ORDINALS = 256;

/** The highest number of a site: a pod's ordinal has at most six digits. */
export const SITE_NUMBER_MAX = 3905;

/** The `ordinals.start` of a site's StatefulSet. */
export function firstOrdinalOf(site: number): number {
  return site * SITE_ORDINALS;
}

/** The number of the site that has this ordinal. It applies only to generations with sites. */
export function siteNumberOf(ordinal: number): number {
  return Math.floor(ordinal / SITE_ORDINALS);
}

/** The site of the member with this ordinal; undefined if the generation does not list it. */
export function siteOf(
  spec: Pick<CollectionSpec, "sites">,
  ordinal: number,
): CollectionSite | undefined {
  const wanted = siteNumberOf(ordinal);
  return spec.sites.find(({ number }) => number === wanted);
}

/** True if this site number was used and has left the generation. It is never used again. */
export function isRetiredSite(
  { sites, nextSite }: Pick<CollectionSpec, "sites" | "nextSite">,
  site: number,
): boolean {
  return site < nextSite && sites.every(({ number }) => number !== site);
}

/** The functions that the member with this ordinal calls. */
export function siteFunctionsOf(
  spec: Pick<CollectionSpec, "sites" | "functions">,
  ordinal: number,
): readonly CollectionFunction[] {
  return siteOf(spec, ordinal)?.functions ?? spec.functions;
}

/** Whether a member of any site calls functions. */
export function hasFunctions(spec: Pick<CollectionSpec, "sites" | "functions">): boolean {
  return [spec, ...spec.sites].some(({ functions }) => functions.length > 0);
}

/** URI SAN of a site's members. */
export function siteIdentityOf(
  site: Pick<CollectionSite, "cluster" | "namespace" | "name">,
): string {
  return collectionIdentity(site.cluster, site);
}
