// Chooses the members that hold a partition, once its sites are decided (group/layout.ts).
import type { CollectionMember } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

/** The information about sites that placement needs. */
export interface SitePlacement {
  /**
   * By partition, the site number of each wanted replica, the leader's first. Undefined stands for
   * a site that has no number yet.
   */
  readonly layout: readonly (readonly (number | undefined)[])[];
  /** Ordinals of the members that answer. */
  readonly answering: ReadonlySet<number>;
}

interface Candidates {
  /** Members that may hold replicas, in the order of ordinals. */
  readonly stay: readonly CollectionMember[];
  /** The number of replicas, by member id. */
  readonly load: ReadonlyMap<bigint, number>;
}

/**
 * The wanted members of a partition, the primary first. Within a site, `owners` keep their
 * replicas, and further ones go to the answering members that hold the fewest. `isComplete` is
 * false if a site has too few members.
 */
export function membersInSites(
  { stay, load }: Candidates,
  { layout, answering }: SitePlacement,
  partition: number,
  owners: readonly bigint[],
): { readonly ids: readonly bigint[]; readonly isComplete: boolean } {
  const wanted = layout[partition] ?? [];
  const byRank = (a: CollectionMember, b: CollectionMember): number =>
    Number(owners.includes(b.id)) - Number(owners.includes(a.id)) ||
    (load.get(a.id) ?? 0) - (load.get(b.id) ?? 0);
  const ids = [...new Set(wanted)].flatMap((site) => {
    const chosen = stay
      .filter(({ ordinal }) => siteNumberOf(ordinal) === site)
      .filter(({ id, ordinal }) => owners.includes(id) || answering.has(ordinal))
      .sort(byRank)
      .slice(0, wanted.filter((one) => one === site).length)
      .sort((a, b) => a.ordinal - b.ordinal)
      .map(({ id }) => id);
    // The members of a site take turns at leading.
    const first = partition % Math.max(1, chosen.length);
    return [...chosen.slice(first), ...chosen.slice(0, first)];
  });
  return { ids, isComplete: wanted.length > 0 && ids.length === wanted.length };
}

/**
 * Whether a Raft group can go from `owners` to `next` without waiting for a member that does not
 * answer.
 */
export function mayTakeOver(
  members: readonly CollectionMember[],
  { answering }: Pick<SitePlacement, "answering">,
  owners: readonly bigint[],
  next: readonly bigint[],
): boolean {
  const silent = members.filter(({ id, ordinal }) => next.includes(id) && !answering.has(ordinal));
  return 2 * silent.length < next.length && silent.every(({ id }) => owners.includes(id));
}
