// Restores the meta group from the generation that members serve, after all its voters were lost. A
// site that was given up may still be running, so the restoration waits until no remaining member
// can receive its messages.
import type { CollectionMember, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import type { ApplyCall } from "../calls.ts";
import { memberWord } from "../groups.ts";
import type { Known } from "../meta.ts";
import type { SeenTarget } from "../observed.ts";
import type { History } from "./history.ts";
import type { NumberedSite } from "./numbers.ts";
import type { ObservedGroup } from "./observed.ts";
import { publishedStores } from "./roster.ts";

/** The member that founds the meta group again, or the reason why the restoration waits. */
export type Adoption = { readonly target: SeenTarget } | { readonly obstacle: string };

/**
 * Plans the recovery of a lost meta group. `served` is the newest generation that a member serves
 * while no voter reports one. `dismissals` are the calls to former voters, which must come first.
 */
export function planAdoption(
  observed: ObservedGroup,
  { known }: History,
  sites: readonly NumberedSite[],
  served: CollectionSpec,
  dismissals: readonly ApplyCall[],
): Adoption {
  const siteOf = (ordinal: number): NumberedSite | undefined =>
    sites.find(({ number }) => number === siteNumberOf(ordinal));
  const remaining = served.members.filter(({ ordinal }) => siteOf(ordinal)?.spec.state !== "Lost");
  const silent = remaining.find((member) => {
    const site = siteOf(member.ordinal);
    return !isAccountedFor(member, known, site) && !isReleased(member, served, site);
  });
  if (silent !== undefined) {
    const { ordinal, environment } = silent;
    const state = memberWord(observed.members.get(ordinal));
    return { obstacle: `no voter answers, and member ${ordinal} in ${environment} ${state}` };
  }
  // A voter that still has its store may already be the leader, with a report that is delayed.
  const named = remaining.filter(({ id }) => served.metaVoters.includes(id));
  const voter = known.find(
    ({ status, target }) =>
      (status.meta !== undefined && !dismissals.some((call) => call.target === target)) ||
      named.some((one) => one.incarnation === status.incarnation),
  );
  if (voter !== undefined) return { obstacle: `voter ${voter.ordinal} reports no generation yet` };
  for (const site of sites.filter(({ spec }) => spec.state === "Lost")) {
    const cluster = served.sites.find(({ number }) => number === site.number)?.cluster;
    if (cluster === undefined || site.view.kind === "absent") continue;
    const exposed = known.find(
      ({ ordinal, status }) =>
        siteOf(ordinal)?.cluster === cluster || status.trustedClusters.includes(cluster),
    );
    if (exposed === undefined) continue;
    const { environment } = site.spec;
    const until = "until its cluster is revoked there, or its data pods are gone";
    return { obstacle: `member ${exposed.ordinal} could still hear ${environment}, ${until}` };
  }
  // Always choose the same member, so that a repeated call cannot bootstrap a second group.
  const first = Math.min(...remaining.map(({ ordinal }) => ordinal));
  const target = known.find(({ ordinal }) => ordinal === first)?.target;
  return target === undefined ? { obstacle: "no member remains" } : { target };
}

/** True if the member answers, or if its site has recorded the store that answers in its place. */
function isAccountedFor(
  { ordinal, incarnation }: CollectionMember,
  known: readonly Known[],
  site: NumberedSite | undefined,
): boolean {
  const running = known.find((one) => one.ordinal === ordinal)?.status.incarnation;
  if (running === undefined || site === undefined) return false;
  const recorded = publishedStores(site)?.find((store) => store.ordinal === ordinal)?.incarnation;
  return running === incarnation || running === recorded;
}

/**
 * True if the member's site has evacuated it and it is no voter. It will never answer again, and
 * only a new generation can remove it.
 */
function isReleased(
  { id, ordinal }: CollectionMember,
  { metaVoters }: CollectionSpec,
  site: NumberedSite | undefined,
): boolean {
  const store = site && publishedStores(site)?.find((one) => one.ordinal === ordinal);
  return store?.state === "Evacuated" && !metaVoters.includes(id);
}
