// Tests that the stories and a few seeds keep the contract. `npm run sim -- calls` runs thousands.
// The simulation replaces the timers of its process, so it runs in a worker.
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import type { SeedOptions, SeedReport } from "../run/suite.ts";
import { STORIES } from "./program/stories.ts";
import { SCRIPT_STORIES } from "./scripts/plans.ts";

const WORKER = join(import.meta.dirname, "../run/worker.ts");
const MUTANT_HOOK = join(import.meta.dirname, "../../../hack/mutants/hook.mjs");
const SEEDS = [1, 2, 3, 4, 5, 6];
/** Random stories need more seeds than written ones. */
const RANDOM_SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);
/** Further seeds, each of which kills a mutant of test/mutants/calls or has once failed. */
const KILLING_SEEDS: Readonly<Record<string, readonly number[]>> = {
  backups: [23, 42, 61, 80, 90, 94, 107, 137],
  branches: [31],
  crashes: [46, 51],
  doubts: [199, 351, 363],
  edits: [
    5, 66, 173, 198, 219, 276, 286, 474, 619, 1037, 2002, 1050000253, 1051000562, 1051001676,
    1100000807,
  ],
  interruptions: [23],
  losers: [59, 68],
};

let worker: ChildProcess;

beforeAll(() => {
  worker = fork(WORKER, ["calls"], { execArgv: ["--import", MUTANT_HOOK] });
});
afterAll(() => void worker.kill());

async function simulate(options: SeedOptions): Promise<SeedReport> {
  worker.send(options);
  const [report] = (await once(worker, "message")) as [SeedReport];
  return report;
}

it("a seed replays exactly, whichever seeds ran before it", async () => {
  const reports: SeedReport[] = [];
  for (const seed of SEEDS) reports.unshift(await simulate({ seed }));
  for (const report of reports) expect(await simulate({ seed: report.seed })).toEqual(report);
  expect(new Set(reports.map(({ digest }) => digest)).size).toBe(SEEDS.length);
});

it.each(Object.keys(STORIES))("the story %s keeps the contract", async (story) => {
  for (const seed of SEEDS) {
    const report = await simulate({ story, seed });
    expect(report).toMatchObject({ seed, violations: [] });
    expect(report.writes).toBeGreaterThan(0);
  }
});

it.each([
  "workflows",
  "indexes",
  "crashes",
  "backups",
  "replacements",
  "erasures",
  "overload",
  ...SCRIPT_STORIES,
])(
  "the story %s keeps the contract",
  async (story) => {
    for (const seed of new Set([...(KILLING_SEEDS[story] ?? []), ...RANDOM_SEEDS])) {
      expect(await simulate({ story, seed })).toMatchObject({ seed, violations: [] });
    }
  },
  480_000,
);

it.each([
  ["Basic", 1],
  ["Mst", 2],
  ["Raft", 3],
])("a year on %s shards ends with the records of its first month", async (_, seed) => {
  expect(await simulate({ story: "year", seed })).toMatchObject({ violations: [] });
});
