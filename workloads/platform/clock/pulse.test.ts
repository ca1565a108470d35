import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { Pulse } from "./pulse.ts";

let pulse: Pulse;
let judged: number[];
let stalledMs: number;

beforeEach(() => {
  jest.useFakeTimers();
  stalledMs = 0;
  jest.spyOn(performance, "now").mockImplementation(() => Date.now() + stalledMs);
  judged = [];
  pulse = new Pulse((quietMs) => judged.push(quietMs));
});

afterEach(() => {
  pulse.stop();
  jest.restoreAllMocks();
  jest.useRealTimers();
});

/** The fake event loop runs its immediates one millisecond after its timers. */
function pass(ms: number): void {
  jest.advanceTimersByTime(ms + 1);
}

describe("the silence of a peer", () => {
  it("grows while nothing is heard, and begins anew with each sign", () => {
    pass(1_000);
    expect(judged.at(-1)).toBe(1_000);
    pulse.heard();
    pass(100);
    expect(judged.at(-1)).toBe(100);
  });

  it("hardly grows by a stall of this process, however long", () => {
    for (let stalls = 0; stalls < 3; stalls += 1) {
      stalledMs += 10_000;
      pass(50);
    }
    expect(judged).toEqual([250, 500, 750]);
  });

  it("is judged after what has arrived was heard", () => {
    pass(950);
    setTimeout(() => pulse.heard(), 49);
    pass(49);
    expect(judged.at(-1)).toBe(0);
  });

  it("is of no interest once it was stopped", () => {
    setTimeout(() => pulse.stop(), 50);
    pass(1_000);
    expect(judged).toEqual([]);
  });
});
