import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { reviewLimits, ReviewQueue } from "./review-queue.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Queues reviews for one address. Each review writes to a log when it starts. */
function flood(queue: ReviewQueue, count: number, review: () => Promise<void>) {
  const seen = { started: 0, refused: 0 };
  for (let n = 0; n < count; n++) {
    const counted = (): Promise<void> => {
      seen.started += 1;
      return review();
    };
    queue.run("flood", counted).catch(() => (seen.refused += 1));
  }
  return seen;
}

it("bounds the reviews that run and those that wait while the API server hangs", async () => {
  const { running, waiting } = reviewLimits;
  const seen = flood(new ReviewQueue(), 2000, () => new Promise(() => undefined));
  await jest.advanceTimersByTimeAsync(5000);
  expect(seen).toEqual({ started: running, refused: 2000 - running - waiting });
});

it("keeps the rate, also with reviews that fail at once", async () => {
  const seen = flood(new ReviewQueue(), 1000, () => Promise.reject(new Error("forged")));
  await jest.advanceTimersByTimeAsync(2000);
  expect(seen.started).toBeGreaterThanOrEqual(2 * reviewLimits.perSecond);
  expect(seen.started).toBeLessThan(2.2 * reviewLimits.perSecond);
});

it("gives another address the next turn but one, although a flood has filled the queue", async () => {
  const queue = new ReviewQueue();
  const seen = flood(queue, 2000, () => Promise.resolve());
  const valid = queue.run("node", () => Promise.resolve(seen.started));
  flood(queue, 2000, () => Promise.resolve());
  await jest.advanceTimersByTimeAsync(1000);
  expect(await valid).toBeLessThanOrEqual(reviewLimits.running + 1);
});
