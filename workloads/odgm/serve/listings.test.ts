// A page that lies behind more deleted objects than one step skips.
import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";

import { BasicShard } from "../shards/basic/basic-shard.ts";
import { SKIPPED_MAX } from "../shards/listing.ts";
import { countedStore } from "../shards/testing/row-beds.ts";
import type { ObjectListing } from "./listings.ts";
import { listHere } from "./listings.ts";

const OPTIONS = { mayGrow: true, view: false };

async function listed({ timeoutMs = 600_000, isServed = true }) {
  const { store, committer, traffic } = await countedStore();
  const shard = new BasicShard({ partition: 0, number: 0, incarnation: "i", store, committer });
  const gone = Array.from({ length: 3 * SKIPPED_MAX }, (_, at) => `gone${at}`);
  for (const id of ["a", ...gone, "y", "z"]) {
    shard.write({ kind: "mutate", id, sets: [], deletes: [], create: true }, OPTIONS, () => {});
  }
  for (const id of gone) shard.write({ kind: "delete", id }, OPTIONS, () => {});
  await committer.drain();
  const collection = {
    spec: create(CollectionSpecSchema),
    shards: isServed ? [shard] : [],
    refusalOfSpans: () => undefined,
  };
  const page = { prefix: "", after: undefined, limit: 2 };
  // Of a call and a collection, a listing needs only these fields.
  const listing = { call: { timeoutMs, headers: {} }, collection, page, shard };
  traffic.records = 0;
  const found = new Promise<unknown>((resolve) => {
    listHere(listing as unknown as ObjectListing, resolve);
  });
  const readInFirstTurn = traffic.records;
  return { readInFirstTurn, found: await found };
}

it("a listing continues in later turns until its page is full", async () => {
  const { readInFirstTurn, found } = await listed({});
  expect(found).toMatchObject([{ id: "a" }, { id: "y" }]);
  expect(readInFirstTurn).toBe(SKIPPED_MAX + 1);
});

it.each([
  [{ timeoutMs: 0 }, "DEADLINE_EXCEEDED"],
  [{ isServed: false }, "SHARD_NOT_READY"],
])("a listing with %j fails with %s instead of giving a short page", async (given, code) => {
  expect((await listed(given)).found).toMatchObject({ code });
});
