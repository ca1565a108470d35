// Tests that seeds replay exactly and that deliberate bugs are detected. `npm run sim -- odgm`, a
// step of `npm test`, runs thousands of seeds.
import { describe, expect, it } from "@jest/globals";

import { simulate } from "./suite.ts";

describe("simulations of the grid and its cores", () => {
  it.each([1, 2, 3, 4])("replay exactly from seed %d", async (seed) => {
    const first = await simulate({ seed, traceAll: true });
    expect(await simulate({ seed, traceAll: true })).toEqual(first);
    expect((await simulate({ seed: seed + 3 })).digest).not.toBe(first.digest);
  });

  it.each(["read-without-asking", "acknowledge-on-append", "run-repeated-again"])(
    "show the bug %s",
    async (bug) => {
      const violations: string[] = [];
      for (let seed = 1; seed < 1_500 && violations.length === 0; seed += 3) {
        violations.push(...(await simulate({ seed, bug })).violations);
      }
      expect(violations[0]).toMatch(/^linearizability: no order/);
    },
  );
});
