import { expect, it } from "@jest/globals";

import type { Condition } from "#api/meta/index.ts";

import { failureConditions } from "./failure.ts";

function old(type: string, status: Condition["status"]): Condition {
  return {
    type,
    status,
    reason: "Old",
    message: "",
    observedGeneration: 1,
    lastTransitionTime: "",
  };
}

const READY = [old("Ready", "True"), old("Synced", "True")];
const STALLED = [old("Ready", "False"), old("Stalled", "True")];

it.each([
  ["a ready object", READY, 2, false, "Ready New 2, Reconciling New 2"],
  ["one that keeps Ready", READY, 2, true, "Ready Old 1, Reconciling New 2"],
  ["a new one that keeps Ready", [], 1, true, "Ready New 1, Reconciling New 1"],
  ["a stalled one", STALLED, 1, false, undefined],
  ["a stalled one after an edit", STALLED, 2, false, "Ready New 2, Reconciling New 2"],
  ["an edited one that keeps Ready", STALLED, 2, true, "Ready New 2, Reconciling New 2"],
])("the conditions after a throw, for %s", (_name, previous, generation, keepsReady, expected) => {
  const changeSet = { changes: [], changed: false, complete: false };
  const outcome = { kind: "failed", reason: "New", message: "", changeSet } as const;
  const found = failureConditions({ outcome, previous, generation, keepsReady, now: new Date(0) });
  const texts = found?.map((one) => `${one.type} ${one.reason} ${one.observedGeneration}`);
  expect(texts?.join(", ")).toBe(expected);
});
