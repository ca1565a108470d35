// Purges in a simulated grid. Leaders make a pass every few hundred milliseconds instead of every
// hour, and issue tokens for the passes to remove.
import type { Rng } from "#api/base/index.ts";
import { isOlderToken, type ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";
import { readVersionFloor } from "#workloads/core/grid/store/index.ts";
import { PURGE_PAUSE_MS } from "#workloads/odgm/shards/purge.ts";
import { PURGE_LEVEL } from "#workloads/odgm/shards/raft/raft-commands.ts";
import type { RaftShard } from "#workloads/odgm/shards/raft/raft-shard.ts";
import { DamageGuard } from "#workloads/odgm/storage/damage-guard.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import type { Loop } from "./loop.ts";

const STEP_MS = 25;
const PAUSE_MS = 50;
/** The share of the steps that issue a token, and the number of objects that get them. */
const TOKEN_SHARE = 0.15;
const TOKEN_OBJECTS = 3;

/** The parts of the grid that the purges use. */
export interface PurgeWorld {
  readonly rng: Rng;
  readonly violation: (text: string) => void;
  readonly count: (fault: string) => void;
}

/** Drives the purges, and checks that tokens only rise and that a superseded one stays stale. */
export class PurgeWatch {
  private readonly around: PurgeWorld;
  private readonly guard = new DamageGuard(silentLogger);
  /** The highest token that a leader has answered, by group and object. */
  private readonly newest = new Map<string, ExclusiveToken>();
  /** The highest floors that a leader has shown, by group and name. */
  private readonly floors = new Map<string, number>();
  private isStopped = false;

  constructor(around: PurgeWorld) {
    this.around = around;
  }

  /** Purges the shard as long as its process lives. */
  follow(group: GroupId, shard: RaftShard, loop: Loop): void {
    loop.every(STEP_MS, () => {
      const isLeader = shard.lead.kind === "here";
      // The level stands for the generation that allows new formats once all members are upgraded.
      if (this.isStopped || (isLeader && shard.view().level < PURGE_LEVEL)) return;
      this.guard.run(() => {
        shard.purge.step(loop.monotonicMs() * (PURGE_PAUSE_MS / PAUSE_MS));
        if (!isLeader) return;
        this.noteFloor(group, "version-floor", readVersionFloor(shard.slots.reader));
        this.noteFloor(group, "token-floor", shard.slots.tokenTerm);
      });
      if (isLeader && this.around.rng.next() < TOKEN_SHARE) this.issue(group, shard);
    });
  }

  /** Begins no further purge, so that the replicas can become equal. */
  stop(): void {
    this.isStopped = true;
  }

  private noteFloor(group: GroupId, name: string, floor: number): void {
    if (floor <= (this.floors.get(`${group} ${name}`) ?? 0)) return;
    this.floors.set(`${group} ${name}`, floor);
    this.around.count(name);
  }

  private issue(group: GroupId, shard: RaftShard): void {
    const { rng, violation } = this.around;
    const id = `t${Math.floor(rng.next() * TOKEN_OBJECTS)}`;
    const name = `${group}/${id}`;
    const before = this.newest.get(name);
    if (before !== undefined) {
      const older = { term: before.term, sequence: before.sequence - 1 };
      shard.write({ kind: "delete", id }, { mayGrow: true, view: false, token: older }, (told) => {
        if (told.kind === "done") violation(`tokens: ${name} accepts a superseded token`);
      });
    }
    shard.issueToken(id, (token) => {
      if ("code" in token) return;
      if (before !== undefined && !isOlderToken(before, token)) {
        violation(`tokens: ${name} gets ${JSON.stringify(token)} after ${JSON.stringify(before)}`);
      }
      const known = this.newest.get(name);
      if (known === undefined || isOlderToken(known, token)) this.newest.set(name, token);
    });
  }
}
