import { expect, it } from "@jest/globals";

import { messageOf, Tally } from "./tally.ts";

it("lets no repeated or foreign message make up for a lost one, and times only the later ones", () => {
  const tally = new Tally({ clients: 2, first: 10, timedFrom: 11, count: 2 });
  const [early = "", timed = ""] = [0, 100].map((nowMs) => messageOf(tally.sent(nowMs), 3));
  tally.received(0, `[${early},${timed}]`, 107);
  tally.received(1, `[${early},${early},${messageOf(9, 3)},${messageOf(12, 3)}]`, 500);
  tally.received(1, ": heartbeat", 600);
  const { deliveries, missing, surplus, frames, latency } = tally;
  expect({ deliveries, missing, surplus, frames }).toEqual({
    deliveries: 3,
    missing: 1,
    surplus: 3,
    frames: 2,
  });
  expect([latency.count, latency.longestMs]).toEqual([1, 7]);
});
