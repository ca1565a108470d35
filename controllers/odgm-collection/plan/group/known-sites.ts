// Tracks the sites to which each site can route. A site's gateways ignore any site that its
// OdgmCollection does not list, and that list is outdated while the hub cannot update the spec.
import type { NumberedSite } from "./numbers.ts";
import { collectionOf, lastRowOf, type ObservedSites } from "./observed.ts";

/** The numbers that the site lists, or listed when it was last read; undefined if never read. */
export function knownSitesOf(
  observed: ObservedSites,
  site: NumberedSite,
): readonly number[] | undefined {
  if (site.view.kind !== "unknown") {
    return collectionOf(site)?.spec.group?.members.map(({ id }) => id - 1);
  }
  return lastRowOf(observed, site)?.knownSites;
}

/** True if the gateways of `site` are known not to route to the site with this number. */
export function overlooks(
  observed: ObservedSites,
  site: NumberedSite,
  number: number | undefined,
): boolean {
  return number !== undefined && knownSitesOf(observed, site)?.includes(number) === false;
}
