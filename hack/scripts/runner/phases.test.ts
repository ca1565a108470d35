// Tests whole runs with a fake clock and fake programs.
import { setImmediate } from "node:timers/promises";

import { describe, expect, it } from "@jest/globals";

import { runPhases, type Outcome } from "./phases.ts";
import { CLUSTER_UP_SECONDS, forecast, OVERRUN_SECONDS } from "./schedule.ts";
import type { Selected } from "./select.ts";
import { closingLine, tallyCheck } from "./tally.ts";

function suite(name: string, step: string, seconds: number, more?: Partial<Selected>): Selected {
  const command = { kind: "node", args: [] } as const;
  const fixed = { command, tier: "regular", about: [], isRequired: false, reason: "" } as const;
  return { ...fixed, name, step, seconds, ...more };
}

interface Scene {
  readonly budgetSeconds?: number;
  /** The time spent on builds before the first suite. */
  readonly startSeconds?: number;
  /** The factor by which every batch exceeds its expected time. */
  readonly slowdown?: number;
  readonly failing?: string;
  readonly interruptedIn?: string;
  readonly isClusterBroken?: boolean;
}

async function play(
  suites: readonly Selected[],
  scene: Scene,
): Promise<Outcome & { started: string[]; skipped: string[]; limits: number[] }> {
  const { budgetSeconds = Infinity, slowdown = 1 } = scene;
  let clock = scene.startSeconds ?? 0;
  const started: string[] = [];
  const limits: number[] = [];
  const stop = new AbortController();
  const outcome = await runPhases(suites, budgetSeconds, {
    run(batch) {
      const name = batch.suites.map((one) => one.name).join("+");
      if (scene.isClusterBroken === true) return Promise.resolve(undefined);
      started.push(name);
      limits.push(batch.limitSeconds);
      clock += batch.seconds * slowdown;
      if (name === scene.interruptedIn) stop.abort();
      return Promise.resolve(tallyCheck(name, name === scene.failing ? 1 : 0));
    },
    possible: Promise.resolve(suites),
    elapsedSeconds: () => clock,
    say: () => undefined,
    ended: stop.signal,
  });
  return { ...outcome, started, limits, skipped: outcome.skips.map(({ name }) => name) };
}

describe("the time budget", () => {
  const suites = [suite("a", "e2e", 100), suite("b", "e2e", 100), suite("c", "e2e", 20)];

  it.each([
    { scene: { budgetSeconds: 220 }, started: ["a", "b", "c"], skipped: [] },
    { scene: { budgetSeconds: 199 }, started: ["a", "c"], skipped: ["b"] },
    { scene: { budgetSeconds: 220, slowdown: 2 }, started: ["a", "c"], skipped: ["b"] },
    { scene: { budgetSeconds: 220, startSeconds: 150 }, started: ["c"], skipped: ["a", "b"] },
    { scene: { budgetSeconds: 120, slowdown: 0.01 }, started: ["a", "c", "b"], skipped: [] },
  ])("follows the clock: $scene starts $started", async ({ scene, started, skipped }) => {
    expect(await play(suites, scene)).toMatchObject({ started, skipped });
  });

  it.each(["unit", "e2e"])("keeps time for a required suite after one of %s", async (step) => {
    const both = [suite("optional", step, 100), suite("quick", "e2e", 100, { isRequired: true })];
    expect((await play(both, { budgetSeconds: 200 })).skipped).toEqual([]);
    expect((await play(both, { budgetSeconds: 199 })).skipped).toEqual(["optional"]);
    expect((await play(both, { budgetSeconds: 1 })).started).toEqual(["quick"]);
  });

  it("keeps time for a more urgent suite of a later phase", async () => {
    const both = [suite("urgent", "e2e", 100), suite("other", "unit", 100)];
    expect((await play(both, { budgetSeconds: 200 })).started).toEqual(["other", "urgent"]);
    expect((await play(both, { budgetSeconds: 199 })).started).toEqual(["urgent"]);
  });

  it("starts the shared cluster once, and keeps time for a more urgent suite behind it", async () => {
    const clusters = ["shared", "own", "shared"] as const;
    const e2e = clusters.map((cluster, at) => suite(`${at}`, "e2e", 10, { cluster }));
    const budgetSeconds = 30 + CLUSTER_UP_SECONDS;
    expect((await play(e2e, { budgetSeconds })).started).toEqual(["0", "2", "1"]);
    expect((await play(e2e, { budgetSeconds, slowdown: 1.05 })).started).toEqual(["0", "1"]);
  });

  it("limits the overrun of a suite, unless it is required", async () => {
    const both = [suite("optional", "unit", 10), suite("quick", "e2e", 30, { isRequired: true })];
    const { limits } = await play(both, { budgetSeconds: 100 });
    expect(limits).toEqual([70 + OVERRUN_SECONDS, Infinity]);
  });

  it.each([
    { steps: { "conformance-data": 100, integration: 90 }, seconds: 100 },
    { steps: { e2e: 100, "conformance-data": 40, integration: 30, "sim-s3": 30 }, seconds: 100 },
    { steps: { e2e: 20, "conformance-data": 30, integration: 60, "sim-s3": 10 }, seconds: 60 },
    { steps: { e2e: 20, "sim-odgm": 40, "sim-calls": 60 }, seconds: 60 },
    { steps: { e2e: 100, "conformance-load": 50 }, seconds: 150 },
    { steps: { "e2e-load": 100, "sim-odgm": 50 }, seconds: 150 },
    { steps: { lint: 50, conformance: 50, integration: 50 }, seconds: 150 },
  ])("fills both lanes, and keeps a group in one: $steps", ({ steps, seconds }) => {
    const all = Object.entries(steps).map(([step, time]) => suite(step, step, time));
    expect(forecast(all, seconds)).toMatchObject({ seconds, skips: [] });
  });

  it("puts files of one step into short batches, and reads the clock between them", async () => {
    const command = { kind: "jest", project: "conformance", file: "" } as const;
    const files = ["a", "b", "c", "d"].map((name) => suite(name, "conformance", 50, { command }));
    const all = [...files, suite("e", "integration", 1, { command })];
    expect((await play(all, {})).started).toEqual(["a+b", "c+d", "e"]);
    const slow = await play(all, { budgetSeconds: 260, slowdown: 2 });
    expect(slow).toMatchObject({ started: ["a+b", "c"], skipped: ["d", "e"] });
  });
});

it("an interrupted run starts nothing more, and the running suite has no result", async () => {
  const suites = ["a", "b", "c", "d"].map((name) => suite(name, "unit", 1));
  const { started, results } = await play(suites, { failing: "b", interruptedIn: "c" });
  expect(started).toEqual(["a", "b", "c"]);
  expect(closingLine(results)).toBe("1 passed, 1 failed, 0 skipped");
});

it("a suite whose cluster did not start is skipped", async () => {
  const run = await play([suite("a", "e2e", 1, { cluster: "shared" })], { isClusterBroken: true });
  expect(run).toMatchObject({ skipped: ["a"], results: [] });
});

it("runs unit tests while needs are provided, and then the suites whose needs are met", async () => {
  const suites = ["lint", "integration", "conformance", "unit"].map((step) => suite(step, step, 1));
  const started: string[] = [];
  const { promise: possible, resolve } = Promise.withResolvers<readonly Selected[]>();
  const outcome = runPhases(suites, Infinity, {
    run({ suites: [{ name }] }) {
      started.push(name);
      return Promise.resolve(tallyCheck(name, 0));
    },
    possible,
    elapsedSeconds: () => 0,
    say: () => undefined,
    ended: new AbortController().signal,
  });
  await setImmediate();
  expect(started).toEqual(["unit"]);
  resolve(suites.filter(({ name }) => name !== "integration"));
  await outcome;
  expect(started).toEqual(["unit", "lint", "conformance"]);
});
