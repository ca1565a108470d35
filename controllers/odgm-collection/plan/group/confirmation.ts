// Holds back proposals to a leader on unconfirmed stores. It may belong to a site that was given
// up, and its proposals would then fork the history.
import { StoreState, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import type { MemberSeen } from "../observed.ts";
import type { History } from "./history.ts";
import { confirmationOf, type ObservedGroup } from "./observed.ts";
import type { PlannedSite } from "./proposal.ts";
import { membersOf, publishedStores } from "./roster.ts";

/**
 * Why proposals must wait; undefined if the leader's site is confirmed or every site has answered.
 * An empty store knows no generation, so its answer counts only if the other stores of its site
 * have been read too.
 */
export function confirmationObstacle(
  observed: ObservedGroup,
  { leader, known }: History,
  sites: readonly PlannedSite[],
  current: CollectionSpec,
): string | undefined {
  const home = leader && sites.find(({ number }) => number === siteNumberOf(leader.ordinal));
  if (home === undefined || confirmationOf(observed, home) === true) return undefined;
  const hasAnswered = (site: PlannedSite): boolean => {
    const members = membersOf(current, site.number);
    const isServed = known.some(
      ({ ordinal, status }) => siteNumberOf(ordinal) === site.number && status.generation > 0n,
    );
    if (members.length === 0 || isServed) return true;
    // The site's record also has the members that joined after the leader's generation.
    const recorded = publishedStores(site);
    if (recorded === undefined) return false;
    return [...members, ...recorded].every(({ ordinal }) =>
      isStoreRead(observed.members.get(ordinal)),
    );
  };
  const silent = sites.find((site) => site.spec.state !== "Lost" && !hasAnswered(site));
  const stores = `the stores of ${home.spec.environment}`;
  return silent && `waiting for ${silent.spec.environment} to confirm ${stores}`;
}

/** A member that cannot open its store answers too, but without the generation in it. */
function isStoreRead(seen: MemberSeen | undefined): boolean {
  if (seen?.kind !== "known") return false;
  const { storeState } = seen.status;
  return storeState === StoreState.READY || storeState === StoreState.EMPTY;
}
