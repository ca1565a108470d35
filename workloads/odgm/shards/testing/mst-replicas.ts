// Replicas of an Mst partition in one process, in virtual time.
import { assert } from "#api/base/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { memoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import type { Timers } from "../../base/timers.ts";
import { Committer } from "../../storage/committer.ts";
import { MstShard } from "../mst/mst-shard.ts";
import type { ReplicaGroup } from "../mst/replica-group.ts";

/** The time at which a test begins. */
export const EPOCH_MS = 1_800_000_000_000;
/** The interval at which the replicas pull. */
export const SYNC_MS = 20_000;
const SETTINGS = {
  kinds: new Map(),
  casLocal: true,
  stalenessBoundMs: undefined,
  syncIntervalMs: SYNC_MS,
  isPersistent: true,
  wantsAll: false,
};

/** Replicas that begin cut off from each other, each with a clock that is ahead by its error. */
export class Replicas {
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

  /** Sets an empty entry of the object "o", and its time to live. */
  write(node: string, key: string, ttlMs: number): Promise<void> {
    const sets = [{ key, value: new Uint8Array(0) }];
    const terms = { ttlMs };
    return this.apply(node, { kind: "mutate", id: "o", sets, deletes: [], create: true, terms });
  }

  async apply(node: string, write: ObjectWrite): Promise<void> {
    const outcomes: string[] = [];
    this.shards
      .get(node)
      ?.write(write, { mayGrow: true, view: false }, ({ kind }) => outcomes.push(kind));
    await this.time.pass(100);
    assert(outcomes.join() === "done", "the replica takes the write");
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
