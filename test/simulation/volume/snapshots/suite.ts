// The simulation of snapshots and stripes: `npm run sim -- snapshots`.
import { utf8Encode } from "#api/base/index.ts";
import { sha256Hex } from "#api/meta/index.ts";
import { Dice } from "#controllers/runtime/testing/index.ts";
import { CHECKSUM_BLOCK_BYTES, REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { SeedOptions, SeedReport, Suite } from "../../run/suite.ts";
import { STEPS, type Step } from "../sim-chain.ts";
import type { TargetEvent } from "../sim-target.ts";
import { watchEvictions } from "../evictions.ts";
import { ControlPlane } from "./control.ts";
import { restoreMaps, SNAPSHOT_FAULTS, strikeAfter } from "./faults.ts";
import { hasLostBlock, unfinished } from "./outcome.ts";
import { Reverts } from "./reverts.ts";
import type { Shape } from "./stripe.ts";
import { Workload } from "./workload.ts";
import { SnapshotWorld } from "./world.ts";

const FAULT_STEPS = 7;
const REVERT_STEPS = 3;
/** After the last fault, all work on the volume must finish within this time. */
const HEAL_MS = 300_000;
/** The longest time for which a fault goes on after it has struck. */
const FAULT_MS_MAX = 20_000;
const CHUNK_BYTES = 128 << 10;
/** The events on a target that start a burst of requests. */
const RACES: readonly TargetEvent[] = ["created", "fill-started", "filled", "marked", "handed"];

function shapeOf(dice: Dice): Shape {
  const count = dice.pick([1, 1, 2, 2, 3]);
  return {
    layout: count === 1 ? undefined : { count, chunkBytes: CHUNK_BYTES },
    sizeBytes: REGION_BYTES + dice.int(3, 40) * CHECKSUM_BLOCK_BYTES,
    copies: dice.pick([1, 2, 2, 2, 2, 3]),
  };
}

/** The running simulation of one seed. */
class Run {
  readonly world: SnapshotWorld;
  readonly workload: Workload;
  readonly #control: ControlPlane;
  readonly #reverts: Reverts;
  readonly #dice: Dice;
  /** A target fails when this step has been taken `left` more times, on whichever target. */
  #trap: { readonly step: Step; left: number } | undefined;

  constructor(seed: number) {
    const dice = new Dice(seed);
    this.#dice = dice;
    this.world = new SnapshotWorld(dice.fork(), shapeOf(dice));
    this.world.attaches = dice.chance(0.4);
    this.world.requestTimeoutMs = dice.pick([Infinity, 4_000]);
    // At the low rate a rebuild takes seconds, so snapshots come and go meanwhile.
    this.world.rebuildBytesPerSecond = dice.pick([100_000_000, 100_000]);
    this.workload = new Workload(this.world, dice.fork());
    this.#control = new ControlPlane(this.world, dice.fork());
    this.#reverts = new Reverts(this.world);
    this.#watchTargets();
  }

  async injectFaults(steps: number): Promise<void> {
    const { world, workload } = this;
    const { time, stripes } = world;
    const dice = this.#dice;
    void world.open("node-a");
    void this.#control.runMds();
    await time.run(1_000);
    void workload.burst();
    for (let worker = 0; worker < 2; worker += 1) void workload.work();
    void this.#control.useSnapshots();
    for (let step = 0; step < steps; step += 1) {
      world.backups.push(stripes.map(({ maps }) => maps.spec));
      if (dice.chance(0.3)) this.#trap = { step: dice.pick(STEPS), left: dice.int(1, 4) };
      await time.run(time.nowMs + dice.int(10, 5_000));
      this.#strike();
    }
    await this.#endFaults();
  }

  /** Reverts the volume a few times, while faults strike and pods start too early. */
  async revertUnderFaults(): Promise<void> {
    const { world, workload } = this;
    const { time, stripes } = world;
    const dice = this.#dice;
    workload.isOver = false;
    this.#control.isOver = false;
    void workload.work();
    void this.#reverts.runMds();
    for (let step = 0; step < REVERT_STEPS; step += 1) {
      world.backups.push(stripes.map(({ maps }) => maps.spec));
      this.#control.act();
      void workload.burst();
      await time.run(time.nowMs + dice.int(500, 3_000));
      void this.#reverts.stopUsers().then(() => this.#requestRevert());
      for (let turn = 0; turn < 3; turn += 1) {
        await time.run(time.nowMs + dice.int(10, 3_000));
        world.backups.push(stripes.map(({ maps }) => maps.spec));
        if (dice.chance(0.25)) this.#strike();
        if (dice.chance(0.15)) this.#control.act();
      }
      if (world.users.length === 0) void world.open("node-a");
      await time.run(time.nowMs + dice.int(1_000, 8_000));
      this.#reverts.repeatRequests();
    }
    await this.#endFaults();
  }

  #requestRevert(): void {
    const ids = [...this.world.judge.taken.keys()];
    if (ids.length > 0 && !this.#control.isOver) this.#reverts.request(this.#dice.pick(ids));
  }

  /** Strikes right after a revert has changed a block. */
  #interruptRevert(dice: Dice): void {
    const { world } = this;
    if (this.#control.isOver || world.time.nowMs < world.stripes[0].calmUntilMs) return;
    const kind = dice.pick(["mds-crash", "old-map", "request", "power", "other"] as const);
    if (kind === "request") this.#requestRevert();
    if (kind === "power") this.#trap = { step: dice.pick(["kept", "changed"] as const), left: 1 };
    if (kind === "other") this.#strike();
    if (kind !== "mds-crash" && kind !== "old-map") return;
    this.#reverts.mds.isDead = true;
    world.count("revert-mds-crash");
    if (kind === "old-map" && restoreMaps(world, dice.pick(world.backups.slice(-5)))) {
      world.count("old-map");
      world.count("revert-old-map");
      world.note("fault old-map");
    }
    void world.open("node-x");
  }

  #strike(): void {
    const { world } = this;
    const fault = this.#dice.weighted(SNAPSHOT_FAULTS);
    if (world.time.nowMs >= world.stripes[0].calmUntilMs && fault.strike(world, this.#dice)) {
      world.count(fault.name);
      world.note(`fault ${fault.name}`);
    }
    for (const stripe of world.stripes) world.judge.verify(stripe);
  }

  async #endFaults(): Promise<void> {
    const { workload } = this;
    const { time } = this.world;
    await time.run(time.nowMs + 6_000);
    this.#trap = undefined;
    this.#control.isOver = true;
    await time.run(time.nowMs + 2_000);
    workload.isOver = true;
  }

  /** Lets the volume settle, and returns the problems that remain. */
  async heal(): Promise<readonly string[]> {
    const { world, workload } = this;
    const { time, stripes } = world;
    await time.run(time.nowMs + FAULT_MS_MAX - 8_000);
    const untilMs = time.nowMs + HEAL_MS;
    const left = (): readonly string[] => [...unfinished(world), ...workload.hanging()];
    do {
      // A pod whose volume has failed is started again. A working client must finish by itself.
      if (world.users.every(({ opened }) => opened?.device.health.kind === "failed")) {
        void world.open("node-a");
      }
      this.#control.repeatRequests();
      await time.run(time.nowMs + 4_000);
    } while (time.nowMs < untilMs && left().length > 0);
    for (const stripe of stripes) world.judge.verify(stripe);
    if (stripes.some(hasLostBlock)) world.count("damaged-everywhere");
    return left();
  }

  #watchTargets(): void {
    const { world, workload } = this;
    const dice = this.#dice.fork();
    for (const stripe of world.stripes) {
      for (const target of stripe.targets) {
        target.onEvent = (event) => {
          if (event === "crashed" && stripe.holders.includes(target))
            world.judge.verify(stripe, [target]);
          if (event === "layer-repaired") world.count(event);
          if (RACES.includes(event) && dice.chance(0.4)) {
            world.time.after(0, () => void workload.burst());
          }
          if (event === "filled" && dice.chance(0.1))
            world.time.after(0, () => this.#control.act());
          if (event === "changed" && world.revertJudge.isMixed && dice.chance(0.08)) {
            world.time.after(0, () => this.#interruptRevert(dice));
          }
          const trap = this.#trap;
          if (trap?.step !== event || world.time.nowMs < stripe.calmUntilMs) return;
          trap.left -= 1;
          if (trap.left > 0) return;
          this.#trap = undefined;
          strikeAfter(world, stripe, target, trap.step, dice);
        };
      }
    }
  }
}

/** Runs one seed. */
export async function simulateSnapshots(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps = FAULT_STEPS } = options;
  if (options.bug !== undefined) throw new Error("this simulation has no bugs; see hack/mutants");
  const run = new Run(seed);
  const targets = run.world.stripes.flatMap((stripe) => stripe.targets);
  for (const target of targets) target.hasDataRegions = seed % 5 !== 4;
  const evictions = run.world.stripes.map(watchEvictions);
  await run.injectFaults(steps);
  let left = await run.heal();
  if (left.length === 0 && seed % 2 === 0) {
    await run.revertUnderFaults();
    left = await run.heal();
  }
  const { violations, lines, counts } = run.world;
  return {
    seed,
    violations: [
      ...violations,
      ...left,
      ...(counts["old-map"] === undefined ? evictions.flat() : []),
    ],
    trace: lines,
    faults: counts,
    writes: run.workload.acknowledged,
    digest: sha256Hex(utf8Encode(lines.join("\n"))).slice(0, 16),
  };
}

/** See {@link Suite}. Besides the faults it counts the paths that the seeds exist to exercise. */
export const suite: Suite = {
  faultsPerThousand: {
    crash: 300,
    "power-cut": 55,
    blackout: 60,
    "lost-disk": 110,
    "sync-fails": 25,
    stall: 200,
    slow: 200,
    "slow-disk": 190,
    partition: 190,
    "bit-rot": 8,
    "layer-rot": 10,
    "bad-sector": 150,
    "bad-layer-sector": 200,
    "full-disk": 110,
    "mds-away": 100,
    "client-crash": 190,
    "fenced-writer": 110,
    "map-change": 350,
    "old-map": 35,
    "lease-ended": 110,
    "planned-stop": 210,
    growth: 220,
    unused: 190,
    revoked: 260,
    // Power cuts after each step of the work on layers.
    "cut-flushed": 75,
    "cut-created": 70,
    "cut-kept": 75,
    "cut-changed": 75,
    "cut-filled": 25,
    "cut-completed": 15,
    "cut-marked": 60,
    "cut-handed": 45,
    "cut-punched": 60,
    "cut-removed": 55,
    // These counts cover the outcomes of the snapshots.
    ready: 2_300,
    "ready-striped": 3_300,
    "ready-by-mds": 270,
    "deleted-pending": 1_800,
    "rebuilt-layers": 850,
    "layer-repaired": 25,
    "damaged-everywhere": 50,
    "snapshot-read": 6_000,
    reverted: 200,
    "reverted-striped": 400,
    "revert-interrupted": 100,
    "revert-mds-crash": 900,
    "revert-old-map": 300,
    "revert-replaced": 500,
  },
  runSeed: simulateSnapshots,
};
