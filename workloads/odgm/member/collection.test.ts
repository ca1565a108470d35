import { setImmediate } from "node:timers/promises";

import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { systemClock, systemRng } from "#workloads/platform/clock/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import { nodeTimers } from "../base/timers.ts";
import { OdgmMetrics } from "../process/metrics.ts";
import { GroupHost } from "../raft/host.ts";
import type { Replica } from "../raft/replica.ts";
import { countedStore } from "../shards/testing/row-beds.ts";
import { ServedCollection, type CollectionHost } from "./collection.ts";
import { groupLinks } from "./group-links.ts";
import { Peers } from "./peers.ts";

const SELF = "store" as MemberId;

async function hostOf(): Promise<CollectionHost> {
  const { store, committer } = await countedStore();
  const common = { store, committer, hasher: xxh3, log: silentLogger };
  const peers = new Peers({ tls: undefined, log: silentLogger });
  const groups = new GroupHost(SELF, {
    ...common,
    links: groupLinks(peers, SELF),
    clock: systemClock,
    timers: nodeTimers,
    rng: systemRng,
    observer: new OdgmMetrics(true),
  });
  return {
    ...common,
    ordinal: 0,
    incarnation: SELF,
    peers,
    groups,
    events: { enabled: true, maxDepth: 1, timeoutMs: 1000 },
    allowExtendedFormat: () => Promise.resolve(),
    onChange: () => undefined,
  };
}

it.each(["Basic", "Raft"])(
  "a %s class that is created again in a grid knows no session of the deleted one",
  async (shardType) => {
    const host = await hostOf();
    const spec = create(CollectionSpecSchema, {
      collection: "shop.A",
      generation: 1n,
      shardType,
      members: [{ id: 1n, ordinal: 0, incarnation: SELF }],
      partitions: [{ members: [1n], founders: shardType === "Raft" ? [SELF] : [] }],
    });
    const classes = [0, 1, 2].map((position) => new ServedCollection(host, position, spec));
    const histories = classes.flatMap(({ shards }) => shards.map(({ mark }) => mark.incarnation));
    for (const one of classes) one.close();
    host.groups.close();
    await host.committer.drain();
    expect(new Set(histories).size).toBe(3);
  },
);

const GROUP = 0 as GroupId;

/** A generation in which the member with the id `holder` has the only replica. */
function specOf(generation: bigint, holder: bigint) {
  return create(CollectionSpecSchema, {
    collection: "shop.A",
    generation,
    shardType: "Raft",
    members: [
      { id: 1n, ordinal: 0, incarnation: SELF },
      { id: 2n, ordinal: 1, incarnation: "other" },
    ],
    partitions: [{ members: [holder], founders: [SELF] }],
  });
}

/** A class whose only replica fails here, and whose partition is then given to another member. */
async function reassignedAfterFailure(host: CollectionHost): Promise<ServedCollection> {
  const served = new ServedCollection(host, 0, specOf(1n, 1n));
  await host.committer.drain();
  host.groups.group(GROUP)?.stateDamaged("a value cannot be read");
  served.apply(specOf(2n, 2n));
  return served;
}

it("a failed replica of a reassigned partition keeps its data, and calls are forwarded", async () => {
  const host = await hostOf();
  const served = await reassignedAfterFailure(host);
  const found = [served.ownerOf(0).kind, host.groups.hasReplica(GROUP)];
  served.close();
  host.groups.close();
  await host.committer.drain();
  expect(found).toEqual(["remote", true]);
});

it("calls are forwarded past a replica of a reassigned partition that fails to open", async () => {
  const host = await hostOf();
  const first = new ServedCollection(host, 0, specOf(1n, 1n));
  await host.committer.drain();
  first.close();
  host.groups.damage = "the store has lost writes";
  const served = new ServedCollection(host, 0, specOf(2n, 2n));
  const found = [served.ownerOf(0).kind, host.groups.group(GROUP)?.standing];
  served.close();
  host.groups.close();
  await host.committer.drain();
  expect(found).toEqual(["remote", "failed"]);
});

it.each([
  { isClosed: false, isHeld: false },
  { isClosed: true, isHeld: true },
])("no replica is open after a confirmed removal: %j", async ({ isClosed, isHeld }) => {
  const host = await hostOf();
  const served = await reassignedAfterFailure(host);
  (host.groups.group(GROUP) as Replica).markRemoved();
  if (isClosed) served.close();
  await setImmediate();
  await host.committer.drain();
  const found = [host.groups.group(GROUP) !== undefined, host.groups.hasReplica(GROUP)];
  served.close();
  host.groups.close();
  await host.committer.drain();
  expect(found).toEqual([false, isHeld]);
});

it("a failed replica that is named again is replaced once its group does without it", async () => {
  const host = await hostOf();
  const served = await reassignedAfterFailure(host);
  served.apply(specOf(3n, 1n));
  const standings = [host.groups.group(GROUP)?.standing];
  const [failed] = served.ownShards;
  (host.groups.group(GROUP) as Replica).markRemoved();
  await setImmediate();
  standings.push(host.groups.group(GROUP)?.standing);
  const isReplaced = served.ownShards.map((shard) => shard !== failed);
  served.close();
  host.groups.close();
  await host.committer.drain();
  expect([standings, isReplaced]).toEqual([["failed", "joining"], [true]]);
});
