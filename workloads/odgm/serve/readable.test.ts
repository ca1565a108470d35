import { expect, it } from "@jest/globals";

import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";

import { wishOf, type PartitionRead } from "./readable.ts";

const READERS = {
  client: { call: { headers: {} }, read: { kind: "object", withoutRows: false } },
  method: { call: { headers: {} }, read: { kind: "object", withoutRows: true } },
  function: { call: { headers: { [CALLER_HEADER]: "credential" } }, read: { kind: "value" } },
};

it.each([
  ["Raft", "ReadYourWrites", ["method", "function"]],
  ["Raft", "Strong", ["client", "method", "function"]],
  ["Raft", "BoundedStaleness", []],
  ["Raft", "None", []],
  ["Mst", "ReadYourWrites", []],
])("a %s class with consistency %s is read strongly by %j", (shardType, consistency, want) => {
  const spec = { shardType, resolvedClassJson: JSON.stringify({ consistency }) };
  const at = { collection: { name: "shop.Cart", spec }, partition: 0 };
  const strong = Object.entries(READERS).filter(
    ([, reader]) => wishOf({ ...at, ...reader } as unknown as PartitionRead).strong,
  );
  expect(strong.map(([name]) => name)).toEqual(want);
});
