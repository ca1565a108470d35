// Tests a page that begins after more deleted objects than one step can skip.
import { create } from "@bufbuild/protobuf";
import { expect, it, jest } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";

import { BasicShard } from "../shards/basic/basic-shard.ts";
import { SKIPPED_MAX } from "../shards/listing.ts";
import { countedStore } from "../shards/testing/row-beds.ts";
import { listHere, type ObjectListing } from "./listings.ts";
import { decodePage, encodePage } from "./pages.ts";

const OPTIONS = { mayGrow: true, view: false };

async function listed({ timeoutMs = 600_000, isServed = true, mayBeShort = false }) {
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
    isRebalancing: true,
    refusalOfSpans: () => undefined,
  };
  const page = { prefix: "", after: undefined, limit: 2, mayBeShort };
  // Of a call and a collection, a listing needs only these fields.
  const listing = { call: { timeoutMs, headers: {} }, collection, page, shard };
  traffic.records = 0;
  const reads = jest.spyOn(shard, "whenReadable");
  const found = new Promise<unknown>((resolve) => {
    listHere(listing as unknown as ObjectListing, resolve);
  });
  const readInFirstTurn = traffic.records;
  return { readInFirstTurn, found: await found, wishes: reads.mock.calls.map(([wish]) => wish) };
}

it("a listing continues in later turns until its page is full", async () => {
  const { readInFirstTurn, found } = await listed({});
  expect(found).toMatchObject({ items: [{ id: "a" }, { id: "y" }], resumeAfter: undefined });
  expect(readInFirstTurn).toBe(SKIPPED_MAX + 1);
});

it("a strong listing asks the other replicas only once, however many steps it takes", async () => {
  const { wishes } = await listed({});
  expect(wishes.map(({ strong }) => strong)).toEqual([true, false, false, false]);
});

it.each([
  [{ timeoutMs: 0 }, "DEADLINE_EXCEEDED"],
  [{ isServed: false }, "SHARD_NOT_READY"],
])("a listing with %j fails with %s instead of giving a short page", async (given, code) => {
  expect((await listed(given)).found).toMatchObject({ code });
});

it("a page that may be short ends with its position when its time runs out", async () => {
  const { found } = await listed({ timeoutMs: 0, mayBeShort: true });
  expect(found).toMatchObject({
    items: [{ id: "a" }],
    resumeAfter: expect.stringMatching(/^gone/),
  });
});

it.each([
  { limit: 9, ids: "abc", resumeAfter: "d" },
  { limit: 3, ids: "abc", resumeAfter: undefined },
])("a merged page of $limit ends where the first short one does", ({ limit, ids, resumeAfter }) => {
  const pageOf = (names: string, end?: string) => {
    const items = names.split("").map((id) => ({ id, version: 1, entryCount: 0 }));
    return { items, resumeAfter: end };
  };
  const pages = [pageOf("af", "g"), pageOf("b", "d"), pageOf("cez")];
  const page = { prefix: "", after: undefined, limit };
  const merged = encodePage(pages, page);
  expect(decodePage(merged, page)).toEqual(pageOf(ids, resumeAfter));
});
