import { expect, test } from "@jest/globals";

import { nearestName } from "./nearest.ts";

const known = ["name", "partition_count", "replica_count", "shard_type", "options", "invocations"];

test.each([
  ["partitions", "partition_count"],
  ["partitionCount", "partition_count"],
  ["replicas", "replica_count"],
  ["nmae", "name"],
  ["shardType", "shard_type"],
  ["option", "options"],
  ["colour", undefined],
  ["", undefined],
])("%s may mean %s", (name, want) => {
  expect(nearestName(name, known)).toBe(want);
});
