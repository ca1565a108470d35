import { describe, expect, it } from "@jest/globals";

import { GrpcFailure, status } from "../grpc/index.ts";
import { Breaker } from "./breaker.ts";

const ENDS = {
  ok: new Uint8Array(),
  down: new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", "down"),
  old: new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", "any words", {
    details: { needsRollout: true },
  }),
  late: new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", "late"),
};

/** A call that ends in this way, one that never ends, or a pause in milliseconds. */
type Step = keyof typeof ENDS | "hangs" | number;

function isAdmittedAfter(steps: readonly Step[]): boolean {
  let nowMs = 0;
  const settings = { callsMin: 3, windowMs: 10_000, failedPercent: 50, openMs: 1_000 };
  const breaker = new Breaker(settings, { monotonicMs: () => nowMs });
  for (const step of steps) {
    if (typeof step === "number") nowMs += step;
    else {
      const admission = breaker.begin();
      if (step === "hangs" || admission instanceof GrpcFailure) continue;
      breaker.end(admission, ENDS[step]);
    }
  }
  return !(breaker.begin() instanceof GrpcFailure);
}

describe("the breaker of a function", () => {
  const opened: Step[] = ["down", "down", "down"];

  it.each<[string, Step[]]>([
    ["too few calls", ["down", "down"]],
    ["half of the calls failed", ["ok", "ok", "down", "down"]],
    ["timeouts", ["late", "late", "late"]],
    ["refusals of a migrated object", ["old", "old", "old"]],
    ["failures that left the window", ["down", "down", 10_000, "down"]],
    ["the pause", [...opened, 1_000]],
    ["a failed probe and another pause", [...opened, 1_000, "down", 1_000]],
    ["a probe that has outlasted a pause", [...opened, 1_000, "hangs", 1_000]],
    ["a recovery and one more failure", [...opened, 1_000, "ok", "down"]],
  ])("admits a call after %s", (_, steps) => {
    expect(isAdmittedAfter(steps)).toBe(true);
  });

  it.each<[string, Step[]]>([
    ["most calls of the window failed", ["ok", "down", 9_000, "down"]],
    ["a part of the pause", [...opened, 999]],
    ["a probe that is still running", [...opened, 1_000, "hangs"]],
    ["a failed probe", [...opened, 1_000, "down", 999]],
  ])("rejects a call after %s", (_, steps) => {
    expect(isAdmittedAfter(steps)).toBe(false);
  });
});
