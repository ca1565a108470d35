import { expect, it } from "@jest/globals";

import { wasNeverAccepted } from "./open-collections.ts";

const FAILED = {
  type: "Ready",
  status: "False",
  reason: "ReconcileFailed",
  message: "",
  observedGeneration: 2,
  lastTransitionTime: "",
} as const;

it.each([
  ["a refused runtime", { observedGeneration: 1 }, true],
  ["a new runtime", { observedGeneration: 0 }, false],
  ["a new runtime with the CRD's default", { observedGeneration: -1 }, false],
  ["an accepted runtime", { observedGeneration: 1, acceptedGeneration: 1 }, false],
])("a pass that throws does not change the verdict on %s", (_name, fields, expected) => {
  expect(wasNeverAccepted({ status: { ...fields, conditions: [FAILED] } })).toBe(expected);
});
