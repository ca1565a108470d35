import { expect, it } from "@jest/globals";

import { VirtualClock } from "./virtual-clock.ts";

/** A clock with one timer per delay. Each timer that fires notes its index and the time. */
function clockWith(delays: readonly number[]) {
  const clock = new VirtualClock();
  const fired: string[] = [];
  const cancels = delays.map((ms, at) =>
    clock.after(ms, () => fired.push(`${at} at ${clock.nowMs}`)),
  );
  const pass = (untilMs: number): readonly string[] => {
    while (clock.fire(untilMs) !== undefined);
    return fired.splice(0);
  };
  return { clock, cancels, pass };
}

it("fires timers by due time, and those of one time in the order of setting", () => {
  const { clock, pass } = clockWith([20, 10, 20, 0, 21, -5, 10]);
  expect(pass(20)).toEqual(["5 at 0", "3 at 0", "1 at 10", "6 at 10", "0 at 20", "2 at 20"]);
  expect([clock.waiting, clock.next(20), clock.next(21)?.order]).toEqual([1, undefined, 4]);
});

it("cancels only its own timer, also if it is cancelled twice or has fired", () => {
  const { clock, cancels, pass } = clockWith([5, 10, 10, 10]);
  expect(pass(5)).toEqual(["0 at 5"]);
  for (const at of [0, 2, 2]) cancels[at]?.();
  expect(clock.waiting).toBe(2);
  expect(pass(Infinity)).toEqual(["1 at 10", "3 at 10"]);
});

it("fires an overdue timer without going back in time", () => {
  const { clock, pass } = clockWith([10]);
  clock.nowMs = 50;
  expect(pass(50)).toEqual(["0 at 50"]);
});
