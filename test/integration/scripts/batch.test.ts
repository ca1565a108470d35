// The verdicts that `npm test` gets from real programs.
import { expect, it } from "@jest/globals";

import { runBatch } from "#hack/scripts/runner/batch.ts";
import { Executor } from "#hack/scripts/runner/execute.ts";
import type { Command, Suite } from "#hack/scripts/runner/suite.ts";
import type { Verdict } from "#hack/scripts/runner/verdicts.ts";

function suite(name: string, command: Command): Suite {
  return { name, step: "unit", command, seconds: 1, tier: "regular", about: [] };
}

async function run(suites: readonly [Suite, ...Suite[]], ended = new AbortController().signal) {
  const verdicts: Record<string, Verdict> = {};
  const counts = await runBatch(suites, { ended, isQuiet: true }, ({ name }, verdict) => {
    verdicts[name] = verdict;
  });
  return { counts, verdicts };
}

it("gives each file of a batch its own count and duration", async () => {
  const { counts, verdicts } = await run([
    suite("a", { kind: "jest", project: "unit", file: "hack/scripts/runner/graph.test.ts" }),
    suite("b", { kind: "jest", project: "unit", file: "hack/scripts/runner/tally.test.ts" }),
  ]);
  expect(verdicts).toMatchObject({ a: { failed: 0, skipped: 0 }, b: { failed: 0, skipped: 0 } });
  expect(Object.values(verdicts).reduce((sum, { passed }) => sum + passed, 0)).toBe(counts.passed);
  expect(verdicts["a"]?.seconds).toBeGreaterThan(0);
});

it("measures the CPU time of a program with its children, and of no other lane", async () => {
  const spin = "while (process.cpuUsage().user < 3e6) for (let at = 0; at < 1e6; at += 1);";
  const programs = {
    busy: `child_process.execFileSync(process.execPath, ["-e", "${spin}"])`,
    idle: "setTimeout(() => {}, 3000)",
  };
  const executor = new Executor(new AbortController().signal, []);
  const used: Record<string, number> = {};
  await Promise.all(
    Object.entries(programs).map(([name, code]) => {
      const one = {
        ...suite(name, { kind: "node", args: ["-e", code] }),
        isRequired: true,
        reason: "",
      };
      const batch = { suites: [one] as const, seconds: 3, limitSeconds: Infinity };
      return executor.run(batch, false, (_, { cpuSeconds = 0 }) => void (used[name] = cpuSeconds));
    }),
  );
  expect(used["busy"]).toBeGreaterThan(3 * (used["idle"] ?? Infinity));
});

it("reports a program that fails", async () => {
  const { verdicts } = await run([suite("a", { kind: "node", args: ["-e", "process.exit(3)"] })]);
  expect(verdicts).toMatchObject({ a: { passed: 0, failed: 1 } });
});

it("counts a stopped program as skipped, without a verdict", async () => {
  const stop = new AbortController();
  const endless = suite("a", { kind: "node", args: ["-e", "setInterval(() => {}, 1000)"] });
  const running = run([endless], stop.signal);
  stop.abort();
  const { counts, verdicts } = await running;
  expect(counts).toMatchObject({ passed: 0, failed: 0, skips: [{ name: "a" }] });
  expect(verdicts).toEqual({});
});
