// Tests that seeds replay exactly and that a few pass. `npm run sim -- copies` runs more.
import { expect, it } from "@jest/globals";

import { simulate } from "./suite.ts";

it("a seed moves copies, breaks no rule, and replays exactly", async () => {
  const first = await simulate({ seed: 1, steps: 4 });
  expect(first.violations).toEqual([]);
  expect(first.faults["Rebalancing"]).toBeGreaterThan(0);
  expect(await simulate({ seed: 1, steps: 4 })).toEqual(first);
}, 120_000);
