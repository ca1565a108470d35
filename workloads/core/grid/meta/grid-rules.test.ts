import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import { checkSpec, checkTransition } from "./rules.ts";

const members = [{ id: 1n, ordinal: 0, incarnation: "a" }];

function classOf(collection: string, partitions = 1): CollectionSpec {
  return create(CollectionSpecSchema, {
    collection,
    generation: 1n,
    partitioning: "Explicit",
    shardType: "Basic",
    members,
    partitions: Array.from({ length: partitions }, (_, partition) => ({
      partition,
      members: [1n],
    })),
  });
}

type Classes = readonly (readonly [number, string, number?])[];

function gridOf(nextPosition: number, classes: Classes): CollectionSpec {
  const entries = classes.map(([position, name, count]) => ({
    position,
    spec: classOf(name, count),
  }));
  const grid = { nextPosition, classes: entries };
  return create(CollectionSpecSchema, {
    collection: "shop._grid.main",
    package: "shop",
    members,
    grid,
  });
}

it.each<[number, Classes, string | undefined]>([
  [0, [], undefined],
  [
    2047,
    [
      [0, "shop.A"],
      [2046, "shop.B"],
    ],
    undefined,
  ],
  [2048, [], "2048 positions"],
  [1, [[1, "shop.A"]], "position 1 is taken"],
  [
    2,
    [
      [0, "shop.A"],
      [0, "shop.B"],
    ],
    "position 0 is taken",
  ],
  [
    2,
    [
      [0, "shop.A"],
      [1, "shop.A"],
    ],
    "listed twice",
  ],
  [1, [[0, "bank.A"]], "does not belong to package shop"],
  [1, [[0, "shop.A", 0]], "class shop.A: 0 partitions"],
])("a grid with next position %d and classes %j: %s", (next, classes, want) => {
  expect(checkSpec(gridOf(next, classes))?.message).toEqual(want && expect.stringContaining(want));
});

it.each<[number, Classes, string | undefined]>([
  [
    4,
    [
      [2, "shop.B", 2],
      [3, "shop.A"],
    ],
    undefined,
  ],
  [3, [[1, "shop.C"]], "position 1 was given to another class"],
  [3, [[0, "shop.B", 2]], "position 0 was given to another class"],
  [1, [[0, "shop.A"]], "never used again"],
  [3, [[2, "shop.B", 1]], "class shop.B: removing partitions"],
])("after A at 0 and B at 2, next position %d and classes %j: %s", (next, classes, want) => {
  const current = gridOf(3, [
    [0, "shop.A"],
    [2, "shop.B", 2],
  ]);
  const problem = checkTransition(current, gridOf(next, classes));
  expect(problem?.message).toEqual(want && expect.stringContaining(want));
});

it("a grid does not become a collection", () => {
  expect(checkTransition(gridOf(0, []), classOf("shop._grid.main"))?.reason).toBe("UNSUPPORTED");
});
