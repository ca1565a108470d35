// Tests which writes wait for the disk.
import { describe, expect, it } from "@jest/globals";

import type { Store } from "#workloads/core/grid/store/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Committer } from "../storage/committer.ts";
import { BasicShard } from "./basic/basic-shard.ts";
import { MstShard } from "./mst/mst-shard.ts";
import type { Shard } from "./shard.ts";

/** A store that records which commits asked for a sync, and keeps no data. */
function recording() {
  const syncs: (boolean | undefined)[] = [];
  const store: Store = {
    get: () => undefined,
    scan: () => [],
    commit: (_, options) => {
      syncs.push(options?.sync);
      return Promise.resolve();
    },
    usage: () => ({ liveBytes: 0, fileBytes: 0 }),
    close: () => Promise.resolve(),
  };
  const observer = { committed: () => undefined };
  return { syncs, store, committer: new Committer(store, { observer, log: silentLogger }) };
}

async function write(shard: Shard): Promise<void> {
  const sets = [{ key: "k", value: new Uint8Array(0) }];
  const asked = { kind: "mutate" as const, id: "a", sets, deletes: [], create: true };
  const outcome = await new Promise<{ readonly kind: string }>((resolve) => {
    shard.write(asked, { mayGrow: true, view: false }, resolve);
  });
  expect(outcome.kind).toBe("done");
}

describe.each([true, false])("persistent: %s", (isPersistent) => {
  it("decides whether a Basic shard answers before the disk has a write", async () => {
    const { syncs, store, committer } = recording();
    const place = { partition: 0, number: 0, incarnation: "i" };
    const shard = new BasicShard({ ...place, store, committer });
    shard.isPersistent = isPersistent;
    await write(shard);
    expect(syncs).toEqual([isPersistent]);
  });

  it("decides the same for an Mst shard's writes, but not for its counters", async () => {
    const { syncs, store, committer } = recording();
    const settings = {
      kinds: new Map(),
      casLocal: true,
      stalenessBoundMs: undefined,
      syncIntervalMs: 1_000,
      isPersistent,
      wantsAll: false,
    };
    const group = {
      generation: 1n,
      founded: 1n,
      since: 0n,
      members: ["i"],
      retiring: [],
      retired: [],
      send: () => undefined,
    };
    const parts = { store, committer, log: silentLogger, settings, group };
    const shard = new MstShard({ partition: 0, number: 0, node: "i", ...parts });
    await write(shard);
    expect(syncs.at(-1)).toBe(isPersistent);
    // The clock's high-water mark is always synced.
    expect(syncs.slice(0, -1)).not.toContain(false);
    shard.close();
  });
});
