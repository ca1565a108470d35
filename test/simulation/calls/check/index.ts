// The checker. It knows the contract of calls and a history, and nothing of the implementation.
import type { History } from "../program/history.ts";
import { isUpgrade, type Plan } from "../program/plan.ts";
import { Facts } from "./facts.ts";
import { holds, linearizable, once, reruns, visibility } from "./objects.ts";
import { errors, money, progress } from "./outcomes.ts";
import { order, sends } from "./sends.ts";
import { keys, races, steps } from "./steps.ts";

const INVARIANTS = {
  linearizable,
  once,
  money,
  errors,
  holds,
  keys,
  steps,
  races,
  sends,
  order,
  visibility,
  reruns,
  progress,
};

/**
 * The full contract holds once all pods are upgraded. These invariants also hold during the
 * upgrade.
 */
const DURING_UPGRADE = { linearizable, once, keys, sends, visibility };

/** The first violation of each invariant, as `<invariant>: <what>`. */
export function violationsOf(plan: Plan, history: History): readonly string[] {
  // If a process crashed or the seed did not finish, the final state is unknown.
  if (history.problems.length > 0) return [...new Set(history.problems)];
  const facts = new Facts(plan, history);
  return Object.entries(isUpgrade(plan) ? DURING_UPGRADE : INVARIANTS).flatMap(([name, check]) => {
    const [first] = check(facts);
    return first === undefined ? [] : [`${name}: ${first}`];
  });
}
