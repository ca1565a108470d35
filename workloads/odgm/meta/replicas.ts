// Determines which members hold a partition in the current generation.
import type {
  CollectionMember,
  CollectionSpec,
  PartitionAssignment,
} from "#api/gen/oaas-admin_pb.ts";
import { siteFunctionsOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import type { WantedGroup } from "../raft/group.ts";

/**
 * Leadership returns to a site only after this long, because links between sites flap and every
 * change of leader pauses writes.
 */
const SITE_PROBATION_MS = 30_000;

/** The desired configuration of a Raft group with these voters, the preferred leader first. */
export function wantedGroupOf(
  { generation, sites }: { readonly generation: bigint; readonly sites: ArrayLike<unknown> },
  members: readonly MemberId[],
): WantedGroup {
  const wanted = { generation, members };
  return sites.length > 1 ? { ...wanted, probationMs: SITE_PROBATION_MS } : wanted;
}

/** The members that are assigned to a partition, the primary first. */
export function replicasOf(spec: CollectionSpec, partition: number): readonly CollectionMember[] {
  return membersOf(spec, assignmentOf(spec, partition)?.members ?? []);
}

/**
 * The replicas of a Raft partition in the order in which they shall lead. A site that lacks one of
 * the class's functions comes last, because only the leader can run exclusive and stored calls.
 */
export function leadersInOrder(
  spec: CollectionSpec,
  partition: number,
): readonly CollectionMember[] {
  return replicasOf(spec, partition).toSorted(
    (a, b) => functionCount(spec, b) - functionCount(spec, a),
  );
}

/** The replicas of a partition whose site runs fewer functions than that of another replica. */
export function replicasLackingFunctions(
  spec: CollectionSpec,
  partition: number,
): readonly CollectionMember[] {
  const replicas = replicasOf(spec, partition);
  const most = Math.max(...replicas.map((one) => functionCount(spec, one)));
  return replicas.filter((one) => functionCount(spec, one) < most);
}

function functionCount(spec: CollectionSpec, { ordinal }: CollectionMember): number {
  return siteFunctionsOf(spec, ordinal).filter(({ disabled }) => !disabled).length;
}

/** The retiring members of a partition, which are handing over their data. */
export function retiringOf(spec: CollectionSpec, partition: number): readonly CollectionMember[] {
  return membersOf(spec, assignmentOf(spec, partition)?.retiring ?? []);
}

/**
 * Whether this member can refetch data that its store has lost: each of its partitions has other
 * replicas, and it is not the only one that keeps the generations.
 */
export function canResync(spec: CollectionSpec, ordinal: number): boolean {
  const self = spec.members.find((member) => member.ordinal === ordinal)?.id;
  const [voter, ...others] = spec.metaVoters;
  if (voter !== undefined && voter === self && others.length === 0) return false;
  if (spec.grid !== undefined) {
    return spec.grid.classes.every((one) => one.spec === undefined || canResync(one.spec, ordinal));
  }
  return spec.partitions.every((entry) => {
    const holding = [...entry.members, ...entry.retiring];
    return self === undefined || !holding.includes(self) || holding.length > 1;
  });
}

/** The partition's assignment to members in this generation. */
export function assignmentOf(
  spec: CollectionSpec,
  partition: number,
): PartitionAssignment | undefined {
  return spec.partitions.find((entry) => entry.partition === partition);
}

function membersOf(spec: CollectionSpec, ids: readonly bigint[]): readonly CollectionMember[] {
  return ids.flatMap((id) => spec.members.find((candidate) => candidate.id === id) ?? []);
}
