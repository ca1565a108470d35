// Objects with times to live on the replicas of an Mst partition, while the clock of one machine
// jumps. None may end early, and after the clock is corrected all replicas must work as before.
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { MstShard } from "#workloads/odgm/shards/mst/mst-shard.ts";

import { LATE_MS_MAX, LONG_TTL_MS, SHORT_TTL_MS, timedWrite } from "./expiry.ts";
import type { MstMachine } from "./mst-machine.ts";
import { servingAt, setOf } from "./mst-owned.ts";
import type { Stage } from "./stage.ts";

type MstStage = Pick<Stage<MstMachine>, "world" | "rng" | "machines" | "violation">;

const LONG_IDS = ["t0", "t1", "t2", "t3"];
const LOOK_MS = 200;
/** The time for two rounds of time queries and one pull. */
const CORRECTION_MS = 6_000;

/** The checks of one run. */
export class MstExpiry {
  private readonly stage: MstStage;
  /** The acknowledged entries of the objects with a long time to live, as id and key. */
  private readonly written: (readonly [string, string])[] = [];
  private count = 0;
  /** Set when a replica has gone by a wrong time that no peer could correct. */
  private isExcused = false;

  constructor(stage: MstStage) {
    this.stage = stage;
  }

  /** Checks the times of the members from now on. */
  watch(): void {
    const { world, machines, violation } = this.stage;
    for (const { node, time } of machines()) {
      if (time?.isWrong !== true || time.probes.mustWait("merge")) continue;
      if (!time.isSettled || machines().length === 1) this.isExcused = true;
      else violation(`time: the peers of ${node} have left it with a wrong time`);
    }
    world.after(LOOK_MS, () => this.watch());
  }

  /** Adds an entry to one of the objects, if the time of this machine is settled. */
  write(machine: MstMachine | undefined): void {
    if (machine?.time?.isSettled !== true || machine.time.isWrong) return;
    const id = LONG_IDS[Math.floor(this.stage.rng.next() * LONG_IDS.length)] ?? "";
    const key = `k${(this.count += 1)}`;
    writeAt(machine, timedWrite(id, key, LONG_TTL_MS), (isDone) => {
      if (isDone) this.written.push([id, key]);
    });
  }

  /** Corrects all clocks and checks the replicas. Clients have written `sharedIds` everywhere. */
  async check(sharedIds: readonly string[]): Promise<void> {
    const { world, machines, violation } = this.stage;
    for (const { clock } of machines()) clock.wallOffsetMs = (1 - clock.rate) * world.nowMs;
    await world.pass(CORRECTION_MS);
    const shortIds = machines().map(({ node }) => `short-${node}`);
    for (const machine of machines()) {
      const { node, time } = machine;
      // A member without peers cannot tell the correction from a fault.
      if (machines().length === 1) return;
      if (time?.member.skewMs !== 0) violation(`time: ${node} stays skewed`);
      this.write(machine);
      const short = timedWrite(`short-${node}`, "v", SHORT_TTL_MS);
      for (const write of [short, ...sharedIds.map((id) => setOf(id, 0))]) {
        writeAt(machine, write, (isDone) => {
          if (!isDone) violation(`time: ${node} refuses ${write.id} after the correction`);
        });
      }
    }
    await world.pass(LATE_MS_MAX);
    if (this.isExcused) return;
    for (const [id, key] of this.written) {
      const isLost = this.replicasOf(id).some((one) => one.getValue(id, key).value === undefined);
      if (isLost) violation(`expiry: ${key} of ${id} ended early`);
    }
    for (const id of shortIds) {
      const replicas = this.replicasOf(id);
      const stays = replicas.length > 1 && replicas.some((one) => one.get(id) !== undefined);
      if (stays) violation(`expiry: ${id} stays`);
    }
  }

  private replicasOf(id: string): readonly MstShard[] {
    return this.stage.machines().flatMap((machine) => servingAt(machine, id) ?? []);
  }
}

function writeAt(machine: MstMachine, write: ObjectWrite, done: (isDone: boolean) => void): void {
  const shard = servingAt(machine, write.id);
  machine.loop?.arrive(() => {
    shard?.write(write, { mayGrow: true, view: false }, ({ kind }) => done(kind === "done"));
  });
}
