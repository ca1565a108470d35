// The handover of retiring Mst replicas. Such a replica may have acknowledged writes that no other
// replica has, so it is released only when the remaining ones report that they have all of them.
// Raft groups ensure this themselves; for Mst, the operator decides from the members' reports.
import type { CollectionMember, CollectionSpec, ShardStatus } from "#api/gen/oaas-admin_pb.ts";

import type { GroupSeen } from "./groups.ts";
import type { Observed } from "./observed.ts";

/** The members' reports on Mst replicas, as sets of member ids by partition. */
export interface HandoversSeen {
  /** The replicas that serve requests. */
  readonly serving: ReadonlyMap<number, ReadonlySet<bigint>>;
  /** Retiring replicas that have handed over all their data. */
  readonly over: ReadonlyMap<number, ReadonlySet<bigint>>;
}

/** The value for a collection without reports on Mst replicas. */
export const NO_HANDOVERS_SEEN: HandoversSeen = {
  serving: new Map(),
  over: new Map(),
};

/** Derives the state of the handovers from the members' reports. */
export function handoversSeen(
  observed: Pick<Observed, "members">,
  committed: CollectionSpec | undefined,
  groups: readonly GroupSeen[],
): HandoversSeen {
  if (committed?.shardType !== "Mst") return NO_HANDOVERS_SEEN;
  const members = new Map(committed.members.map((member) => [member.id, member]));
  const serving = groups.map(({ partition, replicas }) => {
    const names = replicas.filter(({ serves }) => serves).map(({ incarnation }) => incarnation);
    const ids = committed.members.filter(({ incarnation }) => names.includes(incarnation));
    return [partition, new Set(ids.map(({ id }) => id))] as const;
  });
  const isTold = isAppliedEverywhere(observed, committed);
  const over = committed.partitions.map((entry) => {
    const { partition, retiring } = entry;
    const shardOf = (id: bigint): ShardStatus | undefined =>
      shardAt(observed, committed, { member: members.get(id), partition });
    const gone = retiring.filter((id) => {
      const name = members.get(id)?.incarnation ?? "";
      const isInherited = entry.members.every((heir) => shardOf(heir)?.inherited.includes(name));
      return isTold && isInherited && shardOf(id)?.retired === true;
    });
    return [partition, new Set(gone)] as const;
  });
  return { serving: new Map(serving), over: new Map(over) };
}

/**
 * A member's report on its replica; undefined unless the member serves the committed generation.
 */
function shardAt(
  observed: Pick<Observed, "members">,
  committed: CollectionSpec,
  of: { readonly member: CollectionMember | undefined; readonly partition: number },
): ShardStatus | undefined {
  const { member, partition } = of;
  const seen = member && observed.members.get(member.ordinal);
  if (seen?.kind !== "known" || seen.status.incarnation !== member?.incarnation) return undefined;
  if (seen.status.generation < committed.generation) return undefined;
  return seen.status.shards.find((shard) => shard.partition === partition);
}

/**
 * True if every reachable member has the committed generation, and so uses no outdated placement.
 */
function isAppliedEverywhere(
  { members }: Pick<Observed, "members">,
  committed: CollectionSpec,
): boolean {
  return committed.members.every(({ ordinal, incarnation }) => {
    const seen = members.get(ordinal);
    if (seen?.kind !== "known" || seen.status.incarnation !== incarnation) return true;
    return seen.status.generation >= committed.generation;
  });
}
