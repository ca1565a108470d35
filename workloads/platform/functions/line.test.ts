import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { Line } from "./line.ts";

it("lets in as many as may run, in the order in which they came", () => {
  const line = new Line();
  const begun: number[] = [];
  const ends: (() => void)[] = [];
  const take = (name: number): (() => void) | undefined =>
    line.take(2, (end) => {
      begun.push(name);
      ends.push(end);
    });
  const leave = [1, 2, 3, 4, 5].map(take);
  expect(begun).toEqual([1, 2]);
  leave[2]?.();
  ends[0]?.();
  ends[0]?.();
  expect(begun).toEqual([1, 2, 4]);
  leave[0]?.();
  ends[1]?.();
  expect(begun).toEqual([1, 2, 4, 5]);
});

it("refuses a call when too many are waiting", () => {
  const line = new Line(1);
  const ends: (() => void)[] = [];
  const take = () => line.take(1, (end) => ends.push(end));
  expect([take(), take(), take()].map((leave) => leave === undefined)).toEqual([
    false,
    false,
    true,
  ]);
  ends[0]?.();
  expect(take()).toBeDefined();
});

it("never exceeds its limit and strands no call, in any sequence of events", async () => {
  const steps = fc.array(fc.tuple(fc.constantFrom("take", "end", "leave"), fc.nat(20)));
  await fc.assert(
    fc.property(steps, fc.integer({ min: 1, max: 3 }), (all, max) => {
      const line = new Line();
      const running = new Set<() => void>();
      const waiting = new Map<number, () => void>();
      all.forEach(([step, which], at) => {
        if (step === "take") {
          let isBegun = false;
          const leave = line.take(max, (end) => {
            isBegun = true;
            waiting.delete(at);
            running.add(end);
          });
          if (!isBegun && leave !== undefined) waiting.set(at, leave);
        } else if (step === "end") {
          const end = [...running][which % Math.max(1, running.size)];
          if (end !== undefined) running.delete(end);
          end?.();
        } else {
          const [name, leave] = [...waiting][which % Math.max(1, waiting.size)] ?? [-1, undefined];
          waiting.delete(name);
          leave?.();
        }
        expect(running.size).toBeLessThanOrEqual(max);
        expect(waiting.size === 0 || running.size === max).toBe(true);
      });
    }),
  );
});
