import { expect, it } from "@jest/globals";

import { summaryLines } from "./report.ts";
import { tallyCheck, tallyJest, type Counts } from "./tally.ts";

function jest(options: { exitCode: number; report?: unknown; files?: string[] }): Counts {
  const { exitCode, files = [] } = options;
  const report = options.report === undefined ? undefined : JSON.stringify(options.report);
  return tallyJest({ step: "unit", files, exitCode, report, root: "/repo" });
}

const mixed = {
  testResults: [
    {
      name: "/repo/api/a.test.ts",
      status: "failed",
      assertionResults: [
        { status: "passed", fullName: "a one" },
        { status: "failed", fullName: "a two" },
        { status: "pending", fullName: "a [skipped: needs Chromium] three" },
      ],
    },
    { name: "/repo/api/b.test.ts", status: "failed", assertionResults: [] },
  ],
};

it("counts tests, skips with their reason, and a file that did not load as one failure", () => {
  expect(jest({ exitCode: 1, report: mixed, files: ["api/a.test.ts"] })).toEqual({
    passed: 1,
    failed: 2,
    failures: ["api/a.test.ts: a two", "api/b.test.ts: did not run"],
    skips: [{ name: "api/a.test.ts", reason: "needs Chromium" }],
  });
});

it("repeats the beginning of a test's error, without colours", () => {
  const error = `Expected: \u001b[32m3\u001b[39m\n\nReceived: 4${"\n at frame".repeat(50)}`;
  const assertionResults = [{ status: "failed", fullName: "sum", failureMessages: [error] }];
  const report = { testResults: [{ name: "/repo/a.test.ts", status: "failed", assertionResults }] };
  const lines = jest({ exitCode: 1, report }).failures[0]?.split("\n");
  expect(lines?.slice(0, 3)).toEqual(["a.test.ts: sum", "      Expected: 3", "      Received: 4"]);
  expect(lines).toHaveLength(9);
});

it.each([
  { name: "no report", exitCode: 0, report: undefined },
  { name: "not a report", exitCode: 0, report: {} },
  { name: "a bad end with nothing failed", exitCode: 137, report: { testResults: [] } },
  { name: "a file that Jest left out", exitCode: 0, report: { testResults: [] }, files: ["a"] },
])("counts $name as one failure", (run) => {
  expect(jest(run).failed).toBe(1);
});

it("ends a run with times, grouped skips, failures and the sums", () => {
  const names = ["conformance/a", "conformance/b", "conformance/c", "conformance/d", "e2e/grid"];
  const skips = names.map((name) => ({ name, reason: "no time" }));
  const lines = summaryLines({
    results: [
      { ...tallyCheck("lint", 0), step: "lint", seconds: 61, expectedSeconds: 60 },
      { ...tallyCheck("sim/quick", 2), step: "sim", seconds: 1, expectedSeconds: 10 },
      { ...jest({ exitCode: 1, report: mixed }), step: "sim", seconds: 2, expectedSeconds: 60 },
    ],
    rest: { passed: 0, failed: 1, failures: ["no engine"], skips },
    reused: [
      { name: "e2e/grid", tests: 3 },
      { name: "e2e/mst", tests: 4 },
    ],
    concerned: ["sim/quick", "e2e/grid"],
    seconds: 64,
    budgetSeconds: 1200,
    logFolders: ["logs/e2e"],
  });
  expect(lines).toEqual([
    "",
    "  step                took  expected",
    "  lint                61 s      60 s  over",
    "  sim                  3 s      70 s",
    "  total, budget       64 s    1200 s",
    "",
    "skipped:",
    "    1  needs Chromium",
    "       api/a.test.ts",
    "    5  no time",
    "       conformance: 4 files, e2e: grid",
    "",
    "failed:",
    "  sim/quick: ended with code 2",
    "  api/a.test.ts: a two",
    "  api/b.test.ts: did not run",
    "  no engine",
    "logs: logs/e2e",
    "",
    "incomplete: 1 of the 2 unproven suites that the change concerns are left for the next run:",
    "  e2e/grid",
    "7 reused from 2 suites with unchanged inputs; --fresh runs them",
    "2 passed, 4 failed, 6 skipped",
  ]);
});

it("the failure of a program repeats the end of its output", () => {
  const output = `${"progress\n".repeat(20)}the list is stale\n`;
  const [failure = ""] = tallyCheck("mutants", 1, output).failures;
  expect(failure.split("\n")).toHaveLength(9);
  expect(failure).toMatch(/^mutants: ended with code 1\n.* the list is stale$/s);
});
