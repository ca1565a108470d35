// The voters of the meta group. Three or more sites have one voter each, three or five in all.
// Fewer sites keep all voters in the first, so that `Adopt` can recover from its loss.
import type { CollectionMember, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { metaVoterCount } from "../assignment.ts";
import { mayTakeOver } from "../site-placement.ts";

/** The input of {@link votersInSites}. */
export interface VoterInput {
  readonly current: CollectionSpec | undefined;
  /** Site numbers in the order of the spec. */
  readonly order: readonly number[];
  readonly leaving: ReadonlySet<number>;
  readonly answering: ReadonlySet<number>;
}

/**
 * Ids of the voters, the preferred leader first. A member that does not answer never becomes a
 * voter.
 */
export function votersInSites(input: VoterInput, members: readonly CollectionMember[]): bigint[] {
  const { current, order, leaving, answering } = input;
  const had = current?.metaVoters ?? [];
  const rank = ({ id, ordinal }: CollectionMember): number =>
    had.includes(id) ? 0 : answering.has(ordinal) ? 1 : 2;
  const byRank = (a: CollectionMember, b: CollectionMember): number => rank(a) - rank(b);
  const staying = members.filter(({ ordinal }) => !leaving.has(ordinal));
  const bySite = order
    .map((site) => staying.filter(({ ordinal }) => siteNumberOf(ordinal) === site).sort(byRank))
    .filter((site) => site.length > 0);
  const candidates =
    bySite.length >= 3
      ? bySite.flatMap((site) => site.slice(0, 1)).sort(byRank)
      : (bySite[0] ?? []);
  const position = ({ ordinal }: CollectionMember): number => order.indexOf(siteNumberOf(ordinal));
  const wanted = candidates
    .slice(0, metaVoterCount(candidates.length))
    .sort((a, b) => position(a) - position(b) || a.ordinal - b.ordinal)
    .map(({ id }) => id);
  if (mayTakeOver(members, input, had, wanted)) return wanted;
  const kept = had.filter((id) => members.some((member) => member.id === id));
  if (kept.length > 0 && kept.length === had.length) return kept;
  // A voter is gone, so the voters must be chosen again now.
  const able = members.filter(({ ordinal }) => answering.has(ordinal)).sort(byRank);
  return able.slice(0, metaVoterCount(able.length)).map(({ id }) => id);
}
