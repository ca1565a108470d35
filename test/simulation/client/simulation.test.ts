// Tests that seeds replay exactly and that a few pass. `npm run sim -- client` runs thousands. The
// simulation replaces the timers of its process, so it runs in a worker.
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import type { SeedOptions, SeedReport } from "../run/suite.ts";

const WORKER = join(import.meta.dirname, "../run/worker.ts");
/** The seeds in which run/old-rules.test.ts expects each deliberate bug to fail. */
const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);

let worker: ChildProcess;

beforeAll(() => {
  worker = fork(WORKER, ["client"], { execArgv: [] });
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

it.each(SEEDS)("the client keeps its promises in seed %i", async (seed) => {
  const report = await simulate({ seed });
  expect(report.violations).toEqual([]);
  expect(report.writes).toBeGreaterThan(0);
});
