// Tests that seeds replay exactly. `npm run sim -- operators`, a step of `npm test`, runs
// thousands.
import { describe, expect, it } from "@jest/globals";

import { simulate } from "./simulate.ts";

describe("simulations of the operators", () => {
  it.each([1, 11, 100])("replay exactly from seed %d", async (seed) => {
    const first = await simulate({ seed, traceAll: true });
    const again = await simulate({ seed, traceAll: true });
    const other = await simulate({ seed: seed + 1 });
    expect(again).toEqual(first);
    expect(other.digest).not.toBe(first.digest);
  });
});
