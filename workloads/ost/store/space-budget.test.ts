import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { fileBytes } from "../disk/layout.ts";
import { freeForObjects } from "./space-budget.ts";

describe("freeForObjects", () => {
  it("is the largest object whose file fits beside promises and reserve (property)", async () => {
    await fc.assert(
      fc.property(fc.nat(2 ** 33), fc.nat(2 ** 32), (availableBytes, promised) => {
        const space = { totalBytes: 2 ** 33, availableBytes };
        const usable = availableBytes - promised - (4 << 20) - Math.ceil(2 ** 33 / 100);
        const free = freeForObjects(space, promised);
        expect(free % 4096).toBe(0);
        if (free > 0) expect(fileBytes(free)).toBeLessThanOrEqual(usable);
        expect(fileBytes(free + 2 * 4096)).toBeGreaterThan(usable);
      }),
    );
  });
});
