import { describe, expect, it } from "@jest/globals";

import { BusyPollPolicy } from "./busy-poll.ts";

describe("BusyPollPolicy", () => {
  it("gives polling up when it keeps finding nothing, and tries it now and then", () => {
    const policy = new BusyPollPolicy();
    let polls = 0;
    for (let answer = 0; answer < 2570; answer++) {
      if (!policy.shouldPoll()) continue;
      polls += 1;
      policy.recordPoll(false);
    }
    expect(polls).toBe(16 + 9);
  });

  it("goes on for a client that asks at once", () => {
    const policy = new BusyPollPolicy();
    for (let answer = 0; answer < 1000; answer++) {
      expect(policy.shouldPoll()).toBe(true);
      policy.recordPoll(answer % 10 === 0);
    }
  });
});
