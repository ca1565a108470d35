// Bugs in the capacity and the reserve of a class, which the simulation of goals must find.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const GOALS = "controllers/class-runtime/plan/goals";
const inSimulation = testsOf("test/simulation/goals/reserve.test.ts");

/** The mutants of throughput goals. */
export const GOAL_MUTANTS: readonly Mutant[] = [
  {
    id: "estimate-never-falls",
    breaks: "Noise adds pods, because an estimate rises with every sample that differs from it.",
    file: `${GOALS}/estimate.ts`,
    find: "Math.sign(gap) * step",
    replace: "step",
    killers: [inSimulation("no seed has too many pods in noise")],
  },
  {
    id: "estimate-jumps",
    breaks: "A stalled provider raises the minimum, because an estimate takes large steps.",
    file: `${GOALS}/estimate.ts`,
    find: "const STEP = 0.019;",
    replace: "const STEP = 0.2;",
    killers: [inSimulation("no seed has too many pods in stall")],
  },
  {
    id: "estimate-counts-queues",
    breaks: "A full database raises the minimum, because its queue counts as run time.",
    file: `${GOALS}/sample.ts`,
    find: "(rps * runMs) / 1_000 <= slots",
    replace: "slots > 0",
    killers: [inSimulation("no seed has too many pods in full-database")],
  },
  {
    id: "estimate-counts-idling",
    breaks: "Pods grow without load, because each idle pod raises the CPU cost of a call.",
    file: `${GOALS}/sample.ts`,
    find: "const LOADED_SHARE = 0.35;",
    replace: "const LOADED_SHARE = 0;",
    killers: [inSimulation("no seed has too many pods in noise")],
  },
  {
    id: "reserve-ignored",
    breaks: "Calls fail when the declared load comes, because no pods were reserved.",
    file: `${GOALS}/reserve.ts`,
    find: "need?.wanted ?? 0",
    replace: "0",
    killers: [inSimulation("no seed has calls fail at the goal")],
  },
];
