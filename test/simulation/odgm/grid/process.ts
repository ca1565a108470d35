import { assert, errorMessage, type LogFields, type Logger, type Rng } from "#api/base/index.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { MemberClock } from "#workloads/odgm/base/member-clock.ts";
import { wantedGroupOf } from "#workloads/odgm/meta/replicas.ts";
import { Committer } from "#workloads/odgm/storage/committer.ts";
import { guardStore } from "#workloads/odgm/storage/disk-guard.ts";
import type { Group, GroupOptions } from "#workloads/odgm/raft/group.ts";
import { DEFAULT_GROUP_SETTINGS } from "#workloads/odgm/raft/group.ts";
import { GroupHost } from "#workloads/odgm/raft/host.ts";
import type { GroupLinks } from "#workloads/odgm/raft/ports.ts";
import { sweepExpired } from "#workloads/odgm/shards/expiry-sweeper.ts";
import type { RaftShardSettings } from "#workloads/odgm/shards/raft/raft-shard.ts";
import { historyOf, RaftShard } from "#workloads/odgm/shards/raft/raft-shard.ts";
import { historyProblem } from "#workloads/core/grid/meta/index.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { systemKey, type KvEngine, type Store } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { EngineLimits, OpenOutcome } from "#workloads/platform/kv/index.ts";
import { ENGINE_LIMITS, openEngine, storeCrc32 } from "#workloads/platform/kv/index.ts";

import type { Backend } from "./disk.ts";
import type { Loop } from "./loop.ts";
import { decodePlan, encodePlan, founderOf, type Plan, type PlannedGroup } from "./plan.ts";

/** Small sizes, so that new segments, checkpoints and snapshots are frequent. */
const LIMITS: EngineLimits = {
  ...ENGINE_LIMITS,
  segmentBytes: 4 << 10,
  frameBytes: 32 << 10,
  checkpointBytes: 8 << 10,
  logBytesMax: 32 << 10,
  putsMax: 50,
};

/**
 * Small limits, so that a snapshot of a few objects takes many messages and is usually still in
 * progress.
 */
const PORTIONS = { messageBytes: 200, turnRecords: 3, lastKeys: 2 };

/** How groups behave in one simulation. */
export interface GroupTuning {
  readonly logEntriesMax: number;
  readonly digestEntries: number;
  readonly leaseReads: boolean;
  readonly quiesceTicks: number;
  /** Snapshots go in small portions, between which much changes. */
  readonly smallPortions: boolean;
}

/** Receives the reports of a process. */
export interface ProcessObserver {
  log(level: "info" | "warn" | "error", message: string, fields: LogFields): void;
  /** Called when a replica's role may have changed. */
  changed(group: Group): void;
  /** Called when a shard was opened. */
  opened(group: GroupId, shard: RaftShard, loop: Loop): void;
  /** Wraps a group's state machine, so that all its input passes through the observer. */
  watched(member: MemberId, options: GroupOptions): GroupOptions["machine"];
}

/** The environment in which a process runs. */
export interface ProcessOptions {
  readonly member: MemberId;
  readonly backend: Backend;
  readonly loop: Loop;
  readonly rng: Rng;
  readonly links: GroupLinks;
  readonly tuning: GroupTuning;
  /** Feature level of its release. */
  readonly supports: number;
  readonly observer: ProcessObserver;
  /** Called when the store has failed. The process must then end. */
  readonly onStoreFailure: (cause: unknown) => void;
}

/** The result of starting a process. */
export type Started =
  | { readonly kind: "ready"; readonly process: Process }
  /** The store is unusable, and needs the help of a person or another member. */
  | { readonly kind: "refused"; readonly message: string };

const PLAN = systemKey("applied/simulated");

/**
 * One process of a simulated grid: the store, the group commit, the host of Raft groups and its
 * shards, assembled as in workloads/odgm/member/member.ts, over a disk, links and a clock that the
 * simulation owns.
 */
export class Process {
  readonly engine: KvEngine;
  readonly host: GroupHost;
  readonly shards = new Map<GroupId, RaftShard>();
  /** The replicas behind the shards. */
  readonly groups = new Map<GroupId, Group>();
  /** The commands whose proposers still wait for an outcome. */
  readonly openCommands = new Set<{ readonly group: GroupId }>();
  private readonly options: ProcessOptions;
  private readonly store: Store;
  private readonly committer: Committer;
  plan: Plan;

  private constructor(options: ProcessOptions, engine: KvEngine, plan: Plan) {
    const { loop, rng, links, member, onStoreFailure } = options;
    this.options = options;
    this.engine = engine;
    this.plan = plan;
    const log = logOf(options.observer, {});
    this.store = guardStore(engine, onStoreFailure, () => undefined);
    this.committer = new Committer(this.store, {
      observer: { committed: () => undefined },
      log,
      timers: loop.forStore,
    });
    const clock = new MemberClock(loop);
    clock.guard();
    this.host = new GroupHost(member, {
      ...(options.tuning.smallPortions ? { portions: PORTIONS } : {}),
      store: this.store,
      committer: this.committer,
      links,
      clock,
      otherMembers: () => this.otherMembers(),
      timers: loop,
      rng,
      hasher: xxh3,
      log,
      observer: {
        proposed: () => undefined,
        commandApplied: () => undefined,
        leaderChanged: () => undefined,
        loopLag: () => undefined,
        snapshot: () => undefined,
      },
    });
    this.startSweeping(log);
  }

  private otherMembers(): readonly MemberId[] {
    const members = new Set(this.plan.groups.flatMap((group) => group.members));
    return [...members].filter((member) => member !== this.options.member);
  }

  /** Without purges, which would raise the versions that clients expect of new objects. */
  private startSweeping(log: Logger): void {
    const { host, shards } = this;
    const member = {
      clockGate: host.clockProbes,
      get collections() {
        const swept = [...shards.values()].map((shard) => ({ sweep: shard.sweep.bind(shard) }));
        return [{ shards: swept }];
      },
    };
    sweepExpired(member, host.world, log);
  }

  /** Opens the store on the disk. `first` is the plan to use if the disk holds none. */
  static async start(options: ProcessOptions, first: Plan): Promise<Started> {
    let found: OpenOutcome;
    let stored: Uint8Array | undefined;
    try {
      found = await openStore(options);
      stored = (found.kind === "damaged" ? found.get(PLAN) : found.engine.get(PLAN))?.value;
    } catch (cause: unknown) {
      return { kind: "refused", message: errorMessage(cause) };
    }
    if (found.kind === "damaged") {
      options.observer.log("error", "the store is damaged", { message: found.message });
      if (stored === undefined) return { kind: "refused", message: found.message };
    }
    const engine = found.kind === "damaged" ? await found.accept() : found.engine;
    const process = new Process(options, engine, stored === undefined ? first : decodePlan(stored));
    try {
      if (stored === undefined) await process.keep(first);
      await process.serve();
    } catch (cause: unknown) {
      return { kind: "refused", message: errorMessage(cause) };
    }
    options.backend.reopened();
    return { kind: "ready", process };
  }

  private async serve(): Promise<void> {
    this.host.damage = this.engine.damage?.message;
    this.takeUp(this.plan);
    if (this.host.damage === undefined) return;
    await this.committer.drain();
    await this.engine.clearDamage();
    this.host.damage = undefined;
  }

  private async keep(plan: Plan): Promise<void> {
    await this.store.commit([{ key: PLAN, value: encodePlan(plan), index: 0 }]);
  }

  /** Applies a newer plan, which takes effect once it is durable. */
  async apply(plan: Plan): Promise<void> {
    const store = { identity: "", held: founderOf(this.plan) };
    if (historyProblem(store, founderOf(plan)) !== undefined) return;
    if (plan.generation <= this.plan.generation) return;
    await this.keep(plan);
    if (plan.generation <= this.plan.generation) return;
    this.plan = plan;
    this.takeUp(plan);
  }

  private takeUp(plan: Plan): void {
    for (const group of plan.groups) this.place(group, plan.generation);
  }

  /**
   * Places a group as `ServedCollection` does: a local replica stays until its group has released
   * it.
   */
  private place(planned: PlannedGroup, generation: number): void {
    const { number, members } = planned;
    const { member, tuning } = this.options;
    const isHere = members.includes(member);
    const sites = { length: this.plan.sites?.count ?? 0 };
    const wanted = wantedGroupOf({ generation: BigInt(generation), sites }, members);
    const settings = { wanted, leaseReads: tuning.leaseReads, callFormat: CALL_FORMAT };
    const known = this.shards.get(number);
    if (known !== undefined) {
      known.configure(settings);
      if (known.takesPart) return;
      this.shards.delete(number);
      this.groups.delete(number);
      known.remove();
    }
    if (isHere || this.host.hasReplica(number)) this.open(planned, settings);
  }

  private open(planned: PlannedGroup, settings: RaftShardSettings): void {
    const { number, founders } = planned;
    const { host } = this;
    const { tuning, supports, observer, member } = this.options;
    const { leaseReads, quiesceTicks, logEntriesMax, digestEntries } = tuning;
    const levels = { supports, levelUnasked: supports };
    const raft = { ...DEFAULT_GROUP_SETTINGS.raft, leaseReads, quiesceTicks, ...levels };
    // In half of the runs logs are cut as soon as every member has a few entries.
    const heldBytesMax = logEntriesMax % 2 === 0 ? 1024 : DEFAULT_GROUP_SETTINGS.heldBytesMax;
    const shard = new RaftShard({
      partition: number,
      number,
      self: host.self,
      history: historyOf(founders, xxh3),
      settings,
      timers: host.world.timers,
      open: (parts) => {
        const options: GroupOptions = {
          ...parts,
          group: number,
          name: `g${number}`,
          founders,
          settings: { raft, logEntriesMax, heldBytesMax, digestEntries },
        };
        const group = host.open({ ...options, machine: observer.watched(member, options) });
        this.groups.set(number, group);
        this.trackCommands(number, group);
        return group;
      },
      onChange: () => this.changed(planned.number),
    });
    this.shards.set(number, shard);
    observer.opened(number, shard, this.options.loop);
  }

  private trackCommands(number: GroupId, group: Group): void {
    const propose = group.propose.bind(group);
    group.propose = (data, done) => {
      const command = { group: number };
      this.openCommands.add(command);
      propose(data, (outcome) => {
        this.openCommands.delete(command);
        done(outcome);
      });
    };
  }

  private changed(number: GroupId): void {
    const { observer, loop } = this.options;
    const group = this.groups.get(number);
    if (group !== undefined) observer.changed(group);
    if (this.shards.get(number)?.takesPart !== false) return;
    // Defer the work, because the group is still inside its callback.
    loop.endOfTurn(() => {
      const planned = this.plan.groups.find((each) => each.number === number);
      assert(planned !== undefined, "a group that was opened is in every later plan");
      this.place(planned, this.plan.generation);
    });
  }

  /** Whether a replica of this process is not yet healthy. */
  get isUnwell(): boolean {
    if (this.engine.damage !== undefined) return true;
    return [...this.groups.values()].some(({ standing }) => standing !== "ready");
  }
}

function openStore({ backend, loop, rng }: ProcessOptions): Promise<OpenOutcome> {
  const { disk, checkpoint } = backend.openedBy(loop, rng);
  return openEngine(
    {
      disk,
      checkpoint,
      timers: loop.forStore,
      crc32: storeCrc32,
      limits: LIMITS,
      freeSpace: () => Promise.resolve(false),
    },
    () => rng.bytes(8),
  );
}

function logOf(observer: ProcessObserver, bound: LogFields): Logger {
  return {
    debug: () => undefined,
    info: (message, fields) => observer.log("info", message, { ...bound, ...fields }),
    warn: (message, fields) => observer.log("warn", message, { ...bound, ...fields }),
    error: (message, fields) => observer.log("error", message, { ...bound, ...fields }),
    child: (fields) => logOf(observer, { ...bound, ...fields }),
  };
}
