import { expect, it } from "@jest/globals";

import { renderAttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { DURABLE_RETRY_MS } from "#api/workload/oaas/calls/durable.ts";

import { isExhausted, planNextAttempt, type FailedRun } from "./attempt-plan.ts";

const REPORT = { hadEffects: true, isFatal: false, unreached: [], forget: [] };
const FATAL = { ...REPORT, isFatal: true };

function storedOf(attempt: number, count: number, report = ""): FailedRun["stored"] {
  return { attempt, origin: "client", lastError: { why: "down", report, atMs: 0, count } };
}

function pauseOf(given: Partial<FailedRun>, nowMs = 1_000): number | undefined {
  const durable = { acceptedAtMs: 0, depth: 0, interruptedMs: 0 };
  const failed: FailedRun = {
    stored: storedOf(1, 0),
    durable,
    attempts: 3,
    blame: "function",
    report: REPORT,
    ...given,
  };
  const plan = planNextAttempt(failed, nowMs, { next: () => 0.5 });
  return plan.kind === "retry" ? plan.dueMs - nowMs : undefined;
}

it.each<[string, Partial<FailedRun>, number, boolean]>([
  ["the second of three failures", { stored: storedOf(9, 1) }, 1_000, true],
  ["the third", { stored: storedOf(3, 2) }, 1_000, false],
  ["an unreachable workload", { stored: storedOf(3, 2), blame: "workload" }, 1_000, true],
  ["a call of format 1", { stored: { attempt: 9 } }, 1_000, true],
  ["a fatal failure", { report: FATAL }, 1_000, false],
  ["a day without a workload", { blame: "workload" }, DURABLE_RETRY_MS, false],
  [
    "a day of a step's own delays",
    { report: { ...REPORT, retryDelayMs: 1 } },
    DURABLE_RETRY_MS,
    false,
  ],
  ["a day without a partition", { blame: "platform" }, DURABLE_RETRY_MS, true],
])("decides on a retry after %s", (_what, given, nowMs, want) => {
  expect(pauseOf(given, nowMs) !== undefined).toBe(want);
});

it("pauses no longer because the call has often given way", () => {
  expect(pauseOf({ stored: storedOf(20, 0) })).toBe(pauseOf({}));
  expect(pauseOf({ stored: storedOf(20, 0), blame: "platform" })).toBe(1_000);
});

it.each([
  [2, REPORT, false],
  [3, REPORT, true],
  [1, FATAL, true],
  [0, FATAL, false],
])("after %i failures and the report %j, the call is exhausted: %s", (count, report, want) => {
  expect(isExhausted(storedOf(5, count, renderAttemptReport(report)), 3)).toBe(want);
});
