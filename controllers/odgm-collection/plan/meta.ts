// The meta group of a collection as its members report it: what is committed, which member accepts
// the next generation, and whether the group has to be bootstrapped or restored from the members.
import type { CollectionSpec, MemberStatus, RaftStatus } from "#api/gen/oaas-admin_pb.ts";
import { RaftRole, StoreState } from "#api/gen/oaas-admin_pb.ts";

import type { ApplyCall } from "./calls.ts";
import { hasReached } from "./groups.ts";
import { wentWithItsPod } from "./in-memory.ts";
import type { IdentityRecord, Observed, SeenTarget } from "./observed.ts";

/** Ordinal of the member that founds the meta group as its first voter. */
const FOUNDER = 0;

/** The observed state of the meta group. */
export interface MetaSeen {
  /** The newest committed generation that any voter reports. */
  readonly committed: CollectionSpec | undefined;
  /** The member that receives the next proposal. Undefined if no leader is known. */
  readonly target: SeenTarget | undefined;
  /** No generation was ever committed, and every store that could have one has answered. */
  readonly isNew: boolean;
  /** Set if no voter has a generation but members serve one. The group is restored from `from`. */
  readonly adopt: { readonly from: SeenTarget; readonly to: SeenTarget } | undefined;
  /** The calls that must precede a restoration; see {@link planDismissals}. */
  readonly dismissals: readonly ApplyCall[];
  /** The actual voters are those of the committed generation, and all have caught up. */
  readonly isWhole: boolean;
}

/** A reachable member whose store matches the record. */
export interface Known {
  readonly ordinal: number;
  readonly status: MemberStatus;
  readonly target: SeenTarget | undefined;
}

const NOTHING: MetaSeen = {
  committed: undefined,
  target: undefined,
  isNew: false,
  adopt: undefined,
  dismissals: [],
  isWhole: false,
};

/** Derives the state of the meta group from the members whose store matches the record. */
export function metaSeen(observed: Observed, record: IdentityRecord | undefined): MetaSeen {
  if (record === undefined) return NOTHING;
  const known = knownMembers(observed, record);
  const voters = known.filter(({ status }) => status.metaGeneration > 0n);
  const isComplete = [...record.members].every(
    ([ordinal, member]) =>
      member.kind !== "formatted" ||
      known.some((one) => one.ordinal === ordinal) ||
      wentWithItsPod(observed, record, { ordinal, incarnation: member.incarnation }),
  );
  if (voters.length > 0) {
    const seen = ofVoters(voters);
    if (!isComplete || seen.committed === undefined) return seen;
    return { ...seen, dismissals: planDismissals(known, seen.committed) };
  }
  const founder = known.find(({ ordinal }) => ordinal === FOUNDER)?.target;
  // A follower may report less than its log contains. Only a leader's report is complete.
  const isFollowed = known.some(
    ({ status: { meta } }) => meta !== undefined && meta.role !== RaftRole.LEADER,
  );
  if (!isComplete || isFollowed || founder === undefined) return NOTHING;
  const serving = newest(known, ({ status }) => status.generation);
  if (serving === undefined || serving.status.generation === 0n) {
    return { ...NOTHING, target: founder, isNew: true };
  }
  if (serving.target === undefined) return NOTHING;
  return { ...NOTHING, adopt: { from: serving.target, to: founder } };
}

/**
 * The calls that make former voters delete their replicas, if only such replicas are left and none
 * leads. They have missed their removal, which no leader can confirm, and could disturb a restored
 * group. The calls may be made only if the voters that are not among `known` are lost for good.
 */
export function planDismissals(
  known: readonly Known[],
  spec: CollectionSpec,
): readonly ApplyCall[] {
  const idOf = ({ incarnation }: MemberStatus): bigint | undefined =>
    spec.members.find((member) => member.incarnation === incarnation)?.id;
  const mayGoOn = known.some(
    ({ status }) =>
      spec.metaVoters.some((id) => id === idOf(status)) ||
      status.generation > spec.generation ||
      status.meta?.role === RaftRole.LEADER,
  );
  if (mayGoOn) return [];
  return known.flatMap(({ status, target }): readonly ApplyCall[] =>
    status.meta === undefined || target === undefined || idOf(status) === undefined
      ? []
      : [{ kind: "apply", target, spec, votersLost: true }],
  );
}

/** The message while the calls of {@link planDismissals} are made. */
export const DISMISSING = "all voters are lost, and former voters are leaving the meta group";

function knownMembers(observed: Observed, record: IdentityRecord): readonly Known[] {
  return [...observed.members].flatMap(([ordinal, seen]): Known[] => {
    if (seen.kind !== "known" || seen.status.storeState !== StoreState.READY) return [];
    if (seen.status.identity !== record.identity) return [];
    const on = record.members.get(ordinal);
    if (on?.kind === "formatted" && on.incarnation !== seen.status.incarnation) return [];
    return [{ ordinal, status: seen.status, target: observed.targets.get(ordinal) }];
  });
}

/** The meta group as these members report it, each of which has a generation in its log. */
export function ofVoters(voters: readonly Known[]): MetaSeen {
  const telling = voters.filter(({ status }) => status.committed !== undefined);
  const committed = newest(telling, ({ status }) => status.metaGeneration)?.status.committed;
  // A release without a meta group reports no `meta`. Its log has one voter, which is the leader.
  const leading = voters.filter(
    ({ status: { meta } }) => meta === undefined || meta.role === RaftRole.LEADER,
  );
  const leader = newest(leading, ({ status }) => status.meta?.term ?? 0n);
  // These voters have committed a generation even if none reports it. No proposal is safe until
  // that generation is known.
  if (committed === undefined || leader === undefined) return { ...NOTHING, committed };
  const { meta } = leader.status;
  const whole = meta === undefined || isWhole(meta, committed);
  return { ...NOTHING, committed, target: leader.target, isWhole: whole };
}

function isWhole(meta: RaftStatus, committed: CollectionSpec): boolean {
  const wanted = committed.members.filter(({ id }) => committed.metaVoters.includes(id));
  return hasReached(meta, committed, wanted) && meta.members.every(({ caughtUp }) => caughtUp);
}

function newest(known: readonly Known[], of: (one: Known) => bigint): Known | undefined {
  let found: Known | undefined;
  for (const one of known) if (found === undefined || of(one) > of(found)) found = one;
  return found;
}
