// Whole runs with a fake clock and fake programs.
import { describe, expect, it } from "@jest/globals";

import { runPhases, type Outcome } from "./phases.ts";
import { parseProgress, type Finished } from "./progress.ts";
import { CLUSTER_UP_SECONDS, forecast } from "./schedule.ts";
import type { Selected } from "./select.ts";
import { closingLine, tallyCheck } from "./tally.ts";

function suite(name: string, step: string, seconds: number, more?: Partial<Selected>): Selected {
  const command = { kind: "node", args: [] } as const;
  const fixed = { command, tier: "regular", about: [], isRequired: false, reason: "" } as const;
  return { ...fixed, name, step, seconds, ...more };
}

interface Scene {
  readonly budgetSeconds?: number;
  /** Spent on builds before the first suite. */
  readonly startSeconds?: number;
  /** Every batch takes so many times its expected time. */
  readonly slowdown?: number;
  readonly before?: readonly Finished[];
  readonly failing?: string;
  readonly interruptedIn?: string;
  readonly isClusterBroken?: boolean;
}

async function play(
  suites: readonly Selected[],
  scene: Scene,
): Promise<Outcome & { started: string[]; skipped: string[]; finished: Finished[] }> {
  const { budgetSeconds = Infinity, before = [], slowdown = 1 } = scene;
  let clock = scene.startSeconds ?? 0;
  const started: string[] = [];
  const finished: Finished[] = [];
  const stop = new AbortController();
  const outcome = await runPhases(
    suites,
    { budgetSeconds, before },
    {
      run(batch) {
        const name = batch.suites.map((one) => one.name).join("+");
        if (scene.isClusterBroken === true) return Promise.resolve(undefined);
        started.push(name);
        clock += batch.seconds * slowdown;
        if (name === scene.interruptedIn) stop.abort();
        return Promise.resolve(tallyCheck(name, name === scene.failing ? 1 : 0));
      },
      elapsedSeconds: () => clock,
      remember: (one) => void finished.push(one),
      say: () => undefined,
      ended: stop.signal,
    },
  );
  return { ...outcome, started, finished, skipped: outcome.skips.map(({ name }) => name) };
}

describe("the time budget", () => {
  const suites = [suite("a", "e2e", 100), suite("b", "e2e", 100), suite("c", "e2e", 20)];

  it.each([
    { scene: { budgetSeconds: 220 }, started: ["a", "b", "c"], skipped: [] },
    { scene: { budgetSeconds: 199 }, started: ["a", "c"], skipped: ["b"] },
    { scene: { budgetSeconds: 220, slowdown: 2 }, started: ["a", "c"], skipped: ["b"] },
    { scene: { budgetSeconds: 220, startSeconds: 150 }, started: ["c"], skipped: ["a", "b"] },
    { scene: { budgetSeconds: 120, slowdown: 0.01 }, started: ["a", "b", "c"], skipped: [] },
  ])("follows the clock: $scene starts $started", async ({ scene, started, skipped }) => {
    expect(await play(suites, scene)).toMatchObject({ started, skipped });
  });

  it.each(["unit", "e2e"])("keeps time for a required suite after one of %s", async (step) => {
    const both = [suite("optional", step, 100), suite("quick", "e2e", 100, { isRequired: true })];
    expect((await play(both, { budgetSeconds: 200 })).skipped).toEqual([]);
    expect((await play(both, { budgetSeconds: 199 })).skipped).toEqual(["optional"]);
    expect((await play(both, { budgetSeconds: 1 })).started).toEqual(["quick"]);
  });

  it("counts each start of the shared cluster", () => {
    const clusters = ["shared", "shared", "own", "shared"] as const;
    const e2e = clusters.map((cluster, at) => suite(`${at}`, "e2e", 10, { cluster }));
    expect(forecast(e2e, Infinity).seconds).toBe(40 + 2 * CLUSTER_UP_SECONDS);
    expect(forecast(e2e, 39 + 2 * CLUSTER_UP_SECONDS).skips).toMatchObject([{ name: "3" }]);
  });

  it("counts lanes that run at the same time once", () => {
    const lanes = [suite("a", "data-plane", 100), suite("b", "integration", 90)];
    expect(forecast(lanes, 100)).toMatchObject({ seconds: 100, skips: [] });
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

describe("an interrupted run", () => {
  const suites = ["a", "b", "c", "d"].map((name) => suite(name, "unit", 1));

  it("continues at the suite that was running, and keeps earlier counts and failures", async () => {
    const first = await play(suites, { failing: "b", interruptedIn: "c" });
    expect(first.started).toEqual(["a", "b", "c"]);
    const second = await play(suites, { before: first.finished });
    expect(second.started).toEqual(["c", "d"]);
    expect(closingLine(second.results)).toBe("3 passed, 1 failed, 0 skipped");
  });

  it("keeps its progress and its seeds only for the same tree", async () => {
    const saved = { key: "tree", firstNewSeed: 7, finished: (await play(suites, {})).finished };
    expect(parseProgress(JSON.stringify(saved), "tree")).toEqual(saved);
    const fresh = parseProgress(JSON.stringify(saved), "edited tree");
    expect(fresh.finished).toEqual([]);
    expect(fresh.firstNewSeed).toBeGreaterThan(2_000);
  });
});

it("a suite whose cluster did not start is skipped, and not remembered", async () => {
  const run = await play([suite("a", "e2e", 1, { cluster: "shared" })], { isClusterBroken: true });
  expect(run).toMatchObject({ skipped: ["a"], results: [], finished: [] });
});
