import { expect, it } from "@jest/globals";

import { Budget, BUDGET_BYTES, type AttemptKind, type Release } from "./budget.ts";

/** Takes every run slot that the class may have. */
function fill(budget: Budget, kind: AttemptKind, cls: string, bytes = 0): Release[] {
  const taken = [];
  while (budget.hasRoom(kind, cls)) taken.push(budget.take(kind, cls, bytes));
  return taken;
}

it("gives each class its part although another has taken all places", () => {
  const budget = new Budget({ monotonicMs: () => 0 });
  budget.configure([Number.NaN, 128, 64, Number.NaN]);
  const taken = ["a", "b", "c"].map((cls) => fill(budget, "durable", cls));
  expect(taken.map(({ length }) => length)).toEqual([64, 16, 16]);
  for (const [release] of [...taken, ...taken]) release?.();
  expect(["a", "b"].map((cls) => fill(budget, "durable", cls).length)).toEqual([0, 1]);
});

it("is bounded by bytes", () => {
  const budget = new Budget({ monotonicMs: () => 0 });
  expect(fill(budget, "durable", "a", BUDGET_BYTES / 16)).toHaveLength(8);
});

it.each([
  [10, 0.5, 800],
  [10_000, 0.5, 64],
  [500, 0.5, 800],
  [500, 0.95, 64],
])("runs calls of %d ms on a loop with load %d up to %d at once", (durationMs, load, want) => {
  let nowMs = 0;
  const budget = new Budget({ monotonicMs: () => nowMs }, () => load * nowMs);
  let running = fill(budget, "ordinary", "a");
  for (let round = 0; round < 8; round += 1) {
    nowMs += durationMs;
    running = running.flatMap((release) => {
      release();
      return fill(budget, "ordinary", "a");
    });
  }
  expect(running).toHaveLength(want);
});
