// Reduces a failing plan by removing one part at a time, for as long as it still fails.
import { isUpgrade, type Action, type Call, type Plan } from "./plan.ts";

/** A smaller plan has other timings, so each is tried with this many seeds of delays. */
const TIMINGS = 3;

/** A plan that `fails`, and from which no single part can be removed. */
export async function shrink(plan: Plan, fails: (plan: Plan) => Promise<boolean>): Promise<Plan> {
  for (const smaller of smallerPlans(plan)) {
    for (let timing = 0; timing < TIMINGS; timing += 1) {
      const candidate = { ...smaller, seed: plan.seed + timing };
      if (await fails(candidate)) return shrink(candidate, fails);
    }
  }
  return plan;
}

function smallerPlans(plan: Plan): readonly Plan[] {
  const requests = smallerLists(plan.requests, (request) =>
    smallerCalls(request.call).map((call) => ({ ...request, call })),
  );
  const classes = plan.classes.flatMap((one, at) => {
    if (one.members === 1 && one.partitions === 1) return [];
    return [plan.classes.with(at, { ...one, shardType: "Basic", members: 1, partitions: 1 })];
  });
  return [
    ...classes.map((list) => ({ ...plan, classes: list })),
    ...smallerLists(isUpgrade(plan) ? [] : plan.faults, () => []).map((faults) => ({
      ...plan,
      faults,
    })),
    ...requests.map((list) => ({ ...plan, requests: list })),
    ...(plan.hasTinyLimits ? [{ ...plan, hasTinyLimits: false }] : []),
  ];
}

function smallerCalls(call: Call): readonly Call[] {
  return smallerLists(call.body, smallerActions).map((body) => ({ ...call, body }));
}

function smallerActions(action: Action): readonly Action[] {
  if (action.kind === "all") {
    return smallerLists(action.branches, smallerActions).map((branches) => ({
      ...action,
      branches,
    }));
  }
  if (action.kind === "transfer") {
    return smallerCalls(action.credit).map((credit) => ({ ...action, credit }));
  }
  return "call" in action ? smallerCalls(action.call).map((call) => ({ ...action, call })) : [];
}

/** Yields each variant of the list without one item, and then each with one item reduced. */
function smallerLists<T>(list: readonly T[], reduce: (item: T) => readonly T[]): readonly T[][] {
  return [
    ...list.map((_item, at) => list.toSpliced(at, 1)),
    ...list.flatMap((item, at) => reduce(item).map((smaller) => list.with(at, smaller))),
  ];
}
