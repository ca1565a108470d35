import { expect, it } from "@jest/globals";

import { INTERRUPTION_MARK, startMarkOf } from "#api/workload/oaas/calls/marks.ts";
import { encodeStepRecord, type StepRecord } from "#api/workload/oaas/calls/step-records.ts";

import { errorOf, stepsOf } from "./describe-steps.ts";

const FAILURE = { name: "Error", message: "down", causes: ["reset"], source: "pay.ts:7" };

it("shows steps in their order of completion, and records of other writers as they are", () => {
  const kept = (name: string, facts: Partial<StepRecord>) => ({
    name,
    result: encodeStepRecord({ kind: "value", note: "", json: "1", ...facts }),
  });
  const steps = stepsOf([
    kept("$a", { number: 2, target: "bank.Account/0/shop", method: "add" }),
    kept("$b", { number: 3, kind: "handled", step: "mail", failure: FAILURE }),
    kept("$c", { kind: "retried", step: "mail" }),
    kept("$c.kept", { kind: "kept", step: "mail" }),
    kept("charge", { number: 1 }),
    { name: "foreign", result: Buffer.from("raw") },
  ]);
  const textOf = (bytes: Uint8Array | undefined) => Buffer.from(bytes ?? []).toString();
  expect(steps.map(({ name, failed, result }) => [name, failed, textOf(result?.start)])).toEqual([
    ["foreign", false, "raw"],
    ["charge", false, "1"],
    ["add on bank.Account/0/shop", false, "1"],
    ["mail", true, "Error: down\n  at pay.ts:7\ncaused by: reset"],
  ]);
});

it("shows each failed try of a nested call once", () => {
  const tried = (kind: StepRecord["kind"], method: string, number?: number) => ({
    name: `$${kind}${number}`,
    result: encodeStepRecord({ kind, note: "", json: "null", target: "p.C/0/a", method, number }),
  });
  const steps = stepsOf([
    ...[tried("failed", "credit", 1), tried("failed", "credit", 2), tried("handled", "credit", 2)],
    ...[tried("failed", "sealed"), tried("handled", "sealed", 3)],
  ]);
  expect(steps.map(({ name }) => name.split(" ")[0])).toEqual(["credit", "credit", "sealed"]);
});

it("marks skipped tasks, also open ones, and hides the marks and the starts of both formats", () => {
  const kept = (name: string, facts: Partial<StepRecord>) => ({
    name,
    result: encodeStepRecord({ kind: "value", note: "", json: "1", ...facts }),
  });
  const steps = stepsOf([
    kept("audit", { number: 1 }),
    kept("engine.start", { number: 2 }),
    kept("$mark", { kind: "retried", skips: "audit" }),
    kept("$sleep", { kind: "retried", skips: "nap" }),
    kept("$call", { kind: "retried", skips: "$b.1.1" }),
    kept("$open", { kind: "started", of: "$b.1.1", target: "p.C/0/a", method: "pay" }),
    kept("$new", { kind: "started", of: "$a.1.1" }),
    kept("$old.1.start", { step: "start of book on p.C/0/a" }),
  ]);
  expect(steps).toMatchObject([
    { name: "audit", skipped: true },
    { name: "engine.start", skipped: false },
    { name: "nap", skipped: true },
    { name: "pay on p.C/0/a", skipped: true },
  ]);
});

it("hides starts and marks in a dead letter that has kept only the names", () => {
  const call = `$${"a".repeat(22)}.1.1`;
  const names = ["charge", call, startMarkOf(call), INTERRUPTION_MARK, "$input"];
  expect(stepsOf(names.map((name) => ({ name })))).toMatchObject([
    { name: "charge" },
    { name: call },
  ]);
});

it("puts source and causes into the message, which gateways hide from readers", () => {
  const report = JSON.stringify({
    failure: { ...FAILURE, step: "mail", startedAtMs: 3, endedAtMs: 5 },
  });
  const { message, step } = errorOf({ why: "SYSTEM_ERROR: down", atMs: 6, report });
  expect(message).toBe("down\n  at pay.ts:7\ncaused by: reset");
  expect(step).toMatchObject({ name: "mail", startedAtMs: 3n, endedAtMs: 5n });
  expect(step?.result).toBeUndefined();
});
