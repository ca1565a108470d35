import { describe, expect, it } from "@jest/globals";

import { keepersOf, membersBetween, planLayer, type ChainLayer } from "./layer-chain.ts";
import type { NewLayer } from "./layer-port.ts";

const chain: readonly ChainLayer[] = [
  { name: "a", sequence: 10, sizeBytes: 100, state: "complete" },
  { name: "b", sequence: 20, sizeBytes: 100, state: "deleting" },
  { name: "c", sequence: 30, sizeBytes: 200, state: "filling" },
  { name: "d", sequence: 40, sizeBytes: 200, state: "deleting" },
];

function namesOf(layers: readonly ChainLayer[]): string {
  return layers.map(({ name }) => name).join("");
}

describe("planLayer", () => {
  const wanted: NewLayer = { name: "n", sequence: 50, sizeBytes: 200, state: "complete" };
  const cases: readonly { given: Partial<NewLayer>; want: number | string }[] = [
    { given: {}, want: 4 },
    { given: { sequence: 40 }, want: 4 },
    { given: { sequence: 15, state: "filling" }, want: 1 },
    { given: { sequence: 5, sizeBytes: 100, state: "filling" }, want: 0 },
    { given: { name: "a", sequence: 10, sizeBytes: 100, state: "filling" }, want: "exists" },
    { given: { name: "a" }, want: "another sequence" },
    { given: { name: "b" }, want: "being deleted" },
    { given: { name: "c", sequence: 30 }, want: "still being filled" },
    { given: { sequence: 30 }, want: "layer c has it" },
    { given: { sequence: 35 }, want: "newer than layer d" },
    { given: { sizeBytes: 100 }, want: "from 200 to 300" },
    { given: { sequence: 5, state: "filling" }, want: "from 0 to 100" },
  ];
  it.each(cases)("$given: $want", ({ given, want }) => {
    const plan = planLayer(chain, 300, Object.assign({}, wanted, given));
    if (typeof want === "number") expect(plan).toEqual({ kind: "insert", index: want });
    else expect(JSON.stringify(plan)).toContain(want);
  });
});

it("keepersOf passes layers that are being deleted, and stops at the first other one", () => {
  expect([0, 1, 2, 3, 4].map((index) => namesOf(keepersOf(chain, index)))).toEqual([
    "",
    "a",
    "ba",
    "c",
    "dc",
  ]);
  expect(keepersOf(chain.slice(1), 1)).toEqual([]);
});

it("membersBetween takes the live object for a base that is gone, deleting or not newer", () => {
  const bases = ["c", "b", "gone", "a", undefined];
  expect(bases.map((base) => namesOf(membersBetween(chain, 0, base)))).toEqual([
    "ab",
    "abcd",
    "abcd",
    "abcd",
    "abcd",
  ]);
});
