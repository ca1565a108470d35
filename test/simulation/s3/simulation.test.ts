// Seeds replay exactly, and a few are well. Thousands: `npm run sim -- s3`.
import { expect, it } from "@jest/globals";

import { simulate } from "./suite.ts";

it("a seed replays exactly, and another one goes another way", async () => {
  const first = await simulate({ seed: 1 });
  expect(await simulate({ seed: 1 })).toEqual(first);
  expect((await simulate({ seed: 2 })).digest).not.toBe(first.digest);
});

it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])("seed %d keeps all invariants", async (seed) => {
  const { violations, writes } = await simulate({ seed });
  expect(violations).toEqual([]);
  expect(writes).toBeGreaterThan(0);
});
