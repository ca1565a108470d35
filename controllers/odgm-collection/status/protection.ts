// Whether every member refuses calls that no gateway has checked. Members do not evaluate rules, so
// only adding rules has to reach them, and a change of their text does not.
import { conditions, REASONS } from "#api/meta/index.ts";
import type { ConditionDraft } from "#api/meta/index.ts";
import { protectedCondition } from "#controllers/objects/index.ts";

import { hasRules } from "../plan/generation.ts";
import type { Observed } from "../plan/observed.ts";
import type { CollectionPlan } from "../plan/plan.ts";

/**
 * The condition Protected; none for an open class. Members store their generation, so the condition
 * stays true while a member that has confirmed it is down.
 */
export function protectionConditions(
  observed: Observed,
  plan: CollectionPlan,
): readonly ConditionDraft[] {
  const { spec, status } = observed.collection;
  if (spec.resolvedClass?.allow === undefined) return [];
  const { committed } = plan;
  const before = status?.conditions?.find(({ type }) => type === conditions.PROTECTED);
  const isConfirmed =
    before?.reason === REASONS.Protected && (committed === undefined || hasRules(committed));
  if (!isConfirmed && plan.nodes === 0 && observed.pods.length === 0) {
    return [{ ...protectedCondition("Protected", "no member runs"), reason: REASONS.Disabled }];
  }
  if (committed !== undefined && !hasRules(committed) && (plan.refusal || plan.suspended)) {
    const message = "the members accept unchecked calls, because the spec is not applied";
    return [protectedCondition("Open", message)];
  }
  const lack = outdatedMember(observed) ?? (isConfirmed ? undefined : unconfirmed(observed, plan));
  return [
    lack === undefined
      ? protectedCondition("Protected", "every member refuses unchecked calls")
      : protectedCondition("Pending", lack),
  ];
}

function outdatedMember({ members }: Observed): string | undefined {
  const found = [...members].find(([, one]) => one.kind === "known" && !one.status.enforcesRules);
  return found && `member ${found[0]} runs an image that does not enforce rules`;
}

function unconfirmed({ members }: Observed, { committed }: CollectionPlan): string | undefined {
  if (committed === undefined || !hasRules(committed)) {
    return "the members have not committed a generation with rules yet";
  }
  const behind = committed.members.find(({ ordinal }) => {
    const seen = members.get(ordinal);
    return seen?.kind !== "known" || seen.status.generation < committed.generation;
  });
  return behind && `member ${behind.ordinal} has not confirmed generation ${committed.generation}`;
}
