// Counts the elections of all Raft groups from the terms that the members report.
import type { MemberStatus, RaftStatus } from "#api/gen/oaas-admin_pb.ts";

/** Numbers of elections by partition, and under "meta" that of the meta group. */
export type ByGroup = Readonly<Record<string, number>>;

/** The terms of the partitions and of the meta group during one phase. */
export class Elections {
  readonly #terms = new Map<number | "meta", { readonly first: bigint; last: bigint }>();

  /** Records the members' terms. A group counts from the first report in which it has a leader. */
  observe(statuses: readonly MemberStatus[]): void {
    for (const { meta, shards } of statuses) {
      this.#observe("meta", meta);
      for (const { partition, raft } of shards) this.#observe(partition, raft);
    }
  }

  /** The number of terms begun since the first report. A leadership transfer also begins one. */
  get count(): number {
    return Object.values(this.byGroup).reduce((sum, count) => sum + count, 0);
  }

  /** The elections of each group that had any. */
  get byGroup(): ByGroup {
    const changed = [...this.#terms].filter(([, { first, last }]) => last > first);
    return Object.fromEntries(changed.map(([group, one]) => [group, Number(one.last - one.first)]));
  }

  /** The elections that lie within these limits. One group cannot use the limit of another. */
  countWithin(limits: ByGroup): number {
    const counts = Object.entries(this.byGroup);
    return counts.reduce((sum, [group, count]) => sum + Math.min(count, limits[group] ?? 0), 0);
  }

  #observe(group: number | "meta", status: RaftStatus | undefined): void {
    if (status === undefined) return;
    const { term, leader } = status;
    const known = this.#terms.get(group);
    if (known !== undefined && term > known.last) known.last = term;
    if (known === undefined && leader !== "") this.#terms.set(group, { first: term, last: term });
  }
}

/**
 * The elections that killing these members can cause. Each group that they lead elects another
 * leader, which may then hand the leadership back to the preferred replica.
 */
export function electionsOfKill(killed: readonly MemberStatus[]): ByGroup {
  const limits: Record<string, number> = {};
  for (const { incarnation, meta, shards } of killed) {
    if (meta?.leader === incarnation) limits["meta"] = 2;
    for (const { partition } of shards.filter(({ leader }) => leader)) limits[partition] = 2;
  }
  return limits;
}

/** Counts one leadership transfer for each partition that is new or prefers another leader. */
export function electionsOfPlacement(
  before: readonly MemberStatus[],
  after: readonly MemberStatus[],
): ByGroup {
  const earlier = preferredLeadersOf(before);
  const changed = [...preferredLeadersOf(after)].filter(([at, id]) => earlier.get(at) !== id);
  return Object.fromEntries(changed.map(([partition]) => [partition, 1]));
}

/** Whether the meta group and every partition are led by their first replica. */
export function hasPreferredLeaders(statuses: readonly MemberStatus[]): boolean {
  const leadsMeta = ({ committed, incarnation, meta }: MemberStatus): boolean => {
    const first = committed?.members.find(({ id }) => id === committed.metaVoters[0]);
    // Without a list of voters, the group has a single member.
    return meta?.leader === incarnation && (first?.incarnation ?? incarnation) === incarnation;
  };
  const preferred = [...preferredLeadersOf(statuses)];
  const leads = ([partition, ordinal]: (typeof preferred)[number]): boolean => {
    const shards = statuses.find((status) => status.ordinal === ordinal)?.shards ?? [];
    return shards.some((shard) => shard.partition === partition && shard.leader);
  };
  return statuses.some(leadsMeta) && preferred.length > 0 && preferred.every(leads);
}

/** The ordinal of each partition's preferred leader, in the newest generation of these members. */
function preferredLeadersOf(statuses: readonly MemberStatus[]) {
  const specs = statuses.flatMap(({ committed }) => committed ?? []);
  const [spec] = specs.toSorted((a, b) => Number(b.generation - a.generation));
  const ordinalOf = (id: bigint | undefined) => spec?.members.find((one) => one.id === id)?.ordinal;
  const partitions = spec?.partitions ?? [];
  return new Map(partitions.map(({ partition, members }) => [partition, ordinalOf(members[0])]));
}
