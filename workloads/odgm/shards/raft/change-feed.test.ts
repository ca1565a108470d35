// The change feed of a follower. test/conformance/s3/index-feed.test.ts restarts real members.
import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import type { RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";

import { raftShard } from "../testing/single-shards.ts";
import type { FeedPosition } from "./change-feed.ts";
import { RaftShard } from "./raft-shard.ts";

const VALUE_BYTES = 10_000;
const sets = [{ key: "k", value: new Uint8Array(VALUE_BYTES) }];
const PUT: ObjectWrite = { kind: "mutate", id: "o", sets, deletes: [], create: false };

/** The feed has room for two batches. */
async function start() {
  const { shard, replicas, settle } = await raftShard(undefined, 2.5 * VALUE_BYTES);
  const [, follower] = replicas;
  assert(follower instanceof RaftShard, "the group has a follower");
  const [{ feed }, { reader }] = [follower, follower.slots];
  assert(feed !== undefined, "a follower has a feed");
  shard.openSession("s", () => undefined);
  return {
    feed,
    write: async (write: ObjectWrite, identity?: RequestIdentity): Promise<FeedPosition> => {
      shard.write(write, { mayGrow: true, view: false, identity }, () => undefined);
      await settle();
      return feed.head("o", reader);
    },
    countAfter: (after: FeedPosition) => feed.read("o", reader, after, Infinity)?.batches.length,
  };
}

it("forgets the oldest batches when its memory is full", async () => {
  const { write, countAfter } = await start();
  const positions = [await write(PUT), await write(PUT), await write(PUT), await write(PUT)];
  expect(positions.map(countAfter)).toEqual([undefined, 2, 1, 0]);
});

it("has a repeated write once, and derives the same head from the state alone", async () => {
  const { feed, write, countAfter } = await start();
  const identity = { kind: "session", session: "s", sequence: 1, settledBelow: 1 } as const;
  const positions = [await write(PUT), await write(PUT, identity), await write(PUT, identity)];
  expect(positions.map(countAfter)).toEqual([1, 0, 0]);
  feed.reset();
  expect(positions.map(countAfter)).toEqual([undefined, 0, 0]);
});

it.each<ObjectWrite>([
  { kind: "delete", id: "o" },
  { ...PUT, id: "other" },
])("has a gap after a $kind of the object $id", async (other) => {
  const { write, countAfter } = await start();
  const positions = [await write(PUT), await write(other), await write(PUT)];
  expect(positions.map(countAfter)).toEqual([undefined, 1, 0]);
});
