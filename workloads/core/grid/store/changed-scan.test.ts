import { expect, it, jest } from "@jest/globals";
import * as fc from "fast-check";

import { ChangeMap } from "./changed-scan.ts";

const textOf = (number: number): string => String(number).padStart(5, "0");

it("lists the changed keys of a range in order, while its index comes and goes", async () => {
  const run = fc.record({ isSet: fc.boolean(), first: fc.nat(300), count: fc.nat(200) });
  const step = fc.record({ run, start: fc.nat(500), end: fc.nat(500) });
  const property = fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
    const [changes, model] = [new ChangeMap<number>(), new Set<string>()];
    for (const { run, start, end } of steps) {
      for (let number = run.first + run.count; number >= run.first; number -= 1) {
        if (run.isSet) changes.set(textOf(number), number);
        else changes.delete(textOf(number));
        model[run.isSet ? "add" : "delete"](textOf(number));
      }
      const want = [...model].filter((key) => key >= textOf(start) && key < textOf(end)).sort();
      expect(changes.keysIn(textOf(start), textOf(end))).toEqual(want);
    }
  });
  await fc.assert(property, { seed: 1 });
});

it("does not go through all changes for each scan", () => {
  const changes = new ChangeMap<number>();
  for (let number = 0; number < 1_000; number += 1) changes.set(textOf(number), number);
  const listings = jest.spyOn(Map.prototype, "keys");
  const found = [1_000, 1_001, 1_002].map((number) => {
    changes.set(textOf(number), number);
    return changes.keysIn(textOf(number), textOf(number + 1));
  });
  const { length } = listings.mock.calls;
  listings.mockRestore();
  expect(found).toEqual([["01000"], ["01001"], ["01002"]]);
  expect(length).toBe(1);
});
