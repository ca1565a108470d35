import { describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { Backend } from "./disk.ts";

describe("the power of a simulated machine", () => {
  it("stays off until the machine starts anew, whatever else is done to it", async () => {
    const backend = new Backend();
    expect(backend.failPowerAfter(1)).toBe(true);
    await expect(backend.disk.create("a", 1)).rejects.toThrow("the power has failed");

    // The process has not yet noticed the failure when another is scheduled, or when faults end.
    expect(backend.failPowerAfter(5)).toBe(false);
    expect(backend.failPowerAfter(Number.POSITIVE_INFINITY)).toBe(false);
    expect(backend.power.isOff).toBe(true);

    backend.loseTail(seededRng(1));
    expect(backend.power.isOff).toBe(false);
  });
});
