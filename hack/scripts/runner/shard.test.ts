// Tests the division of the real suites.
import { expect, it } from "@jest/globals";

import { runSeconds } from "./schedule.ts";
import { suitesOfShard } from "./shard.ts";
import type { Suite } from "./suite.ts";
import { listSuites } from "./suites.ts";
import { readTree } from "./tree.ts";

const { files } = readTree();
const suites = listSuites(files, 5_000_000);

function divide(all: readonly Suite[], count: number): readonly (readonly Suite[])[] {
  return Array.from({ length: count }, (_, at) => suitesOfShard(all, { index: at + 1, count }));
}

const names = (some: readonly Suite[]): readonly string[] => some.map(({ name }) => name);

it.each([1, 2, 4])("%d shards have each suite once, and take about equally long", (count) => {
  const shards = divide(suites, count);
  expect(names(shards.flat()).toSorted()).toEqual(names(suites).toSorted());
  expect(Math.max(...shards.map(runSeconds))).toBeLessThan((1.1 * runSeconds(suites)) / count);
});

it("starts the shared cluster in few shards", () => {
  const shards = divide(suites, 4);
  const sharing = shards.filter((shard) => shard.some(({ cluster }) => cluster === "shared"));
  expect(sharing.length).toBeLessThan(4);
});

it("does not depend on the new seeds that a machine draws", () => {
  const shard = { index: 2, count: 2 };
  const other = suitesOfShard(listSuites(files, 7), shard);
  expect(names(other)).toEqual(names(suitesOfShard(suites, shard)));
});

it("leaves shards empty if there are more of them than suites", () => {
  expect(divide(suites.slice(0, 1), 3).map(({ length }) => length)).toEqual([1, 0, 0]);
});
