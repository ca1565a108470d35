// One test per invariant of the reserve, so that a mutant shows which of them can fail.
import { expect, it } from "@jest/globals";

import { Dice } from "#controllers/runtime/testing/index.ts";

import { simulateReserve } from "./reserve.ts";

const found = Array.from({ length: 12 }, (_, i) => simulateReserve(new Dice(i + 1)).violations);

it.each([
  "too many pods in noise",
  "too many pods in stall",
  "too many pods in full-database",
  "calls fail at the goal",
])("no seed has %s", (violation) => {
  expect(found.flat()).not.toContain(`reserve: ${violation}`);
});
