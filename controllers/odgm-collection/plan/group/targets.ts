// Chooses the members that the group queries, which it must do before it knows the generation.
import { firstOrdinalOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { numberSites, type NumberedSite } from "./numbers.ts";
import type { ObservedSites } from "./observed.ts";
import { publishedStores } from "./roster.ts";

/** A member to query. */
export interface AskedMember {
  readonly site: NumberedSite;
  readonly ordinal: number;
}

/**
 * Returns the stores that each site has published, and the members that the group's status lists. A
 * site that has neither is queried at its first ordinal, unless it has no collection.
 */
export function membersToAsk(observed: ObservedSites): readonly AskedMember[] {
  const rows = observed.group.status?.sites ?? [];
  return numberSites(observed, undefined).sites.flatMap((site) => {
    const { number, spec, view } = site;
    if (number === undefined || spec.state === "Lost") return [];
    const published = (publishedStores(site) ?? []).map(({ ordinal }) => ordinal);
    const remembered = rows.find((row) => row.number === number)?.members ?? [];
    const ordinals = [...new Set([...published, ...remembered])];
    const isBlind = ordinals.length === 0 && view.kind !== "absent";
    return (isBlind ? [firstOrdinalOf(number)] : ordinals).map((ordinal) => ({ site, ordinal }));
  });
}
