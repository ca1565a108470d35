import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { plain } from "./plain.ts";

const anything = fc.anything({
  // Not `withTypedArray`, which includes arrays of bigints. JSON has no form for those.
  values: [
    fc.boolean(),
    fc.double(),
    fc.string(),
    fc.uint8Array(),
    fc.constantFrom(null, undefined),
  ],
  withDate: true,
  withMap: true,
  withNullPrototype: true,
  withSparseArray: true,
});

describe("plain", () => {
  it("equals a round trip through JSON", async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string(), anything), (value) => {
        // Not `toStrictEqual`, because JSON.parse gives a prototype to objects that had none.
        expect(JSON.stringify(plain({ value }))).toBe(JSON.stringify({ value }));
        expect(plain({ value })).toEqual(JSON.parse(JSON.stringify({ value })));
      }),
    );
  });

  it.each([
    ["undefined members", { a: { b: undefined } }, { a: {} }],
    ["holes", { a: new Array(1) }, { a: [null] }],
    ["dates", { a: new Date(0) }, { a: "1970-01-01T00:00:00.000Z" }],
    ["what is no number", { a: [Number.NaN, -0] }, { a: [null, 0] }],
    ["what says itself what it is", { a: { toJSON: () => 1 } }, { a: 1 }],
  ])("normalizes %s as JSON does", (_, value, want) => {
    expect(plain(value)).toStrictEqual(want);
  });

  it("returns a value that is already plain without copying it", () => {
    const value = { a: [{ b: "c" }, null, true, 1.5] };
    expect(plain(value)).toBe(value);
  });
});
