// Replicas of an Mst partition after a wrong clock has been corrected.
import { expect, it, jest } from "@jest/globals";

import { timeOfMs } from "#workloads/core/grid/merge/index.ts";
import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import type { Timers } from "../../base/timers.ts";
import { Committer } from "../../storage/committer.ts";
import { MstRemains } from "./mst-remains.ts";
import { MstShard } from "./mst-shard.ts";
import type { ReplicaGroup } from "./replica-group.ts";

const DAY_MS = 86_400_000;
const EPOCH_MS = 1_800_000_000_000;
const SYNC_MS = 20_000;
const SETTINGS = {
  kinds: new Map(),
  casLocal: true,
  stalenessBoundMs: undefined,
  syncIntervalMs: SYNC_MS,
  isPersistent: true,
  wantsAll: false,
};

/** Replicas that begin cut off from each other, each with a clock that is ahead by its error. */
class Replicas {
  readonly time = new VirtualTimers();
  readonly shards = new Map<string, MstShard>();
  readonly stores = new Map<string, Awaited<ReturnType<typeof memoryEngine>>>();
  awaitsClock = false;
  isCut = true;
  errorsMs: Readonly<Record<string, number>> = {};

  async start(errorsMs: Readonly<Record<string, number>>): Promise<this> {
    this.errorsMs = errorsMs;
    const members = Object.keys(errorsMs);
    for (const node of members) await this.open(node, members);
    await this.time.pass(2 * SYNC_MS);
    return this;
  }

  /** Corrects all clocks, and lets the replicas synchronize. */
  async correct(): Promise<void> {
    this.errorsMs = {};
    this.isCut = false;
    this.awaitsClock = false;
    await this.time.pass(2 * SYNC_MS);
  }

  async write(node: string, key: string, ttlMs: number): Promise<void> {
    const sets = [{ key, value: new Uint8Array(0) }];
    let kind: string | undefined;
    this.shards
      .get(node)
      ?.write(
        { kind: "mutate", id: "o", sets, deletes: [], create: true, terms: { ttlMs } },
        { mayGrow: true, view: false },
        (outcome) => (kind = outcome.kind),
      );
    await this.time.pass(100);
    expect(kind).toBe("done");
  }

  /** The keys of the object's entries on each replica. */
  get keys(): readonly (string | undefined)[] {
    const objects = [...this.shards.values()].map((shard) => shard.get("o"));
    return objects.map((object) => object?.entries.map(({ key }) => key).join());
  }

  /** Stops the replica and starts it again on the same store. */
  async restart(node: string, { isDamaged = false } = {}): Promise<MstShard> {
    this.shards.get(node)?.close();
    await this.time.pass(100);
    const shard = await this.open(node, [...this.shards.keys()], isDamaged);
    await this.time.pass(100);
    return shard;
  }

  private async open(node: string, members: readonly string[], isDamaged = false) {
    const { time } = this;
    const store = this.stores.get(node) ?? (await memoryEngine(time));
    this.stores.set(node, store);
    const observer = { committed: () => undefined };
    const committer = new Committer(store, { observer, log: silentLogger, timers: time });
    const send: ReplicaGroup["send"] = (to, payload, answered) =>
      time.soon(() => {
        if (this.isCut) answered(undefined);
        else this.shards.get(to)?.receive(node, payload, answered);
      });
    const nowMs = (): number => EPOCH_MS + time.nowMs() + (this.errorsMs[node] ?? 0);
    const shard = new MstShard({
      partition: 0,
      number: 1,
      node,
      store,
      committer,
      log: silentLogger,
      settings: SETTINGS,
      group: { generation: 1n, founded: 1n, since: 0n, members, retiring: [], retired: [], send },
      time: { clock: { nowMs, monotonicMs: time.monotonicMs }, timers: timersOf(time) },
      awaitsClock: () => this.awaitsClock,
      isDamaged: () => isDamaged,
    });
    this.shards.set(node, shard);
    return shard;
  }
}

function timersOf({ schedule, soon }: VirtualTimers): Timers {
  const every: Timers["every"] = (ms, run) => {
    const again = (): void => {
      stop = schedule(ms, again);
      run();
    };
    let stop = schedule(ms, again);
    return () => stop();
  };
  return { schedule, every, endOfTurn: soon };
}

it.each([
  { a: DAY_MS, b: 0 },
  { a: DAY_MS, b: DAY_MS },
])("both replicas write, and objects end on time, after clock errors of %j", async (errorsMs) => {
  const replicas = await new Replicas().start(errorsMs);
  await replicas.correct();
  await replicas.write("b", "1", DAY_MS / 2);
  await replicas.write("a", "2", DAY_MS / 2);
  await replicas.write("b", "3", DAY_MS / 2);
  await replicas.write("a", "4", 6 * SYNC_MS);
  await replicas.time.pass(5 * SYNC_MS);
  expect(replicas.keys).toEqual(["1,2,3,4", "1,2,3,4"]);
  await replicas.time.pass(SYNC_MS);
  expect(replicas.keys).toEqual([undefined, undefined]);
});

it("an object ends late instead of early if the cut is in the future", async () => {
  const replicas = await new Replicas().start({ a: DAY_MS, b: DAY_MS });
  replicas.isCut = false;
  await replicas.time.pass(5 * SYNC_MS);
  await replicas.correct();
  await replicas.write("a", "1", DAY_MS / 2);
  await replicas.time.pass(SYNC_MS);
  expect(replicas.keys).toEqual(["1", "1"]);
});

it("an object that is written by a clock that is behind does not end early", async () => {
  const replicas = await new Replicas().start({ a: 0, b: 0 });
  replicas.errorsMs = { a: -DAY_MS };
  await replicas.write("a", "1", DAY_MS / 2);
  await replicas.correct();
  expect(replicas.keys).toEqual(["1", "1"]);
});

it("a clock that awaits its check leaves no stamps in the future", async () => {
  const replicas = new Replicas();
  replicas.awaitsClock = true;
  await replicas.start({ a: DAY_MS, b: 0 });
  await replicas.correct();
  await replicas.write("a", "1", DAY_MS);
  const version = replicas.shards.get("a")?.get("o")?.version;
  expect(version).toBeLessThan(timeOfMs(EPOCH_MS + DAY_MS));
});

it("set-aside data is not restored by a clock that awaits its check", async () => {
  const replicas = await new Replicas().start({ a: 0, b: 0 });
  await replicas.write("a", "1", DAY_MS / 2);
  replicas.errorsMs = { b: DAY_MS };
  await replicas.time.pass(SYNC_MS);
  await replicas.write("b", "2", DAY_MS / 2);
  // The damaged replica completes its resync, and stops before it restores anything.
  const restore = jest.spyOn(MstRemains.prototype, "joined").mockReturnValue();
  await replicas.restart("a", { isDamaged: true });
  await replicas.correct();
  replicas.isCut = true;
  replicas.shards.get("a")?.close();
  await replicas.time.pass(100);
  restore.mockRestore();

  replicas.errorsMs = { a: DAY_MS };
  replicas.awaitsClock = true;
  const shard = await replicas.restart("a");
  shard.events.run({ kind: "timer", name: "t", dueMs: EPOCH_MS, target: undefined }, () => {});
  await replicas.time.pass(SYNC_MS);
  expect(shard.standing.kind).toBe("starting");

  // The restore follows the check, even while the replica is cut off.
  replicas.errorsMs = {};
  replicas.awaitsClock = false;
  await replicas.time.pass(2 * SYNC_MS);
  expect(shard.standing.kind).toBe("ready");
  await replicas.correct();
  expect(replicas.keys).toEqual(["1,2", "1,2"]);
});
