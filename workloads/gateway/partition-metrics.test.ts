import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { ClsRoutingSchema } from "#api/gen/oprc-route_pb.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { PartitionMetrics } from "./partition-metrics.ts";
import { indexClass, type ClassRoute } from "./routing/class-route.ts";

const CALLS = 40_000;

/** A class with one partition, and its metrics after {@link CALLS} calls. */
function called(callOf: (index: number) => { readonly object: string; readonly fn: string }) {
  const functions = [{ name: "add" }, { name: "pure", stateless: true }];
  const indexed = indexClass(create(ClsRoutingSchema, { name: "p.C", partitions: 1, functions }));
  if (indexed.kind !== "ok") throw new Error(indexed.problem);
  const table: ClassRoute[] = [{ ...indexed.route, slots: new Uint32Array(4096) }];
  const registry = new Registry();
  let state = 1;
  const metrics = new PartitionMetrics(registry, xxh3, () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  });
  metrics.watch(() => table);
  for (const route of table) {
    for (let index = 0; index < CALLS; index += 1) metrics.count(route, callOf(index));
  }
  const shares = async (): Promise<readonly number[]> =>
    (await registry.getMetricsAsJSON()).flatMap(({ values }) =>
      values.map(({ value }) => value / CALLS),
    );
  return { table, shares };
}

it.each([
  { name: "one object under two spellings", objectOf: (i: number) => (i % 2 ? "a" : "A"), same: 1 },
  { name: "16 objects in turn", objectOf: (i: number) => `o${i % 16}`, same: 0.03 },
  { name: "a new object each", objectOf: (i: number) => `o${i}`, same: 0 },
])("estimates calls of $name", async ({ objectOf, same }) => {
  const { shares, table } = called((index) => ({ object: objectOf(index), fn: "add" }));
  expect(await shares()).toEqual([expect.closeTo(1, 1), expect.closeTo(same, 1)]);
  table.pop();
  expect(await shares()).toEqual([]);
});

it("counts no calls that reach no object", async () => {
  expect(await called(() => ({ object: "a", fn: "pure" })).shares()).toEqual([]);
  expect(await called(() => ({ object: "", fn: "" })).shares()).toEqual([]);
});
