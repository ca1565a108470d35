// Tests that calls which were withdrawn from a queue count against the goals.
import { expect, it } from "@jest/globals";

import { judgeGoals } from "#controllers/class-runtime/plan/goals/judge.ts";
import { regressionOf } from "#controllers/class-runtime/plan/goals/regression.ts";

import { figuresOf, takeSnapshot } from "./figures.ts";

const OF = { namespace: "shop", class: "shop.Cart" };
const NONE = { latencyMs: undefined, throughputRps: undefined, availability: undefined };

/** The figures of a method that answers 100 calls a second in time. */
async function figuresWith(rps: { failed: number; shed: number }) {
  const sample = (value: number, outcome = "") => ({
    value,
    labels: { ...OF, function: "add", outcome },
  });
  const answerTo = (query: string) => {
    const seconds = query.includes("increase") ? 300 : 1;
    if (query.includes("shed_total")) return rps.shed > 0 ? [sample(rps.shed * seconds)] : [];
    if (query.includes("over_goal")) return [sample(0)];
    if (!/^sum.*oaas_function_calls_total/.test(query)) return [];
    return [sample(100 * seconds, "ok"), sample(rps.failed * seconds, "system_error")];
  };
  const { signal } = new AbortController();
  const snapshot = await takeSnapshot((query) => Promise.resolve(answerTo(query)), 0, signal);
  return figuresOf(snapshot, OF).calls.get("add") ?? {};
}

it.each([{ latencyMs: 2_000 }, { availability: 0.99 }])("shed calls miss %j", async (goal) => {
  const kinds = [];
  for (const shed of [0, 200]) {
    const seen = await figuresWith({ failed: 0, shed });
    kinds.push(judgeGoals({ ...NONE, ...goal }, seen, 1)[0]?.kind);
  }
  expect(kinds).toEqual(["Easy", "Missed"]);
});

it("counts a shed call once if the gateway has counted it too", async () => {
  const both = await figuresWith({ failed: 200, shed: 200 });
  expect(both).toMatchObject(await figuresWith({ failed: 200, shed: 0 }));
});

it("does not blame a new version for shed calls", async () => {
  const seen = await figuresWith({ failed: 0, shed: 200 });
  const now = { goals: { ...NONE, availability: 0.99 }, seen, pods: 1, newPods: 1, isWarm: true };
  expect(regressionOf({ throughputRps: "100", failedShare: "0" }, now)).toBeUndefined();
});
