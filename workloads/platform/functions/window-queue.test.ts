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
  ["new callers first while others give up", "a1- b2 c1510 d1520", 1_500, 1_600, "d1520 c1510 b2"],
  ["a caller twice before old ones", "a1- b2 c1510 c1520", 1_500, 1_600, "c1510 c1520 b2"],
  ["new callers last a second later", "a1- b2 c2510 d2520", 1_500, 2_600, "b2 c2510 d2520"],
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
