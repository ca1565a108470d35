import { expect, it } from "@jest/globals";

import { clockStepCheck } from "./clock-steps.ts";

it("warns once of each step, and not of a sleep that the boot clock shows", () => {
  let [wallMs, bootMs] = [1_000_000, 5_000];
  const check = clockStepCheck({ nowMs: () => wallMs, bootMs: () => bootMs });
  const after = (wall: number, boot: number) => {
    [wallMs, bootMs] = [wallMs + wall, bootMs + boot];
    return check();
  };
  expect(after(86_400_000, 86_400_000)).toBeUndefined();
  expect(after(3_601_000, 1_000)).toMatch(/stepped 3600 s forwards.* earlier$/);
  expect(after(1_000, 1_000)).toBeUndefined();
  expect(after(-3_599_000, 1_000)).toMatch(/stepped 3600 s backwards.* later$/);
});
