// Counts the elections of all Raft groups from the terms that the members report.
import type { MemberStatus, RaftStatus } from "#api/gen/oaas-admin_pb.ts";

/** The terms of the partitions and of the meta group during one phase. */
export class Elections {
  readonly #terms = new Map<number | "meta", { readonly first: bigint; last: bigint }>();

  /** A group counts from the first report in which it has a leader. */
  observe(statuses: readonly MemberStatus[]): void {
    for (const { meta, shards } of statuses) {
      this.#observe("meta", meta);
      for (const { partition, raft } of shards) this.#observe(partition, raft);
    }
  }

  /** The terms that have begun since. A transfer of leadership begins one, too. */
  get count(): number {
    return Object.values(this.byGroup).reduce((sum, count) => sum + count, 0);
  }

  /** The same for each group that had any, by partition or "meta". */
  get byGroup(): Readonly<Record<string, number>> {
    const changed = [...this.#terms].filter(([, { first, last }]) => last > first);
    return Object.fromEntries(changed.map(([group, one]) => [group, Number(one.last - one.first)]));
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
 * The elections that killing these members causes. Each group that they lead elects another
 * leader, and a partition then hands its leadership back to the replica that it prefers.
 */
export function electionsCausedBy(killed: readonly MemberStatus[]): number {
  const counts = killed.map(({ incarnation, meta, shards }) => {
    return 2 * shards.filter(({ leader }) => leader).length + Number(meta?.leader === incarnation);
  });
  return counts.reduce((sum, count) => sum + count, 0);
}
