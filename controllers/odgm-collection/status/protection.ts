// Whether every member refuses calls that no gateway has checked. Members do not evaluate rules, so
// only adding rules has to reach them, and a change of their text does not.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { protectedCondition } from "#controllers/objects/index.ts";

import { hasRules } from "../plan/generation.ts";
import type { Observed } from "../plan/observed.ts";
import { isOwnOrdinal } from "../plan/ordinals.ts";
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
    return [{ ...protectedCondition("Protected", "no data pod runs"), reason: REASONS.Disabled }];
  }
  if (committed !== undefined && !hasRules(committed) && (plan.refusal || plan.suspended)) {
    const message = "the data pods accept unchecked calls, because the spec is not applied";
    return [protectedCondition("Open", message)];
  }
  const lack = outdatedMember(observed) ?? (isConfirmed ? undefined : unconfirmed(observed, plan));
  return [
    lack === undefined
      ? protectedCondition("Protected", "every data pod refuses unchecked calls")
      : protectedCondition("Pending", lack),
  ];
}

function outdatedMember(observed: Observed): string | undefined {
  const { members } = observed;
  const found = [...members].find(([, one]) => one.kind === "known" && !one.status.enforcesRules);
  return (
    found && `data pod ${podName(observed, found[0])} has an image that does not enforce rules`
  );
}

function unconfirmed(observed: Observed, { committed }: CollectionPlan): string | undefined {
  const waiting = "waiting for the data pods to take up the rules";
  if (committed === undefined || !hasRules(committed)) {
    return `${waiting}: ${summarized(observed, observed.pods)}`;
  }
  const behind = committed.members.filter(({ ordinal }) => {
    if (!isOwnOrdinal(observed, ordinal)) return false;
    const seen = observed.members.get(ordinal);
    return seen?.kind !== "known" || seen.status.generation < committed.generation;
  });
  if (behind.length === 0) return undefined;
  return `${waiting}: ${summarized(observed, behind)}`;
}

const NAMED_PODS_MAX = 3;

/** Summarizes the states, starting with the pods that are not running. */
function summarized(observed: Observed, pods: readonly { readonly ordinal: number }[]): string {
  if (pods.length === 0) return "none exists yet";
  const sorted = pods
    .map(({ ordinal }) => ({ name: podName(observed, ordinal), lack: lackOf(observed, ordinal) }))
    .toSorted((a, b) => Number(a.lack === undefined) - Number(b.lack === undefined))
    .map(({ name, lack = "is running" }) => `pod ${name} ${lack}`);
  const more = pods.length > NAMED_PODS_MAX ? [`${pods.length - NAMED_PODS_MAX} more`] : [];
  return [...sorted.slice(0, NAMED_PODS_MAX), ...more].join(", ");
}

/** Why the pod is not running; undefined if it is. */
function lackOf(observed: Observed, ordinal: number): string | undefined {
  const pod = observed.pods.find((one) => one.ordinal === ordinal);
  if (pod === undefined) return "does not exist";
  if (pod.deleting) return "is terminating";
  if (pod.trouble !== undefined) return `does not run (${pod.trouble.reason})`;
  if (observed.members.get(ordinal)?.kind === "known") return undefined;
  return pod.ready ? "does not answer" : "is starting";
}

function podName({ pods }: Observed, ordinal: number): string {
  return pods.find((pod) => pod.ordinal === ordinal)?.name ?? String(ordinal);
}
