import { describe, expect, it } from "@jest/globals";

import { Wakefulness } from "./wakefulness.ts";

describe("Wakefulness", () => {
  it("gives polling up when it keeps finding nothing, and tries it now and then", () => {
    const awake = new Wakefulness();
    let polls = 0;
    for (let answer = 0; answer < 2570; answer++) {
      if (!awake.isWorthIt()) continue;
      polls += 1;
      awake.ended(false);
    }
    expect(polls).toBe(16 + 9);
  });

  it("goes on for a client that asks at once", () => {
    const awake = new Wakefulness();
    for (let answer = 0; answer < 1000; answer++) {
      expect(awake.isWorthIt()).toBe(true);
      awake.ended(answer % 10 === 0);
    }
  });
});
