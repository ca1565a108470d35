// What is lost with sites, as the data is placed now.
import type { CollectionMember, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { RaftRole } from "#api/gen/oaas-admin_pb.ts";
import type { SiteLoss } from "#api/oaas/v1alpha1/index.ts";
import { siteNumberOf } from "#api/workload/odgm-sites.ts";

import type { Known } from "../meta.ts";
import type { ObservedGroup } from "./observed.ts";

/**
 * The cost of losing these sites together. A Raft group that is moving counts with the wanted
 * voters and with those that its leader reports.
 */
export function lossOf(
  generation: CollectionSpec,
  known: readonly Known[],
  sites: ReadonlySet<number | undefined>,
): SiteLoss {
  const gone = generation.members.filter(({ ordinal }) => sites.has(siteNumberOf(ordinal)));
  const goneIds = new Set(gone.map(({ id }) => id));
  const goneStores = new Set(gone.map(({ incarnation }) => incarnation));
  const { shardType, partitions } = generation;
  if (shardType !== "Raft") {
    if (partitions.some(({ members }) => members.every((id) => goneIds.has(id)))) return "Data";
    const holders = partitions.flatMap(({ members, retiring }) => [...members, ...retiring]);
    return holders.some((id) => goneIds.has(id)) ? "RecentWrites" : "Nothing";
  }
  const reported = known
    .flatMap(({ status }) => status.shards)
    .flatMap(({ raft }) => (raft?.role === RaftRole.LEADER ? [raft.voters, raft.outgoing] : []));
  const isFatal =
    partitions.some(({ members }) => losesQuorum(members, goneIds)) ||
    reported.some((voters) => losesQuorum(voters, goneStores));
  return isFatal ? "Data" : "Nothing";
}

/** True if the member's ordinal answers with an empty store, or with another one. */
export function hasLostStore(
  { members }: ObservedGroup,
  { ordinal, incarnation }: CollectionMember,
): boolean {
  const seen = members.get(ordinal);
  return seen?.kind === "known" && seen.status.incarnation !== incarnation;
}

/** True if no majority of the voters remains without those that are gone. */
export function losesQuorum<T>(voters: readonly T[], gone: ReadonlySet<T>): boolean {
  return voters.length > 0 && 2 * voters.filter((voter) => gone.has(voter)).length >= voters.length;
}
