import { assert, type Rng } from "#api/base/index.ts";
import { FEATURE_LEVEL, type MemberId } from "#workloads/core/grid/raft/index.ts";

import type { Machine } from "./machine.ts";
import type { Network } from "./network.ts";
import type { Operator } from "./operator.ts";
import type { World } from "./world.ts";

/** The parts of the grid into which faults are injected. */
export interface FaultWorld {
  readonly world: World;
  readonly network: Network;
  readonly rng: Rng;
  readonly operator: Operator;
  machines(): readonly Machine[];
  /** Counts a fault that was injected. */
  count(fault: string): void;
  trace(line: string): void;
}

/** The frequency and extent of the faults. */
export interface FaultTuning {
  /** The average time between two faults. */
  readonly everyMs: number;
  /** The share of all kinds of faults that a seed uses. */
  readonly share: number;
  /** Whether faults may destroy acknowledged data on a majority of the replicas. */
  readonly beyondRepair: boolean;
  /** The kinds to choose from; absent: all. */
  readonly among?: readonly string[];
}

/** Injects one kind of fault. Returns false if the fault is not possible at the moment. */
type Fault = (faults: Faults) => boolean;

/** The share of single-machine faults that hit a leader. */
const LEADER_SHARE = 0.5;
const JUMP_MS_MAX = 2 * 86_400_000;

/**
 * Injects the faults of a simulated grid. Every seed has its own selection of faults and their
 * rates. Faults that destroy acknowledged data hit one machine at a time, until that has caught up
 * again, unless the seed allows damage that a majority cannot repair.
 */
export class Faults {
  readonly around: FaultWorld;
  readonly tuning: FaultTuning;
  private readonly kinds: readonly (readonly [string, Fault])[];
  /** The one machine whose clock jumps. Set by the first jump. */
  jumping: Machine | undefined;
  private isOver = false;

  constructor(around: FaultWorld, tuning: FaultTuning) {
    this.around = around;
    this.tuning = tuning;
    const all = Object.entries(KINDS).filter(([name]) => tuning.among?.includes(name) ?? true);
    const some = all.filter(() => around.rng.next() < tuning.share);
    this.kinds = some.length === 0 ? all : some;
  }

  /** The kinds of fault that this seed uses. */
  get names(): readonly string[] {
    return this.kinds.map(([name]) => name);
  }

  /** Starts injecting faults. */
  start(): void {
    const { world, rng } = this.around;
    world.after(this.tuning.everyMs * 2 * rng.next(), () => {
      if (this.isOver) return;
      this.next();
      this.start();
    });
  }

  private next(): void {
    const { rng, count, trace } = this.around;
    const [name, fault] = this.kinds[Math.floor(rng.next() * this.kinds.length)] ?? [];
    assert(name !== undefined && fault !== undefined, "there is a kind of fault");
    trace(`fault: ${name}`);
    if (fault(this)) count(name);
  }

  /** Stops injecting faults and repairs all damage that can be repaired. */
  stop(): void {
    this.isOver = true;
    this.around.network.heal();
    for (const machine of this.around.machines()) {
      mend(machine);
      machine.clock.wallOffsetMs = 0;
      machine.keepDown(false);
    }
  }

  /** Undoes a fault after a random delay within the range `ms`. */
  undo(ms: readonly [number, number], run: () => void): void {
    const { world, rng } = this.around;
    world.after(ms[0] + rng.next() * (ms[1] - ms[0]), run);
  }

  /** Picks a machine whose process is running. */
  running(): Machine | undefined {
    const running = this.around.machines().filter(({ process }) => process !== undefined);
    const leading = running.filter(({ process }) => (process?.host.stats().leading ?? 0) > 0);
    const { rng } = this.around;
    const from = rng.next() < LEADER_SHARE && leading.length > 0 ? leading : running;
    return from[Math.floor(rng.next() * from.length)];
  }

  /** Picks a machine that may safely lose data that it has acknowledged. */
  expendable(): Machine | undefined {
    const machine = this.running();
    if (machine === undefined || this.tuning.beyondRepair) return machine;
    return this.isWhole ? machine : undefined;
  }

  /** Every group can lose one more replica without losing its quorum or an acknowledged write. */
  private get isWhole(): boolean {
    const { operator } = this.around;
    const { members } = operator;
    const isUnwell = this.around.machines().some((machine) => {
      const { process, isLost, member } = machine;
      if (isLost) return members.has(member);
      return machine.isHurt || (members.has(member) && process?.isUnwell === true);
    });
    const isSmall = operator.plan.groups.some((group) => group.members.length < 3);
    return !isUnwell && !isSmall && operator.isThere && !operator.isJoint;
  }

  /** Returns a random number up to `most`. */
  upTo(most: number): number {
    return Math.floor(this.around.rng.next() * most);
  }
}

function mend(machine: Machine): void {
  Object.assign(machine.backend.speed, { fromMs: 0.3, toMs: 2 });
  machine.backend.fill(undefined);
  machine.backend.disown();
  machine.backend.failPowerAfter(Number.POSITIVE_INFINITY);
}

function hurt(faults: Faults, machine: Machine): void {
  machine.isHurt = true;
  faults.around.trace(`${machine.member} is hurt`);
}

function names(faults: Faults): readonly MemberId[] {
  return faults.around.machines().map(({ member }) => member);
}

/** Cuts a machine off, in one direction or both, from some others or all. */
function cutOff(faults: Faults, isBothWays: boolean): boolean {
  const machine = faults.running();
  if (machine === undefined) return false;
  const { network, rng } = faults.around;
  const isInbound = rng.next() < 0.5;
  const others = names(faults).filter((each) => each !== machine.member && rng.next() < 0.8);
  const clients = Array.from({ length: 12 }, (_, at) => `c${at}`).filter(() => rng.next() < 0.5);
  const set = (isCut: boolean): void => {
    for (const other of [...others, ...clients]) {
      if (isBothWays || isInbound) network.cut(other, machine.member, isCut);
      if (isBothWays || !isInbound) network.cut(machine.member, other, isCut);
    }
  };
  set(true);
  faults.undo([200, 4_000], () => set(false));
  return true;
}

function weather(faults: Faults, bad: Partial<Network["weather"]>): boolean {
  const { network } = faults.around;
  Object.assign(network.weather, bad);
  faults.undo([300, 3_000], () => {
    Object.assign(network.weather, { lossShare: 0, repeatShare: 0, delayMs: 0 });
  });
  return true;
}

/**
 * Makes the next disk operation of this kind fail. Neither the process nor its disk survives that.
 */
function failNext(faults: Faults, what: "write" | "sync" | "commit"): boolean {
  const machine = faults.expendable();
  if (machine === undefined) return false;
  hurt(faults, machine);
  machine.isDoomed = true;
  if (what === "commit") machine.backend.checkpoint.faults.failNext = true;
  else machine.backend.disk.faults.failNext = what;
  return true;
}

const KINDS: Readonly<Record<string, Fault>> = {
  kill: (faults) => {
    const machine = faults.running();
    machine?.end("kill");
    return machine !== undefined;
  },
  "power-cut": (faults) => {
    const machine = faults.running();
    machine?.end("power");
    return machine !== undefined;
  },
  // Cuts the power in the middle of the next disk operation.
  "power-cut-midway": (faults) => {
    const machine = faults.running();
    return machine?.backend.failPowerAfter(1 + faults.upTo(12)) === true;
  },
  "power-cut-everywhere": (faults) => {
    for (const machine of faults.around.machines()) {
      if (machine.loop !== undefined) machine.end("power");
    }
    return true;
  },
  away: (faults) => {
    const machine = faults.running();
    if (machine === undefined) return false;
    machine.keepDown(true);
    machine.end("kill");
    faults.undo([1_000, 8_000], () => machine.keepDown(false));
    return true;
  },
  cut: (faults) => cutOff(faults, true),
  "one-way-cut": (faults) => cutOff(faults, false),
  loss: (faults) => weather(faults, { lossShare: 0.05 + faults.around.rng.next() * 0.3 }),
  repeats: (faults) => weather(faults, { repeatShare: 0.3 }),
  delay: (faults) => weather(faults, { delayMs: faults.upTo(400) }),
  stall: (faults) => {
    const { loop } = faults.running() ?? {};
    loop?.pause(faults.upTo(4) === 0 ? 100 + faults.upTo(2_500) : 700 + faults.upTo(900));
    return loop !== undefined;
  },
  // Stalls the process in the middle of a call.
  "stall-midway": (faults) => {
    const { loop } = faults.running() ?? {};
    loop?.pauseLater(faults.upTo(40), 700 + faults.upTo(900));
    return loop !== undefined;
  },
  "clock-jump": (faults) => {
    const machine = (faults.jumping ??= faults.running());
    if (machine === undefined) return false;
    const { rng } = faults.around;
    machine.clock.wallOffsetMs = (rng.next() - 0.5) * 2 * JUMP_MS_MAX;
    // A process that starts with the wrong clock can detect it only against its peers.
    if (rng.next() < 0.3) machine.end("kill");
    return true;
  },
  "slow-disk": (faults) => {
    const { backend } = faults.running() ?? {};
    if (backend === undefined) return false;
    const toMs = 20 + faults.upTo(600);
    // The slowest third hang for so long that a leader gives up its groups.
    const isHung = toMs > 420;
    if (isHung) faults.around.count("hung-disk");
    Object.assign(backend.speed, isHung ? { fromMs: 2_000, toMs: 6_000 } : { fromMs: 5, toMs });
    faults.undo([500, 4_000], () => Object.assign(backend.speed, { fromMs: 0.3, toMs: 2 }));
    return true;
  },
  "full-disk": (faults) => {
    const { backend } = faults.running() ?? {};
    if (backend === undefined) return false;
    backend.fill(faults.upTo(8) << 10);
    faults.undo([500, 4_000], () => backend.fill(undefined));
    return true;
  },
  "sync-fails": (faults) => failNext(faults, "sync"),
  "write-fails": (faults) => failNext(faults, "write"),
  "commit-fails": (faults) => failNext(faults, "commit"),
  "bit-rot": (faults) => {
    const machine = faults.expendable();
    if (machine?.backend.rotLog(faults.around.rng) !== true) return false;
    hurt(faults, machine);
    machine.end(faults.upTo(2) === 0 ? "kill" : "power");
    return true;
  },
  // The damaged data may never be read, so the damage can remain.
  "bit-rot-at-rest": (faults) => {
    const machine = faults.expendable();
    if (machine?.backend.rotCheckpoint(faults.around.rng) !== true) return false;
    hurt(faults, machine);
    machine.isRotten = true;
    if (faults.upTo(2) === 0) machine.end("kill");
    return true;
  },
  "lost-disk": (faults) => {
    const machine = faults.expendable();
    if (machine === undefined) return false;
    hurt(faults, machine);
    machine.end("lost");
    return true;
  },
  members: (faults) => faults.around.operator.change(),
  resign: (faults) => {
    const { process } = faults.running() ?? {};
    process?.host.resign(500 + faults.upTo(3_000));
    return process !== undefined;
  },
  upgrade: (faults) => {
    const machine = faults.running();
    if (machine === undefined || machine.supports === FEATURE_LEVEL) return false;
    machine.supports = FEATURE_LEVEL;
    machine.end("kill");
    return true;
  },
  checkpoint: (faults) => {
    const machine = faults.running();
    machine?.checkpoint();
    return machine !== undefined;
  },
};
