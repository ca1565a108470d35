// How many data pods each site runs.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { firstOrdinalOf, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { countOf, type Layout, type LayoutSite } from "./layout.ts";
import type { NumberedSite } from "./numbers.ts";
import { collectionOf, isActive } from "./observed.ts";
import { holdersOf } from "./proposal.ts";
import { membersOf, type RosterInput } from "./roster.ts";

/**
 * The number of data pods of a site: the most replicas that it has of any one partition, and at
 * least one. A site that spreads its partitions over more pods keeps those, because one volume may
 * be too small for all. The number never falls while the generation or the layout is unknown, or
 * while the site is leaving.
 */
export function podsOf(
  { observed: { group }, current }: RosterInput,
  site: NumberedSite,
  layout: Layout | undefined,
): number {
  const told = group.status?.sites?.find((row) => row.environment === site.spec.environment)?.nodes;
  const { spec, status } = collectionOf(site) ?? {};
  const running = spec?.nodes === 0 ? undefined : spec?.nodes;
  const had = Math.max(1, told ?? running ?? status?.storeCount ?? 1);
  if (layout === undefined || !isActive(site)) return had;
  const needed = Math.max(1, ...layout.map((owners) => countOf(owners, site)));
  if (current === undefined) {
    const hasServed = (status?.assignmentGeneration ?? group.status?.founder) !== undefined;
    return hasServed ? Math.max(needed, had) : needed;
  }
  // A site keeps its pods until every site that gets its replicas has members.
  const isMissing = ({ number }: LayoutSite): boolean => membersOf(current, number).length === 0;
  if (current.sites.length === 0 || [...new Set(layout.flat())].some(isMissing)) {
    return Math.max(needed, had);
  }
  const isSpread = Math.min(had, membersOf(current, site.number).length) > widthOf(current, site);
  const kept = isSpread ? Math.min(had, countOf(layout.flat(), site)) : 0;
  return Math.max(needed, kept, pinnedPods(current, site));
}

/** The highest number of replicas that the site has of any one partition. */
function widthOf(current: CollectionSpec, { number }: NumberedSite): number {
  const own = new Set(membersOf(current, number).map(({ id }) => id));
  const counts = current.partitions.map(
    ({ members }) => members.filter((id) => own.has(id)).length,
  );
  return Math.max(...counts);
}

/** The number of pods that must stay because they hold Basic data, which cannot move. */
function pinnedPods(current: CollectionSpec, { number }: NumberedSite): number {
  const holders = current.shardType === "Basic" ? holdersOf(current) : [];
  const own = holders.filter((ordinal) => siteNumberOf(ordinal) === number);
  return Math.max(0, ...own.map((ordinal) => ordinal - firstOrdinalOf(siteNumberOf(ordinal)) + 1));
}
