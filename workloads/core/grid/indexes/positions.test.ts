import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { INDEXED_CHARACTERS, type Query } from "#api/workload/oaas/classes/indexes.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";

import { planQuery, positionOf } from "./positions.ts";

const INDEX = { fields: ["a", "b"], initial: ["null", "null"] };
const unit = fc.constantFrom("\0", "\u0001", "\u0002", ":", "~", "é", "\uffff", "😀");
const short = fc.string({ unit, maxLength: 3 });
const long = short.map((end) => "x".repeat(INDEXED_CHARACTERS - 1) + end);
const number = fc.double({ noNaN: true, noDefaultInfinity: true });
const planOf = (where: Query["where"]) => planQuery({ index: "i", where, reverse: false }, INDEX);

describe("positions", () => {
  it("sort like numbers and short texts, before any later field or id counts", async () => {
    const pairs = fc.oneof(fc.tuple(number, number), fc.tuple(short, short));
    await fc.assert(
      fc.property(pairs, ([a, b]) => {
        const want = typeof a === "string" ? compareText(a, String(b)) : a - Number(b);
        const found = compareText(positionOf([a, "z"], "z"), positionOf([b, ""], ""));
        expect(found >= 0).toBe(want >= 0);
      }),
      { seed: 1, numRuns: 2_000 },
    );
  });

  it("are in the range of every query that matches them, and of no other if they are whole", async () => {
    const value = fc.oneof(short, long, fc.integer({ min: -2, max: 2 }), fc.boolean());
    const bound = fc.constantFrom("gt", "gte", "lt", "lte");
    await fc.assert(
      fc.property(value, fc.option(value), bound, value, (a, b, name, limit) => {
        const plan = planOf({ a, b: { [name]: limit } });
        if (typeof plan === "string") throw new Error(plan);
        const position = positionOf([a, b], "\u{10ffff}");
        const isIn = compareText(plan.start, position) <= 0 && compareText(position, plan.end) < 0;
        const isCut = String(limit).length >= INDEXED_CHARACTERS;
        if (plan.matches([a, b]) || !isCut) expect(isIn).toBe(plan.matches([a, b]));
      }),
      { seed: 2, numRuns: 5_000 },
    );
  });

  it("leave the end of a long text to the filter", () => {
    const start = "x".repeat(INDEXED_CHARACTERS);
    const plan = planOf({ a: `${start}1` });
    const matches = (end: string) => typeof plan !== "string" && plan.matches([start + end, 0]);
    expect([matches("1"), matches("2")]).toEqual([true, false]);
  });
});

it.each([
  [{ c: 1 }, "cannot name c"],
  [{ b: 1 }, "must also name a"],
  [{ b: 1, a: { gt: 1 } }, "cannot name a field after the range of a"],
])("an index cannot serve %j", (where, problem) => {
  expect(planOf(where)).toBe(`index i has the fields a, b, so where ${problem}`);
});
