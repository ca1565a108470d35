import { errorMessage, joined, type Rng } from "#api/base/index.ts";
import { Committer } from "#workloads/odgm/storage/committer.ts";
import { guardStore } from "#workloads/odgm/storage/disk-guard.ts";
import { hasRemains } from "#workloads/odgm/shards/mst/mst-objects.ts";
import { decodeCounters } from "#workloads/odgm/shards/mst/mst-records.ts";
import { SYNC_INTERVAL_MS } from "#workloads/odgm/shards/mst/mst-settings.ts";
import { MstShards, type MstShardPart } from "#workloads/odgm/shards/mst/mst-shards.ts";
import type { MstShard } from "#workloads/odgm/shards/mst/mst-shard.ts";
import type { GroupMove, ReplicaGroup } from "#workloads/odgm/shards/mst/replica-group.ts";
import { joinMoveMessage } from "#workloads/odgm/shards/mst/mst-slots.ts";
import type { DurableMark } from "#workloads/core/grid/mst/index.ts";
import { shardKey, type Store, type StoreWrite } from "#workloads/core/grid/store/index.ts";
import { ENGINE_LIMITS, openEngine, storeCrc32 } from "#workloads/platform/kv/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Backend } from "./disk.ts";
import { Loop, type MachineClock } from "./loop.ts";
import { MstClock } from "./mst-clock.ts";
import type { Network } from "./network.ts";
import type { World } from "./world.ts";

/** The environment that all machines share. */
export interface MstSurroundings {
  readonly world: World;
  readonly network: Network;
  readonly rng: Rng;
  machine(node: string): MstMachine | undefined;
  /** The machines that are members, with or without a replica. */
  nodes(): readonly string[];
  trace(line: string): void;
  violation(text: string): void;
  /** Counts an event that the runs are meant to cover. */
  count(what: string): void;
}

/** The membership that the operator announces. */
export interface MstMembership {
  readonly generation: bigint;
  /** Replicas of each partition. */
  readonly members: readonly (readonly string[])[];
  /** For each partition, the members that are leaving and must hand over their data. */
  readonly retiring?: readonly (readonly string[])[];
  /** The members that have left after such a handover. */
  readonly retired?: readonly string[];
  /**
   * For each partition, the generation in which a member got its replica, unless it was the first.
   */
  readonly since?: readonly ReadonlyMap<string, bigint>[];
  /** The state of the move from partition 0 to 1. Undefined before the move begins. */
  readonly move?: GroupMove["state"] | "over" | undefined;
}

/** Returns the replicas of a partition, with the leaving ones last. */
export function holders(
  { members, retiring }: MstMembership,
  partition: number,
): readonly string[] {
  return [...(members[partition] ?? []), ...(retiring?.[partition] ?? [])];
}

const LIMITS = {
  ...ENGINE_LIMITS,
  segmentBytes: 4 << 10,
  checkpointBytes: 8 << 10,
  logBytesMax: 32 << 10,
};
const MOVE_ID = 7;
/** The slots that move, which are half of all. */
export const MOVED = [{ first: 0, last: 2047 }];
const ANSWER_MS = 8_000;
const RESTART_MS = { from: 50, to: 3_000 };
const SETTINGS = {
  kinds: new Map(),
  casLocal: true,
  stalenessBoundMs: undefined,
  syncIntervalMs: SYNC_INTERVAL_MS,
  wantsAll: false,
  isPersistent: true,
};

/**
 * A machine with replicas of one Mst partition, or of two between which slots move. Its disk and
 * clocks persist while its processes start and end. The store, the group commit and the shards are
 * the production code.
 */
export class MstMachine {
  readonly node: string;
  readonly backend = new Backend();
  readonly clock: MachineClock;
  /** The machine's shards, while a process is running. */
  shards: readonly (MstShard | undefined)[] = [];
  loop: Loop | undefined;
  time: MstClock | undefined;
  membership: MstMembership;
  /** Whether the machine was removed from the group. */
  isGone = false;
  private readonly around: MstSurroundings;
  private opened:
    | { readonly loop: Loop; readonly store: Store; readonly shards: MstShards }
    | undefined;

  constructor(
    node: string,
    around: MstSurroundings,
    options: { readonly clock: MachineClock; readonly membership: MstMembership },
  ) {
    this.node = node;
    this.around = around;
    this.clock = options.clock;
    this.membership = options.membership;
  }

  /** Starts a process, unless one runs. */
  start(): void {
    if (this.loop !== undefined || this.isGone) return;
    const { world, rng, trace } = this.around;
    const loop = new Loop(world, this.clock, rng);
    this.loop = loop;
    trace(`${this.node} starts`);
    world.isStirred = true;
    this.open(loop).catch((cause: unknown) => {
      if (loop.isOver) return;
      if (this.backend.power.isOff) this.end("power");
      else this.around.violation(`start: ${this.node}: ${errorMessage(cause)}`);
    });
  }

  private async open(loop: Loop): Promise<void> {
    const { rng } = this.around;
    const { disk, checkpoint } = this.backend.openedBy(loop, rng);
    const timers = loop.forStore;
    const freeSpace = (): Promise<boolean> => Promise.resolve(false);
    const backend = { disk, checkpoint, timers, crc32: storeCrc32, limits: LIMITS, freeSpace };
    const found = await openEngine(backend, () => rng.bytes(8));
    const engine = found.kind === "damaged" ? await found.accept() : found.engine;
    const failed = (): void => {
      if (!loop.isOver) this.end("power");
    };
    const store = this.watched(guardStore(engine, failed, () => undefined));
    const observer = { committed: () => undefined };
    const committer = new Committer(store, { observer, log: silentLogger, timers });
    const isDamaged = (): boolean => engine.damage !== undefined;
    const host = { store, committer, log: silentLogger, node: this.node, isDamaged };
    const time = new MstClock(loop, {
      others: () => this.around.nodes().filter((node) => node !== this.node),
      send: (to, payload, answered) => this.send({ loop, to, payload }, answered),
    });
    this.time = time;
    const awaitsClock = (): boolean => time.probes.mustWait("merge");
    const shards = new MstShards({
      ...host,
      time: { clock: time.member, timers: loop },
      awaitsClock,
    });
    this.opened = { loop, store, shards };
    this.serve();
    if (!isDamaged()) return;
    this.around.count("damage-mended");
    this.around.trace(`${this.node} has lost writes: ${engine.damage?.message}`);
    await committer.drain();
    await engine.clearDamage();
  }

  /** Opens the shards of the partitions that the current membership assigns to this machine. */
  private serve(): void {
    const { opened, membership } = this;
    if (opened === undefined) return;
    const { loop, shards } = opened;
    this.shards = membership.members.map((_, partition) => {
      const number = partition + 1;
      const part = (): MstShardPart => ({
        partition,
        number,
        settings: SETTINGS,
        group: this.group(loop, partition),
        writer: partition === 0 ? this.node : `${this.node}.${partition}`,
      });
      if (holders(membership, partition).includes(this.node)) return shards.serve(part());
      shards.leave({ partition, number }, part);
      return undefined;
    });
  }

  /** Whether the machine's disk holds no data of any partition. */
  get isClear(): boolean {
    const { opened } = this;
    return opened !== undefined && ![1, 2].some((number) => hasRemains(opened.store, number));
  }

  /**
   * Wraps a store to check that a process's stored acks and cuts never go back, unless it starts
   * afresh.
   */
  private watched(store: Store): Store {
    const marks = new Map<number, DurableMark>();
    return {
      ...store,
      commit: (writes, options) => {
        for (const number of [1, 2]) {
          const kept = marks.get(number) ?? { ack: 0, cut: 0, joined: false };
          const mark = markAmong(writes, number) ?? kept;
          if (mark.cut > kept.cut) this.around.count("purged");
          else if (mark.ack < kept.ack || mark.cut < kept.cut) this.wentBack(kept, mark);
          marks.set(number, mark);
        }
        return store.commit(writes, options);
      },
    };
  }

  private wentBack(from: DurableMark, to: DurableMark): void {
    if (to.ack + to.cut === 0 && !to.joined) {
      this.around.count("begins-anew");
      return;
    }
    const [before, after] = [JSON.stringify(from), JSON.stringify(to)];
    this.around.violation(`marks: ${this.node} goes back from ${before} to ${after}`);
  }

  /** Ends the process abruptly and restarts it later. */
  end(how: "kill" | "power"): void {
    const { world, rng, trace } = this.around;
    if (this.loop !== undefined) {
      trace(`${this.node} ends: ${how}`);
      this.loop.isOver = true;
      this.loop = undefined;
      this.time = undefined;
      this.shards = [];
      this.opened = undefined;
      world.after(RESTART_MS.from + rng.next() * (RESTART_MS.to - RESTART_MS.from), () =>
        this.start(),
      );
    }
    if (how === "power") this.backend.loseTail(rng);
  }

  /** Switches to the membership of a new generation. */
  join(membership: MstMembership): void {
    this.membership = membership;
    this.around.trace(`${this.node} goes by generation ${membership.generation}`);
    this.serve();
  }

  private group(loop: Loop, partition: number): ReplicaGroup {
    const { generation, members, retiring, retired = [], since, move } = this.membership;
    const send =
      (to: number, isMove: boolean): ReplicaGroup["send"] =>
      (name, payload, answered) =>
        this.send({ loop, to: name, partition: to, isMove, payload }, answered);
    const other = 1 - partition;
    const isOver = move === "activated" || move === "over";
    const table = new Uint32Array(4096).fill(isOver ? 1 : 0, 0, 2048);
    const moves = move === undefined || move === "over" ? [] : [move];
    return {
      generation,
      founded: partition === 0 ? 1n : 2n,
      since: since?.[partition]?.get(this.node) ?? 0n,
      members: holders(this.membership, partition),
      retiring: retiring?.[partition] ?? [],
      retired,
      send: send(partition, false),
      slots: {
        table,
        haveMoved: members.length > 1,
        moves: moves.map((state) => ({
          id: MOVE_ID,
          state,
          spans: MOVED,
          to: 1,
          others: members[other] ?? [],
          role: partition === 0 ? ("source" as const) : ("target" as const),
          send: (name, payload, answered) =>
            send(other, true)(name, joinMoveMessage(MOVE_ID, payload), answered),
        })),
      },
    };
  }

  private send(
    {
      loop,
      to,
      partition,
      isMove,
      payload,
    }: {
      readonly loop: Loop;
      readonly to: string;
      /** The partition of the request. If absent, the request asks for the clock. */
      readonly partition?: number;
      readonly isMove?: boolean;
      readonly payload: Uint8Array;
    },
    answered: (payload: Uint8Array | undefined) => void,
  ): void {
    const { world, network } = this.around;
    let isOver = false;
    const end = (answer: Uint8Array | undefined): void => {
      if (isOver) return;
      isOver = true;
      answered(answer);
    };
    const stop = loop.schedule(ANSWER_MS, () => end(undefined));
    const back = (atMs: number, answer: Uint8Array | undefined): void =>
      network.carry({ from: to, to: this.node }, atMs, () =>
        loop.arrive(() => {
          stop();
          end(answer);
        }),
      );
    const bytes = payload.slice();
    network.carry({ from: this.node, to }, loop.atMs, () => {
      const peer = this.around.machine(to);
      const there = peer?.loop;
      if (partition === undefined && there !== undefined) {
        there.arrive(() => back(there.atMs, peer?.time?.answer()));
        return;
      }
      if (there === undefined || partition === undefined || peer?.shards[partition] === undefined) {
        back(world.nowMs, undefined);
        return;
      }
      there.arrive(() => {
        const shard = peer.shards[partition];
        const answer = (reply: Uint8Array): void => back(there.atMs, reply.slice());
        try {
          if (isMove === true) shard?.places.receive(this.node, bytes.slice(), answer);
          else shard?.receive(this.node, bytes.slice(), answer);
        } catch {
          // The call was refused. The caller learns of it as of any other failure.
          back(there.atMs, undefined);
        }
      });
    });
  }
}

function markAmong(writes: readonly StoreWrite[], shard: number): DurableMark | undefined {
  const record = writes.findLast(({ key }) => Buffer.compare(key, shardKey(shard)) === 0);
  return record?.value === undefined ? undefined : decodeCounters(joined(record.value)).mark;
}
