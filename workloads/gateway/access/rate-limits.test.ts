import { expect, it } from "@jest/globals";

import { RateLimits } from "./rate-limits.ts";

const RATE = { perSecond: 2, burst: 3 };

it("admits a burst, then the sustained rate, and saves up no more than a burst", () => {
  const limits = new RateLimits();
  const admitted = (nowMs: number): number =>
    Array.from({ length: 10 }).filter(() => limits.take("a", RATE, nowMs)).length;
  expect([0, 499, 500, 1500, 60_000].map(admitted)).toEqual([3, 0, 1, 2, 3]);
});

it("keeps a bounded number of buckets", () => {
  const limits = new RateLimits(100);
  for (let caller = 0; caller < 10_000; caller += 1) limits.take(String(caller), RATE, 0);
  expect(limits.size).toBeLessThanOrEqual(100);
});

it("forgets full buckets before one that is in use", () => {
  const limits = new RateLimits(100);
  const slow = { perSecond: 1, burst: 1 };
  limits.take("slow", slow, 0);
  for (let caller = 0; caller < 99; caller += 1) limits.take(String(caller), RATE, 0);
  limits.take("new", RATE, 600);
  expect([limits.size, limits.take("slow", slow, 600)]).toEqual([2, false]);
});
