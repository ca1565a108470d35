// Tests that seeds replay exactly and that a few pass. `npm run sim -- s3` runs thousands.
import { expect, it } from "@jest/globals";

import { REGRESSION_SEEDS } from "../run/regressions.ts";
import { simulate } from "./suite.ts";

it("a seed replays exactly, and another one goes another way", async () => {
  const first = await simulate({ seed: 1 });
  expect(await simulate({ seed: 1 })).toEqual(first);
  expect((await simulate({ seed: 2 })).digest).not.toBe(first.digest);
});

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, ...(REGRESSION_SEEDS["s3"] ?? [])];

it.each(SEEDS)("seed %d keeps all invariants", async (seed) => {
  const { violations, writes } = await simulate({ seed });
  expect(violations).toEqual([]);
  expect(writes).toBeGreaterThan(0);
});
