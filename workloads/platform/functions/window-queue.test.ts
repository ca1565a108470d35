import { expect, it } from "@jest/globals";

import { STORED_LANE, WindowQueue } from "./window-queue.ts";

/** A name is a lane, `s` for stored calls, and the time of arrival. `-` marks a withdrawn call. */
function orderOf(names: string, withdrawnAtMs: number, takenAtMs: number): string {
  const queue = new WindowQueue<{ name: string; lane: string; sinceMs: number }>();
  const calls = names.split(" ").map((name) => {
    const lane = name.startsWith("s") ? STORED_LANE : name.slice(0, 1);
    return { name, lane, sinceMs: Number.parseInt(name.slice(1)) };
  });
  const later = calls.filter(({ sinceMs }) => sinceMs > Math.max(100, withdrawnAtMs));
  for (const call of calls) if (!later.includes(call)) queue.add(call, call.sinceMs);
  for (const call of calls) if (call.name.endsWith("-")) queue.withdraw(call, withdrawnAtMs);
  for (const call of later) queue.add(call, call.sinceMs);
  const order = Array.from({ length: queue.size }, () => queue.take(takenAtMs)?.name);
  expect([queue.size, queue.take(takenAtMs)]).toEqual([0, undefined]);
  return order.join(" ");
}

it.each([
  ["a burst in the order of its arrival", "a1 a3 a2", 0, 60_000, "a1 a2 a3"],
  ["callers in turn", "a1 a2 a3 b4 c5 b6", 0, 0, "a1 b4 c5 a2 b6 a3"],
  ["the newest call while callers give up", "a1- a2 a4 a3", 1_500, 1_600, "a4 a3 a2"],
  ["in order again a second later", "a1- a2 a3", 1_500, 2_500, "a2 a3"],
  ["in order after a caller has left at once", "a1- a2 a3", 50, 60, "a2 a3"],
  ["the other callers in order", "a1- a2 a3 b4 b5", 1_500, 1_600, "a3 b4 a2 b5"],
  ["a few callers in turn, old or not", "a1- b2 c1510 c1520 b3", 1_500, 1_600, "b2 c1510 b3 c1520"],
  ["stored calls last and in order", "s1- s2 s3 a4", 1_500, 1_600, "a4 s2 s3"],
  [
    "a stored call in eight",
    "s0 s1 a2 a3 a4 a5 a6 a7 a8 a9",
    0,
    0,
    "a2 a3 a4 a5 a6 a7 a8 s0 a9 s1",
  ],
])("serves %s", (_, names, withdrawnAtMs, takenAtMs, order) => {
  expect(orderOf(names, withdrawnAtMs, takenAtMs)).toBe(order);
});

it("lets an old call step back only while callers give up", () => {
  const queue = new WindowQueue<{ lane: string; sinceMs: number }>();
  const at = (sinceMs: number, lane = "a") => ({ lane, sinceMs });
  const [lost, calls] = [at(0), [at(1), at(1_400), at(0, STORED_LANE)]];
  for (const call of calls) queue.add(call, call.sinceMs);
  const stepBack = (): boolean[] => calls.map((call) => queue.withdrawIfPassedOver(call, 1_500));
  expect(stepBack()).toEqual([false, false, false]);
  queue.add(lost, 0);
  queue.withdraw(lost, 1_500);
  expect(stepBack()).toEqual([true, false, false]);
});

/** A hundred lanes with one call each, of which the first was given up at 1,500 ms. */
function crowded(): WindowQueue<{ lane: string; sinceMs: number }> {
  const queue = new WindowQueue<{ lane: string; sinceMs: number }>();
  const crowd = Array.from({ length: 100 }, (_, at) => ({ lane: `c${at}`, sinceMs: at }));
  for (const call of crowd) queue.add(call, call.sinceMs);
  for (const call of crowd.slice(0, 1)) queue.withdraw(call, 1_500);
  return queue;
}

it("serves the latest of a crowd while callers give up, and then in order again", () => {
  const queue = crowded();
  const take = (count: number, nowMs = 1_500) =>
    Array.from({ length: count }, () => queue.take(nowMs)?.lane);
  expect([take(16).at(0), ...take(2)]).toEqual(["c84", "c83", "c82"]);
  queue.add({ lane: "late", sinceMs: 0 }, 1_500);
  queue.add({ lane: "c1", sinceMs: 1_500 }, 1_500);
  expect([...take(1), ...take(2, 2_500)]).toEqual(["c1", "late", "c2"]);
});

it("lets no heavy caller keep a crowd from its turns", () => {
  const queue = crowded();
  for (let call = 0; call < 500; call += 1) queue.add({ lane: "heavy", sinceMs: 1_500 }, 1_500);
  const served = Array.from({ length: 200 }, () => queue.take(1_500)?.lane);
  expect(new Set(served).size).toBe(100);
});
