import { expect, it } from "@jest/globals";

import { backoffMs } from "./backoff.ts";

const POLICY = { baseMs: 100, maxMs: 1_000 };

it("doubles up to the limit", () => {
  const delays = [0, 1, 3, 4, 5_000].map((attempt) => backoffMs(POLICY, attempt));
  expect(delays).toEqual([100, 200, 800, 1_000, 1_000]);
});

it("spreads a delay over its upper half", () => {
  const delays = [0, 0.5, 1].map((drawn) => backoffMs(POLICY, 2, { next: () => drawn }));
  expect(delays).toEqual([200, 300, 400]);
});

it("stays 0 for a base of 0", () => {
  expect(backoffMs({ baseMs: 0, maxMs: Infinity }, 5_000)).toBe(0);
});
