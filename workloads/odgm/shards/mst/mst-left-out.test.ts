// An Mst replica that the others continued without, and that a later generation adds again.
import { expect, it } from "@jest/globals";

import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Committer } from "../../storage/committer.ts";
import { MstObjects } from "./mst-objects.ts";
import { MstShard } from "./mst-shard.ts";
import type { ReplicaGroup } from "./replica-group.ts";

const SETTINGS = {
  kinds: new Map(),
  casLocal: true,
  stalenessBoundMs: undefined,
  syncIntervalMs: 60_000,
  isPersistent: true,
  wantsAll: false,
};

/** A group in which no other member answers. */
function group(generation: bigint, since: bigint): ReplicaGroup {
  const rest = { retiring: [], retired: [], send: () => undefined };
  return { generation, founded: 1n, since, members: ["a", "b"], ...rest };
}

/** The replica "a" of the first generation, on an empty store. */
async function openShard() {
  const timers = new VirtualTimers();
  const store = await memoryEngine(timers);
  const observer = { committed: () => undefined };
  const committer = new Committer(store, { observer, log: silentLogger });
  const parts = { partition: 0, number: 1, node: "a", store, committer, log: silentLogger };
  const shard = new MstShard({ ...parts, settings: SETTINGS, group: group(1n, 0n) });
  return { timers, store, committer, shard };
}

it("serves nothing before it has heard the others, and keeps what it had until then", async () => {
  const { timers, store, committer, shard } = await openShard();
  const sets = [{ key: "k", value: new Uint8Array(1) }];
  const write = { kind: "mutate" as const, id: "o", sets, deletes: [], create: true };
  const outcome = () =>
    new Promise<string>((resolve) => {
      shard.write(write, { mayGrow: true, view: false }, ({ kind }) => resolve(kind));
    });
  expect(await outcome()).toBe("done");
  shard.configure(SETTINGS, group(2n, 0n));
  expect(shard.standing.kind).toBe("ready");
  shard.configure(SETTINGS, group(4n, 4n));
  expect([shard.standing.kind, await outcome()]).toEqual(["starting", "refused"]);
  await committer.drain();
  await committer.drain();
  expect(shard.get("o")).toBeUndefined();
  const objects = new MstObjects({
    number: 1,
    store,
    committer,
    time: { clock: timers, timers: { endOfTurn: setImmediate } },
    first: {
      index: 0,
      highWater: 0,
      mark: { ack: 0, cut: 0, joined: true },
      emptying: "no",
      since: 0,
    },
    follower: { objectDurable: () => undefined, countersDurable: () => undefined },
    mayDeliver: () => true,
  });
  expect(objects.aside.map(({ id }) => id)).toEqual(["o"]);
  shard.close();
});

it("refuses a waiting read instead of answering it from the emptied store", async () => {
  const { shard } = await openShard();
  const marks = [{ incarnation: "b", index: 1 }];
  const refusal = new Promise((resolve) => {
    shard.whenReadable({ strong: false, boundMs: undefined, marks, waitMs: 100 }, resolve);
  });
  // The read no longer waits for "b" once that has retired, because the others have its writes.
  shard.configure(SETTINGS, { ...group(4n, 4n), members: ["a", "c"], retired: ["b"] });
  expect(await refusal).toMatchObject({ code: "SHARD_NOT_READY" });
  shard.close();
});
