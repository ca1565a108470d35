import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";

import { leadersInOrder, replicasLackingFunctions } from "./replicas.ts";

it.each<[string, number[], bigint[], bigint[]]>([
  ["every site runs the function", [0, 1, 2], [3n, 1n, 2n], []],
  ["no site runs it", [], [3n, 1n, 2n], []],
  ["the preferred site lacks it", [0, 1], [1n, 2n, 3n], [3n]],
  ["one site runs it", [1], [2n, 3n, 1n], [3n, 1n]],
])("the order of leaders if %s", (_what, running, want, lacking) => {
  const numbers = [0, 1, 2];
  const spec = create(CollectionSpecSchema, {
    members: numbers.map((number) => ({ id: BigInt(number + 1), ordinal: 256 * number })),
    sites: numbers.map((number) => ({
      number,
      functions: running.includes(number) ? [{ name: "add" }] : [],
    })),
    partitions: [{ partition: 0, members: [3n, 1n, 2n] }],
  });
  expect(leadersInOrder(spec, 0).map(({ id }) => id)).toEqual(want);
  expect(replicasLackingFunctions(spec, 0).map(({ id }) => id)).toEqual(lacking);
});
