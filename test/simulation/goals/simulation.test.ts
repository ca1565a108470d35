// Tests that seeds replay exactly and that a few pass. `npm run sim -- goals` runs thousands.
import { expect, it } from "@jest/globals";

import { pacesOf } from "#controllers/class-runtime/plan/goals/class-goals.ts";
import type { ReplicaMemory } from "#controllers/class-runtime/plan/goals/replicas.ts";
import { decideReplicas } from "#controllers/class-runtime/plan/goals/replicas.ts";
import { Dice } from "#controllers/runtime/testing/index.ts";

import { simulate, suite } from "./suite.ts";
import { FunctionWorld } from "./world.ts";

it("a seed replays exactly, and another one goes another way", async () => {
  const first = await simulate({ seed: 1 });
  expect(await simulate({ seed: 1 })).toEqual(first);
  expect((await simulate({ seed: 2 })).digest).not.toBe(first.digest);
});

it("keeps bounds, does not oscillate, and meets goals that can be met", async () => {
  const reports = await Promise.all(
    Array.from({ length: 12 }, (_, i) => simulate({ seed: i + 1 })),
  );
  expect(reports.flatMap(({ seed, violations }) => violations.map((v) => `${seed}: ${v}`))).toEqual(
    [],
  );
  const faults = new Set(reports.flatMap((report) => Object.keys(report.faults)));
  expect(Object.keys(suite.faultsPerThousand).filter((fault) => !faults.has(fault))).toEqual([]);
  expect(reports.every(({ writes }) => writes > 0)).toBe(true);
}, 60_000);

/** Whether a helpful second pod is taken back; callers reach it a minute after it is ready. */
function isTakenBack(phaseSeconds: number, knowsLag: boolean): boolean {
  const shape = { podRps: 100, callMs: 50, goalMs: 200, hotRps: undefined, startSeconds: 5 };
  const faults = { missing: 0, wrong: 0, delaySeconds: 0, scrapeSeconds: 60 } as const;
  const world = new FunctionWorld(shape, faults, new Dice(1), 1);
  let memory: ReplicaMemory = { target: 1 };
  for (let second = 1; second <= 900; second += 1) {
    if (world.nowMs === (memory.changedMs ?? 0) + 60_000) world.scale(2);
    world.step(110);
    if (second % 15 !== 0 || second < 60 + phaseSeconds) continue;
    ({ memory } = decideReplicas(memory, {
      nowMs: world.nowMs,
      goals: { latencyMs: shape.goalMs, throughputRps: undefined, availability: undefined },
      seen: world.measure(),
      lagMs: knowsLag ? world.lagMs : 0,
      pods: memory.target ?? 1,
      state: { kind: "Steady", sinceMs: memory.changedMs ?? 0 },
      min: 1,
      max: 2,
      ...pacesOf(undefined),
    }));
  }
  return memory.futile !== undefined;
}

it("a helpful step stays when Prometheus scrapes once a minute", () => {
  const phases = [0, 15, 30, 45];
  expect(phases.filter((phase) => isTakenBack(phase, true))).toEqual([]);
  expect(phases.filter((phase) => isTakenBack(phase, false))).not.toEqual([]);
});
