import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { NO_DATA } from "#workloads/rawstor/index.ts";

import { RequestSlots } from "./request-slots.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function start() {
  const results: string[] = [];
  const slots = new RequestSlots(100, ({ unique }, error) => {
    results.push(`${String(unique)} ${error?.message ?? "ok"}`);
  });
  const take = (unique: bigint) => Object.assign(slots.take(), { unique, kind: "write" });
  return { results, take };
}

it("a reused slot gets the whole time limit for its new request", () => {
  const { results, take } = start();
  const first = take(1n);
  jest.advanceTimersByTime(60);
  first.complete(undefined, NO_DATA);
  expect(take(2n)).toBe(first);
  jest.advanceTimersByTime(99);
  expect(results).toEqual(["1 ok"]);
  jest.advanceTimersByTime(1);
  expect(results).toEqual(["1 ok", "2 write took longer than 100 ms"]);
});

it("the late result of a request that timed out answers no other request", () => {
  const { results, take } = start();
  const late = take(1n);
  jest.advanceTimersByTime(100);
  expect(take(2n)).not.toBe(late);
  late.complete(undefined, NO_DATA);
  expect(take(3n)).not.toBe(late);
  expect(results).toEqual(["1 write took longer than 100 ms"]);
});
