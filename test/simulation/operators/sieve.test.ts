// Tests that a seed ends in the same state with and without faults. `npm run sim -- operators` runs
// many more.
import { describe, expect, it } from "@jest/globals";

import { oaasSieve, rawstorSieve } from "./sieve.ts";
import { simulate } from "./simulate.ts";

describe("a run with faults", () => {
  it.each([4, 6, 7])("of targets ends as the one without, seed %d", async (seed) => {
    const { violations } = await rawstorSieve({ seed, processes: 1 });
    expect(violations).toEqual([]);
  });

  it("keeps a target whose status is old because two leaders crashed in a row", async () => {
    expect((await simulate({ seed: 753_588 })).violations).toEqual([]);
  });

  it.each([19, 30])("of a package ends as the one without, seed %d", async (seed) => {
    const { violations } = await oaasSieve({ seed, packages: ["p0"], processes: 1 });
    expect(violations).toEqual([]);
  });
});
