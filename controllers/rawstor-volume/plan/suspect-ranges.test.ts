import { expect, it } from "@jest/globals";

import type { ObjectDamage } from "#api/rawstor/v1alpha1/index.ts";

import { suspectRangesOf } from "./suspect-ranges.ts";

const BASE = { id: "v", blocks: 1, since: "2030-01-01T00:00:00Z" };
const at = (...offsets: number[]): ObjectDamage[] => [
  { ...BASE, ranges: offsets.map((offset) => ({ offset, lengthBytes: 4 })) },
];
const sixteen = Array.from({ length: 16 }, (_, n) => n * 10);
const others = Array.from({ length: 32 }, (_, n) => ({ ...BASE, id: `other-${n}` }));

it.each([
  ["no copy", [], undefined],
  ["one sound copy", [at(0), []], undefined],
  ["damage in different places", [at(0), at(4)], undefined],
  ["common damage", [at(0, 20), at(2, 40)], [[2, 2]]],
  ["a full list of ranges", [at(...sixteen), at(500)], [[500, 4]]],
  ["a full list of objects", [others, at(8)], [[8, 4]]],
  ["a target that lists no ranges", [[BASE]], [[0, 1000]]],
])("%s", (_name, reports, expected) => {
  const ranges = suspectRangesOf({ id: "v", sizeBytes: 1000 }, reports);
  expect(ranges?.map(({ offset, lengthBytes }) => [offset, lengthBytes])).toEqual(expected);
});

it("covers the rest with its last range", () => {
  const wide = sixteen.slice(0, 14).map((offset) => ({ offset: offset + 3, lengthBytes: 8 }));
  const reports = [at(...sixteen), [{ ...BASE, ranges: wide }]];
  expect(suspectRangesOf({ id: "v", sizeBytes: 1000 }, reports)?.slice(15)).toEqual([
    { offset: 80, lengthBytes: 61 },
  ]);
});
