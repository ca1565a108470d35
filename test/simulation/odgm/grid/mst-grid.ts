import { assert, type Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { MstShard } from "#workloads/odgm/shards/mst/mst-shard.ts";
import { slotSet } from "#workloads/core/grid/moves/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { Recorder } from "../recorder.ts";
import { MstExpiry } from "./mst-expiry.ts";
import { MOVED, MstMachine } from "./mst-machine.ts";
import { MstOperator } from "./mst-operator.ts";
import { servingAt, setOf, valueOf, type Owned } from "./mst-owned.ts";
import { MstReaders } from "./mst-readers.ts";
import { Network } from "./network.ts";
import type { Stage, Story } from "./stage.ts";
import { World } from "./world.ts";

const BOOT_MS = 3_000;
const FAULT_MS = 6_000;
/**
 * The times to settle. Pulls run every second, but a cut, which purges deletions, needs a minute.
 */
const SETTLE_MS = 12_000;
const CUT_MS = 75_000;
/** A move must end within this time once no fault blocks it. */
const MOVE_MS = 60_000;
const SKEW_MS = 1_500;
const JUMPS_MS = [15_000, 2 * 86_400_000, 2 * 86_400_000];
const moves = slotSet(MOVED);
const SHARED = ["s0", "s1", "s2"];
const OWNED_MAX = 24;

/**
 * Simulates the replicas of an Mst partition under faults, with the production shards. In half of
 * the runs, a second partition takes over half of the slots meanwhile. Clients write rising values
 * to their own objects and delete some permanently, and all write a few shared objects. At the end
 * all replicas must be equal, with no acknowledged write lost, no deleted object back, and no data
 * left behind.
 */
export class MstGrid {
  private readonly seed: number;
  private readonly rng: Rng;
  private readonly recorder: Recorder;
  private readonly world = new World();
  private readonly network: Network;
  private readonly machines = new Map<string, MstMachine>();
  private readonly owned: Owned[] = [];
  private readonly readers: MstReaders;
  private readonly shared = new Map<string, Set<number>>();
  private readonly operator: MstOperator;
  private readonly expiry: MstExpiry;
  /** The one machine whose clock jumps. Set by the first jump. */
  private jumping: MstMachine | undefined;
  private values = 0;
  private isCalm = false;
  readonly violations: string[] = [];

  constructor(seed: number, recorder: Recorder) {
    this.seed = seed;
    this.rng = seededRng(seed);
    this.recorder = recorder;
    const count = (fault: string): void => recorder.fault(fault);
    this.network = new Network(this.world, this.rng, count);
    const violation = (text: string): void => this.violation(text);
    this.readers = new MstReaders({ rng: this.rng, violation, count });
    this.world.onError = (cause) =>
      this.violation(`uncaught: ${cause instanceof Error ? cause.stack : String(cause)}`);
    const members = ["a", "b", "c"].slice(0, 2 + this.pick(2));
    const { world, machines } = this;
    const around = { world, rng: this.rng, machines: () => machines.values() };
    this.operator = new MstOperator(around, members);
    const all = (): readonly MstMachine[] => [...machines.values()];
    this.expiry = new MstExpiry({ world, rng: this.rng, machines: all, violation });
    for (const node of members) this.add(node);
  }

  /**
   * The change that happens to one member, where 1 means none. It follows from the seed, so a seed
   * for each change is easy to find.
   */
  private get change(): number {
    return Math.floor(this.seed / 6) % 6;
  }

  private pick(count: number): number {
    return Math.floor(this.rng.next() * count);
  }

  private violation(text: string): void {
    this.trace(`VIOLATION ${text}`);
    this.violations.push(text);
  }

  private trace(line: string): void {
    this.recorder.line(`${this.world.nowMs.toFixed(2)} ${line}`);
  }

  private add(node: string): void {
    const { world, network, rng } = this;
    const { membership } = this.operator;
    const around = {
      world,
      network,
      rng,
      machine: (other: string) => this.machines.get(other),
      nodes: () => [...this.machines.keys()],
      trace: (line: string) => this.trace(line),
      violation: (text: string) => this.violation(text),
      count: (what: string) => this.recorder.fault(what),
    };
    const wallOffsetMs = (rng.next() - 0.5) * 2 * SKEW_MS;
    const clock = { rate: 1 + (rng.next() - 0.5) * 0.02, wallOffsetMs };
    const machine = new MstMachine(node, around, { clock, membership });
    this.machines.set(node, machine);
    machine.start();
  }

  /** Runs the simulation to its end. */
  async run(story?: Story<Stage<MstMachine>>): Promise<void> {
    const { world, network, rng } = this;
    const stage: Stage<MstMachine> = {
      world,
      network,
      rng,
      machines: () => [...this.machines.values()],
      violation: (text) => this.violation(text),
      count: (fault) => this.recorder.fault(fault),
      trace: (line) => this.trace(line),
    };
    story?.prepare(stage);
    await world.pass(BOOT_MS);
    this.expiry.watch();
    for (let client = 0; client < 4; client += 1) this.think();
    if (story !== undefined) await story.tell(stage);
    this.fault();
    if (this.pick(2) === 0) {
      this.recorder.fault("slots-moved");
      world.after(this.pick(FAULT_MS / 2), () => this.operator.expand());
    }
    if (this.change > 3) world.after(this.pick(FAULT_MS / 2), () => this.evacuateOne());
    await world.pass(FAULT_MS, () => this.violations.length > 0);
    if (this.change === 0) await this.replaceOne();
    else if (this.change === 2) await this.leaveOneOut();
    else if (this.change === 3) await this.damageOne();
    this.heal();
    const isOver = (): boolean => !this.operator.isMoving || this.violations.length > 0;
    await world.pass(MOVE_MS, isOver);
    if (!isOver()) this.violation(`liveness: a move stays ${this.operator.membership.move}`);
    // In some runs, wait long enough for deletions to be purged.
    await world.pass(this.pick(4) === 0 ? CUT_MS : SETTLE_MS, () => this.violations.length > 0);
    if (this.violations.length === 0) this.check();
    if (this.violations.length === 0) await this.expiry.check(SHARED);
  }

  private heal(): void {
    this.isCalm = true;
    this.network.heal();
    for (const { backend, clock } of this.machines.values()) {
      Object.assign(backend.speed, { fromMs: 0.3, toMs: 2 });
      // Cancel any power cut that is still scheduled for a later disk operation.
      backend.failPowerAfter(Number.POSITIVE_INFINITY);
      clock.wallOffsetMs = Math.max(-SKEW_MS, Math.min(SKEW_MS, clock.wallOffsetMs));
    }
  }

  /** Prepares a planned removal: the other members receive a member's data before it leaves. */
  private async settled(): Promise<string> {
    this.heal();
    await this.world.pass(SETTLE_MS);
    const [first] = this.operator.membership.members[0] ?? [];
    assert(first !== undefined, "somebody is there");
    return first;
  }

  private async stir(): Promise<void> {
    this.isCalm = false;
    for (let client = 0; client < 4; client += 1) this.think();
    this.fault();
    await this.world.pass(FAULT_MS / 2);
  }

  /**
   * A member returns to a group that has purged deletions which the member never saw. In half of
   * the runs, it receives no messages for some time after its return.
   */
  private async leaveOneOut(): Promise<void> {
    const first = await this.settled();
    const bringBack = this.operator.leaveOut(first);
    await this.stir();
    this.heal();
    await this.world.pass(CUT_MS);
    if (this.pick(2) === 0) this.cut(first, true, (run) => void this.world.after(2_000, run));
    bringBack();
    this.recorder.fault("left-out");
    await this.stir();
  }

  /**
   * A member's log rots in a part that the others also hold. When the member detects this, the
   * writes that it accepted while isolated exist nowhere else.
   */
  private async damageOne(): Promise<void> {
    const first = await this.settled();
    const machine = this.machines.get(first);
    if (machine?.backend.rotLog(this.rng) !== true) return;
    this.recorder.fault("bit-rot");
    this.isCalm = false;
    for (let client = 0; client < 4; client += 1) this.think();
    this.cut(first, true, (run) => void this.world.after(FAULT_MS / 2, run));
    await this.world.pass(this.pick(FAULT_MS / 2));
    machine.end("kill");
    await this.world.pass(FAULT_MS / 2);
  }

  private async replaceOne(): Promise<void> {
    const first = await this.settled();
    const gone = this.machines.get(first);
    if (gone !== undefined) {
      gone.isGone = true;
      gone.end("kill");
    }
    this.machines.delete(first);
    this.operator.replace(first, "new");
    this.add("new");
    this.recorder.fault("replaced");
    await this.stir();
  }

  /**
   * Evacuates a member under load and faults. Its machine is then removed, stays without a replica,
   * or gets its replicas back.
   */
  private evacuateOne(): void {
    const [first] = this.operator.membership.members[0] ?? [];
    assert(first !== undefined, "somebody is there");
    const next = this.pick(2) === 0 ? "new" : undefined;
    if (next !== undefined) this.add(next);
    const fate = ["goes", "stays", "returns"][this.pick(3)];
    this.operator.evacuate(first, next, () => {
      this.recorder.fault("evacuated");
      this.trace(`${first} has left and ${fate}`);
      const machine = this.machines.get(first);
      if (fate === "returns") {
        this.world.after(this.pick(500), () => this.operator.bringBack(first));
      } else if (fate === "goes" && machine !== undefined) {
        machine.isGone = true;
        machine.end("kill");
        this.machines.delete(first);
      }
    });
  }

  // ---- Clients

  private think(): void {
    this.world.after(20 + this.rng.next() * 150, () => {
      if (this.isCalm) return;
      const luck = this.rng.next();
      if (luck < 0.25) this.writeShared();
      else if (luck < 0.5 && this.owned.length < OWNED_MAX) this.writeOwned(this.own());
      else if (luck < 0.85) this.touchOwned();
      else if (luck < 0.88) this.expiry.write(this.anyMachine);
      else this.readers.look(this.anyMachine);
      this.think();
    });
  }

  private own(): Owned {
    const id = `o${this.owned.length}`;
    const owned = { id, told: 0, asked: 0, isDeleted: false, isBusy: false };
    this.owned.push(owned);
    return owned;
  }

  private get anyMachine(): MstMachine | undefined {
    const all = [...this.machines.values()].filter(({ node }) => this.operator.has(node));
    return all[this.pick(all.length)];
  }

  /** Calls `done` with the shard that accepted the write, or with undefined. */
  private write(
    machine: MstMachine,
    write: ObjectWrite,
    done: (by: MstShard | undefined) => void,
  ): void {
    const shard = servingAt(machine, write.id);
    if (shard === undefined) return;
    machine.loop?.arrive(() => {
      shard.write(write, { mayGrow: true, view: false }, (outcome) => {
        if (outcome.kind === "done") this.recorder.writes += 1;
        done(outcome.kind === "done" ? shard : undefined);
      });
    });
  }

  private writeShared(): void {
    const machine = this.anyMachine;
    const id = SHARED[this.pick(SHARED.length)] ?? "s0";
    this.values += 1;
    const values = this.shared.get(id) ?? new Set();
    this.shared.set(id, values.add(this.values));
    if (machine !== undefined) this.write(machine, setOf(id, this.values), () => undefined);
  }

  private touchOwned(): void {
    const owned = this.owned[this.pick(this.owned.length)];
    if (owned === undefined || owned.isBusy || owned.isDeleted) return;
    if (this.rng.next() < 0.6) this.writeOwned(owned);
    else this.deleteOwned(owned);
  }

  private writeOwned(owned: Owned): void {
    const machine = this.anyMachine;
    if (machine === undefined || !this.isSeen(owned, machine)) return;
    this.values += 1;
    const value = this.values;
    owned.asked = value;
    this.write(machine, setOf(owned.id, value), (by) => {
      if (by === undefined) return;
      owned.told = Math.max(owned.told, value);
      this.told({ owned, value }, machine, by);
    });
  }

  private told(
    what: { readonly owned: Owned; readonly value: number | undefined },
    { loop }: MstMachine,
    by: MstShard,
  ): void {
    if (loop === undefined) return;
    this.readers.wrote({ ...what, atMs: loop.atMs }, by, this.anyMachine);
  }

  /**
   * A write wins over the values that its replica has seen. Objects with an unanswered write are
   * left alone.
   */
  private isSeen({ id, told, asked }: Owned, machine: MstMachine): boolean {
    const shard = servingAt(machine, id);
    if (shard === undefined || told !== asked) return false;
    return told === 0 || valueOf(shard, id) === told;
  }

  /** Deletes the object permanently, on a replica that shows its newest value. No write follows. */
  private deleteOwned(owned: Owned): void {
    const machine = this.anyMachine;
    if (machine === undefined || owned.told === 0 || !this.isSeen(owned, machine)) return;
    owned.isBusy = true;
    this.write(machine, { kind: "delete", id: owned.id }, (by) => {
      if (by === undefined) {
        owned.isBusy = false;
        return;
      }
      owned.isDeleted = true;
      this.told({ owned, value: undefined }, machine, by);
    });
  }

  // ---- Faults

  private fault(): void {
    this.world.after(100 + this.rng.next() * 600, () => {
      if (this.isCalm) return;
      this.one();
      this.fault();
    });
  }

  private one(): void {
    const machine = this.anyMachine;
    if (machine === undefined) return;
    const kinds = ["kill", "power-cut", "power-cut-midway", "cut", "one-way-cut", "loss"] as const;
    const more = ["repeats", "delay", "stall", "clock-jump", "slow-disk"] as const;
    const all = [...kinds, ...more];
    const kind = all[this.pick(all.length)] ?? "kill";
    this.recorder.fault(kind);
    this.trace(`fault: ${kind} ${machine.node}`);
    const { weather } = this.network;
    const later = (run: () => void): void => void this.world.after(300 + this.pick(2_500), run);
    switch (kind) {
      case "kill":
        machine.end("kill");
        return;
      case "power-cut":
        machine.end("power");
        return;
      case "power-cut-midway":
        machine.backend.failPowerAfter(1 + this.pick(12));
        return;
      case "cut":
      case "one-way-cut":
        this.cut(machine.node, kind === "cut", later);
        return;
      case "loss":
        weather.lossShare = 0.3;
        later(() => (weather.lossShare = 0));
        return;
      case "repeats":
        weather.repeatShare = 0.4;
        later(() => (weather.repeatShare = 0));
        return;
      case "delay":
        weather.delayMs = this.pick(500);
        later(() => (weather.delayMs = 0));
        return;
      case "stall":
        machine.loop?.pause(100 + this.pick(2_000));
        return;
      case "clock-jump":
        this.jump((this.jumping ??= machine));
        return;
      case "slow-disk":
        Object.assign(machine.backend.speed, { fromMs: 5, toMs: 300 });
        later(() => Object.assign(machine.backend.speed, { fromMs: 0.3, toMs: 2 }));
        return;
    }
  }

  private jump(machine: MstMachine): void {
    const sizeMs = JUMPS_MS[this.pick(JUMPS_MS.length)] ?? 0;
    machine.clock.wallOffsetMs = (this.rng.next() - 0.5) * 2 * sizeMs;
    if (this.pick(2) === 0) return;
    // A process that starts with a wrong clock stamps writes with it while it is cut off.
    machine.end("kill");
    if (this.pick(3) > 0) this.cut(machine.node, true, (run) => void this.world.after(4_000, run));
  }

  private cut(node: string, isBothWays: boolean, later: (run: () => void) => void): void {
    const others = [...this.machines.keys()].filter((other) => other !== node);
    const set = (isCut: boolean): void => {
      for (const other of others) {
        this.network.cut(node, other, isCut);
        if (isBothWays) this.network.cut(other, node, isCut);
      }
    };
    set(true);
    later(() => set(false));
  }

  // ---- The end

  private check(): void {
    for (const machine of this.machines.values()) {
      if (this.operator.has(machine.node) || machine.isClear) continue;
      this.violation(`left behind: something at ${machine.node}, which has no replica`);
    }
    for (const partition of this.operator.membership.members.keys()) this.checkPartition(partition);
  }

  private checkPartition(partition: number): void {
    const views = new Map<string, string>();
    const replicas = this.operator.membership.members[partition] ?? [];
    for (const { node, shards } of this.machines.values()) {
      if (!replicas.includes(node)) continue;
      const shard = shards[partition];
      if (shard?.standing.kind !== "ready") {
        this.violation(`liveness: ${node} is not ready: ${shard?.standing.message ?? "down"}`);
        return;
      }
      const { objects } = shard;
      const listed = shard.listObjects({ prefix: "", after: undefined, limit: 1_000 }).items;
      const lines = listed.map(({ id, version }) => `${id}@${version}=${valueOf(shard, id)}`);
      views.set(lines.join(" "), node);
      this.trace(`${node}/${partition}: ${objects} objects: ${lines.join(" ")}`);
      if (listed.length !== objects) {
        this.violation(`count: ${node} says ${objects} and lists ${listed.length}`);
      }
      for (const owned of this.owned) {
        const value = valueOf(shard, owned.id);
        if (this.placeOf(owned.id) === partition) this.checkOwned(owned, node, value);
        else if (value !== undefined) this.violation(`left behind: ${owned.id} at ${node}`);
      }
      for (const [id, values] of this.shared) this.checkShared(id, values, valueOf(shard, id));
    }
    if (views.size > 1) this.violation(`convergence: ${[...views.values()].join(", ")} differ`);
  }

  private placeOf(id: string): number {
    const isExpanded = this.operator.membership.members.length > 1;
    return isExpanded && moves(slotOf(xxh3, id)) ? 1 : 0;
  }

  private checkOwned(owned: Owned, node: string, value: number | undefined): void {
    const { id, told, asked, isDeleted, isBusy } = owned;
    if (isDeleted && value !== undefined) {
      this.violation(`resurrection: ${node} shows ${value} of ${id}, which was deleted`);
    }
    // A deletion without an answer may have happened.
    if (isBusy || told === 0) return;
    if (value === undefined || value < told || value > asked) {
      this.violation(`lost: ${node} shows ${value} of ${id}, acknowledged was ${told}`);
    }
  }

  private checkShared(id: string, values: ReadonlySet<number>, value: number | undefined): void {
    if (value === undefined || values.has(value)) return;
    this.violation(`invented: ${id} is ${value}`);
  }
}

/** Runs one simulation and returns its violations. */
export async function runMstGrid(seed: number, recorder: Recorder): Promise<readonly string[]> {
  const grid = new MstGrid(seed, recorder);
  await grid.run();
  return grid.violations;
}
