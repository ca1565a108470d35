import type { ConfigChange, MemberChange, MemberId } from "#workloads/core/grid/raft/index.ts";
import { isJoint } from "#workloads/core/grid/raft/index.ts";

import type { GroupView } from "./group.ts";

/** The leader's knowledge of other members, in addition to the view of its group. */
export interface OtherMembers {
  /** Whether the member currently refuses leadership. */
  isResigned(member: MemberId): boolean;
  /** Members that lead only if no other can, such as those whose disk is full. */
  isLastChoice(member: MemberId): boolean;
  /** Members that were unreachable too recently for leadership to return to them. */
  isOnProbation(member: MemberId): boolean;
}

/** The leader's next step. */
export type Step =
  | { readonly kind: "change"; readonly change: ConfigChange }
  | { readonly kind: "transfer"; readonly target: MemberId }
  /** An earlier step is still in progress, so check again later. */
  | { readonly kind: "wait"; readonly why: string }
  /** The group is as wanted, except that its preferred leader is on probation. */
  | { readonly kind: "probation" }
  /** The group has the wanted members and leader. */
  | { readonly kind: "settled" };

/** True if the voters are exactly the wanted members, without learners and not joint. */
export function isReached(config: GroupView["config"], wanted: readonly MemberId[]): boolean {
  return (
    !isJoint(config) &&
    config.learners.length === 0 &&
    config.voters.length === wanted.length &&
    wanted.every((member) => config.voters.includes(member))
  );
}

/**
 * The leader's next step towards the wanted members. It adds the missing ones as learners, then
 * makes them voters and removes the others in one change, and then transfers leadership to the
 * wanted leader. Each step is safe by itself, and is a pure function of the leader's view.
 *
 * `wanted` is not empty.
 */
export function nextStep(view: GroupView, wanted: readonly MemberId[], around: OtherMembers): Step {
  const { config } = view;
  if (isJoint(config)) return { kind: "wait", why: "a joint configuration is being left" };
  const change = nextChange(view, wanted);
  if (change !== undefined) return change;
  return nextLeader(view, wanted, around);
}

function nextChange(view: GroupView, wanted: readonly MemberId[]): Step | undefined {
  const { config } = view;
  const isMember = (member: MemberId): boolean =>
    config.voters.includes(member) || config.learners.includes(member);
  const missing = wanted.filter((member) => !isMember(member));
  const strayLearners = config.learners.filter((member) => !wanted.includes(member));
  if (missing.length > 0 || strayLearners.length > 0) {
    return changeOf([
      ...missing.map((member) => ({ kind: "add-learner" as const, member })),
      ...strayLearners.map((member) => ({ kind: "remove" as const, member })),
    ]);
  }
  const rising = wanted.filter((member) => config.learners.includes(member));
  const leaving = config.voters.filter((member) => !wanted.includes(member));
  if (rising.length === 0 && leaving.length === 0) return undefined;
  const lagging = rising.filter((member) => !isReady(view, member));
  if (lagging.length > 0) return { kind: "wait", why: `${lagging.join(", ")} catches up` };
  const staying = wanted.filter((member) => member === view.self || isReady(view, member));
  if (staying.length * 2 <= wanted.length) {
    return { kind: "wait", why: "a majority of the desired members is unavailable" };
  }
  return changeOf([
    ...rising.map((member) => ({ kind: "add-voter" as const, member })),
    ...leaving.map((member) => ({ kind: "remove" as const, member })),
  ]);
}

function nextLeader(view: GroupView, wanted: readonly MemberId[], around: OtherMembers): Step {
  const canLead = (member: MemberId): boolean =>
    member !== view.self && isReady(view, member) && !around.isResigned(member);
  const fit = wanted.filter((member) => canLead(member) && !around.isLastChoice(member));
  const best = fit.find((member) => !around.isOnProbation(member)) ?? fit[0];
  if (around.isResigned(view.self)) {
    const heir = best ?? wanted.find(canLead);
    if (heir !== undefined) return { kind: "transfer", target: heir };
    return { kind: "wait", why: "no member can take the lead" };
  }
  if (around.isLastChoice(view.self)) {
    return best === undefined ? { kind: "settled" } : { kind: "transfer", target: best };
  }
  const [first] = wanted;
  const isOut = (member: MemberId): boolean =>
    around.isResigned(member) || around.isLastChoice(member);
  if (first === undefined || first === view.self || isOut(first)) return { kind: "settled" };
  if (around.isOnProbation(first)) return { kind: "probation" };
  if (canLead(first)) return { kind: "transfer", target: first };
  return { kind: "wait", why: `the preferred leader ${first} is not ready` };
}

function isReady(view: GroupView, member: MemberId): boolean {
  return view.members.find((other) => other.member === member)?.isCaughtUp === true;
}

function changeOf(changes: readonly MemberChange[]): Step {
  return { kind: "change", change: { transition: "auto", changes } };
}
