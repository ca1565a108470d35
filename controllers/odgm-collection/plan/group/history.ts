// Determines which data history the group serves, and what its meta group has committed. Every site
// formats its own stores, so a history is recognized by its founder and not by the identity of a
// store.
import { StoreState, type CollectionSpec, type MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import { isRetiredSite, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { ofVoters, type Known } from "../meta.ts";
import type { SeenTarget } from "../observed.ts";
import type { ObservedGroup } from "./observed.ts";

/** The reports of the members that belong to this group's history. */
export interface History {
  /** Identifies the history. Empty if no member serves a generation. */
  readonly founder: string;
  /** Members with a formatted store that serves this history or none. */
  readonly known: readonly Known[];
  /** The newest generation that a voter reports. */
  readonly committed: CollectionSpec | undefined;
  /** The member that receives the next proposal. Undefined if no up-to-date leader is known. */
  readonly leader: SeenTarget | undefined;
  /** The voters are those of the committed generation and have caught up. */
  readonly isWhole: boolean;
}

type Heard = Omit<ObservedGroup, "served">;

/** Determines the group's history and its committed generation from the members' reports. */
export function historyOf(observed: Heard): History {
  const formatted = [...observed.members].flatMap(([ordinal, seen]): readonly Known[] =>
    seen.kind === "known" && seen.status.storeState === StoreState.READY
      ? [{ ordinal, status: seen.status, target: observed.targets.get(ordinal) }]
      : [],
  );
  const founder = chooseFounder(observed, formatted);
  const related = formatted.filter(({ status }) => ["", founder].includes(founderOf(status)));
  const generations = related.flatMap(({ status }) => status.committed ?? []);
  // A site that was given up may still run a meta group of its own.
  const known = related.filter(
    ({ ordinal }) => !generations.some((one) => isRetiredSite(one, siteNumberOf(ordinal))),
  );
  const voters = known.filter(({ status }) => status.metaGeneration > 0n);
  const { committed, target, isWhole } = ofVoters(voters);
  const isNewest = known.every(({ status }) => status.generation <= (committed?.generation ?? 0n));
  return { founder, known, committed, leader: isNewest ? target : undefined, isWhole };
}

/** The member to ask for the generation that it serves, if no voter reports one as new. */
export function newestServer({ committed, known }: History): SeenTarget | undefined {
  const [newest] = known.toSorted((a, b) => Number(b.status.generation - a.status.generation));
  const isAhead = newest !== undefined && newest.status.generation > (committed?.generation ?? 0n);
  return isAhead ? newest.target : undefined;
}

/**
 * The generation to plan by. A voter that was removed while it was away still reports its old log,
 * so voters without a leader do not take the group back behind the generation in its status.
 */
export function currentGeneration(
  { group, served }: ObservedGroup,
  { committed, leader }: History,
): CollectionSpec | undefined {
  if (committed === undefined) return served;
  const newest =
    served !== undefined && served.generation > committed.generation ? served : committed;
  const isOutdated = newest.generation < BigInt(group.status?.assignmentGeneration ?? 0);
  return isOutdated && leader === undefined ? undefined : newest;
}

/** The founder that identifies the history which a store serves; empty if it serves none. */
export function founderOf(status: MemberStatus): string {
  const { founder, generation, committed, identity } = status;
  if (founder !== "") return founder;
  if (committed !== undefined && committed.founder !== "") return committed.founder;
  return generation > 0n || committed !== undefined ? identity : "";
}

/**
 * The founder in the status stays while any store may still serve its history. Otherwise the first
 * site that serves a history decides.
 */
function chooseFounder({ group, sites, members }: Heard, formatted: readonly Known[]): string {
  const { founder, sites: rows = [] } = group.status ?? {};
  const mayServe =
    [...members.values()].some(({ kind }) => kind !== "known") ||
    formatted.some(({ status }) => founderOf(status) === founder);
  if (founder !== undefined && mayServe) return founder;
  const positionOf = ({ ordinal }: Known): number => {
    const row = rows.find(({ number }) => number === siteNumberOf(ordinal));
    const index = sites.findIndex(({ spec }) => spec.environment === row?.environment);
    return index < 0 ? sites.length : index;
  };
  const founders = formatted
    .toSorted((a, b) => positionOf(a) - positionOf(b))
    .map(({ status }) => founderOf(status));
  return founders.find((one) => one !== "") ?? "";
}
