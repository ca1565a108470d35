// The simulation of requests, data replicas and partitions: its random inputs and its invariants.
import type { ClassRuntimeSpec, EnforcementDimension } from "#api/oaas/v1alpha1/index.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

import { ClassWorld, type ClassModel, type InForce } from "./class-world.ts";

const PASS_MS = 30_000;
const PHASE_MS = 80 * 60_000;
const MEBIBYTE = 1024 * 1024;
const RAISED = ["FunctionCpu", "FunctionMemory", "DataReplicas", "Partitions"] as const;
const UPSETS = ["lost-status", "lost-record", "rebuild", "enforce-off", "none"] as const;
const REQUESTS = { cpu: "100m", memory: "64Mi" };
const MEMORY_LIMIT_MIB = 200;

/** The report of one run. */
export interface DimensionsReport {
  readonly violations: string[];
  readonly lines: string[];
  /** The faults that were injected, and the dimensions that have changed. */
  readonly faults: Record<string, number>;
}

interface Limits {
  readonly maxReplicas: number;
  readonly cpuMillicores: number;
  readonly storageGib: number;
}

function drawSpec(dice: Dice, limits: Limits): ClassRuntimeSpec {
  const shardType = dice.pick(["Basic", "Raft", "Mst"] as const);
  const resources = { requests: REQUESTS, limits: { memory: `${MEMORY_LIMIT_MIB}Mi` } };
  const all: readonly EnforcementDimension[] = ["FunctionReplicas", ...RAISED];
  return {
    class: "shop.Cart",
    templateHint: "Dev",
    functions: [{ name: "add", provision: { deployment: { image: "add:1", resources } } }],
    collection: {
      shardType,
      replicas: shardType === "Raft" ? 3 : 1,
      partitions: dice.pick([1, 1, 3]),
    },
    requirements: { latencyMs: 100, availability: "0.999" },
    constraints: {
      maxReplicas: limits.maxReplicas,
      budget: { cpu: `${limits.cpuMillicores}m`, storage: `${limits.storageGib}Gi` },
    },
    enforcement: { mode: "Enforce", dimensions: all.filter(() => dice.chance(0.8)) },
  };
}

/** Runs one class through `phases` loads, each of which begins with a disturbance. */
export function simulateDimensions(dice: Dice, phases: number): DimensionsReport {
  const podRps = dice.int(1_000, 5_000);
  const model: ClassModel = {
    podRps,
    hotShare: dice.pick([0, 0, 0.2, 0.9]),
    outsideRps: dice.pick([1e9, 1e9, 1e9, podRps * 0.4]),
    millicoresPerRps: dice.int(5, 30) / 100,
    nodeMillicores: dice.pick([350, 100_000]),
    readyNodes: dice.int(3, 9),
    nodeAvailability: dice.pick(["0.9999", "0.99", "0.95", "0.95", "0.9"]),
    moveMs: dice.int(1, 8) * 60_000,
  };
  const limits = {
    maxReplicas: dice.int(3, 12),
    cpuMillicores: dice.pick([600, 1_500, 100_000]),
    storageGib: dice.pick([4, 100]),
  };
  const run = new Run(drawSpec(dice, limits), model, limits, dice);
  for (let phase = 0; phase < phases; phase += 1) run.phase();
  return run.report;
}

class Run {
  readonly report: DimensionsReport = { violations: [], lines: [], faults: {} };
  readonly #world: ClassWorld;
  readonly #spec: ClassRuntimeSpec;
  readonly #model: ClassModel;
  readonly #limits: Limits;
  readonly #dice: Dice;
  readonly #first: InForce;

  constructor(spec: ClassRuntimeSpec, model: ClassModel, limits: Limits, dice: Dice) {
    this.#world = new ClassWorld(spec, model);
    this.#spec = spec;
    this.#model = model;
    this.#limits = limits;
    this.#dice = dice;
    this.report.lines.push(JSON.stringify({ spec, model }));
    this.#world.pass(undefined);
    this.#first = this.#world.inForce;
    if (model.hotShare > 0.5) this.#count("hot-data");
  }

  /** Runs a phase of constant load. */
  phase(): void {
    const world = this.#world;
    world.rps = (this.#model.podRps * this.#dice.pick([1, 5, 15, 30, 60])) / 10;
    this.#upset();
    const seen = [world.inForce];
    let stuckMs = 0;
    for (let ms = 0; ms < PHASE_MS; ms += PASS_MS) {
      world.nowMs += PASS_MS;
      seen.push(this.#pass());
      stuckMs = world.isUnschedulable ? stuckMs + PASS_MS : 0;
      if (stuckMs > 120_000) this.#violate("stalled: a request keeps pods from starting");
    }
    for (const dimension of ["FunctionCpu", "FunctionMemory"] as const) {
      const changes = seen.slice(1).map((now, i) => now[dimension] - (seen[i]?.[dimension] ?? 0));
      const signs = changes.map(Math.sign).filter((sign) => sign !== 0);
      const turns = signs.slice(1).filter((sign, i) => sign !== signs[i]).length;
      // A request may fall again when partitions or pods have changed the load of a pod.
      if (turns > 1) this.#violate(`oscillation: ${turns} turns of ${dimension}`);
    }
    this.#checkProgress();
  }

  /** Applies a disturbance, which must not undo any value that the control loop has raised. */
  #upset(): void {
    const world = this.#world;
    const upset = this.#dice.pick(UPSETS);
    world.pass(undefined);
    const before = world.inForce;
    const mode =
      upset === "enforce-off" ? this.#dice.pick(["Observe", "Disabled"] as const) : undefined;
    world.spec = mode === undefined ? this.#spec : { ...this.#spec, enforcement: { mode } };
    if (upset === "lost-status") world.status = undefined;
    if (upset === "lost-record") world.record = undefined;
    if (upset === "rebuild") world.rebuild();
    world.pass(undefined);
    world.events.length = 0;
    this.#count(upset);
    this.report.lines.push(`load ${world.rps}/s, ${upset}`);
    for (const key of [...RAISED, "nodes"] as const) {
      if (world.inForce[key] !== before[key]) this.#violate(`${upset}: ${key} has changed`);
    }
  }

  #pass(): InForce {
    const world = this.#world;
    const [before, wasChanging, wasStuck] = [
      world.inForce,
      world.isChanging,
      world.isUnschedulable,
    ];
    const isMissing = this.#dice.chance(0.02);
    const isWrong = this.#dice.chance(0.02);
    world.pass(isMissing ? undefined : isWrong ? 10 : this.#dice.int(90, 110) / 100);
    const events = world.events.splice(0);
    // The operator carries a step out at once.
    if (events.length > 0) world.pass(undefined);
    const now = world.inForce;
    this.report.lines.push(...events.map((event) => `${world.nowMs / 1_000} ${event}`));
    const changed = RAISED.filter((dimension) => now[dimension] !== before[dimension]);
    if (changed.length > 1 || (changed.length > 0 && wasChanging && !wasStuck)) {
      this.#violate(`one step at a time: ${changed.join()}`);
    }
    for (const dimension of changed) {
      this.#count(wasStuck ? "reverted-request" : dimension);
      if (!events.some((event) => event.includes(dimension)))
        this.#violate(`no Event: ${dimension}`);
      if (!this.#isEnforced(dimension)) this.#violate(`not enforced: ${dimension}`);
      const most = dimension === "DataReplicas" ? before[dimension] + 2 : before[dimension] * 2;
      if (now[dimension] > most) this.#violate(`pace: ${dimension}`);
    }
    this.#checkBounds(before, now);
    return now;
  }

  #checkBounds(before: InForce, now: InForce): void {
    const { maxReplicas, cpuMillicores, storageGib } = this.#limits;
    const { hotShare, outsideRps, podRps, readyNodes } = this.#model;
    const isUseless = hotShare > 0.5 || outsideRps < podRps;
    const broken = {
      "data shrinks": (["DataReplicas", "Partitions", "nodes"] as const).some(
        (key) => now[key] < before[key],
      ),
      maxReplicas: Math.max(now.nodes, now.FunctionReplicas) > maxReplicas,
      "cpu budget": now.FunctionReplicas * now.FunctionCpu + now.nodes * 50 > cpuMillicores,
      "storage budget": now.nodes > storageGib,
      "memory limit": now.FunctionMemory > MEMORY_LIMIT_MIB * MEBIBYTE,
      "below the spec": now.FunctionCpu < 100 || now.FunctionMemory < 64 * MEBIBYTE,
      "more replicas than nodes": now.DataReplicas > readyNodes,
      "replicas of Basic": this.#spec.collection?.shardType === "Basic" && now.DataReplicas > 1,
      "partitions that cannot help": isUseless && now.Partitions > this.#first.Partitions,
    };
    for (const [what, isBroken] of Object.entries(broken))
      if (isBroken) this.#violate(`bounds: ${what}`);
  }

  /** Saturated data with evenly spread calls must have grown as far as its bounds allow. */
  #checkProgress(): void {
    const world = this.#world;
    const { nodes, FunctionReplicas, FunctionCpu } = world.inForce;
    const { maxReplicas, cpuMillicores, storageGib } = this.#limits;
    const most = Math.min(maxReplicas, storageGib);
    const hasRoom =
      nodes < most && FunctionReplicas * FunctionCpu + (nodes + 1) * 50 <= cpuMillicores;
    const mayGrow = this.#isEnforced("Partitions") && this.#model.hotShare === 0 && hasRoom;
    if (mayGrow && world.isDataSaturated) this.#violate("goal: the data stays saturated");
  }

  #isEnforced(dimension: EnforcementDimension): boolean {
    return this.#world.spec.enforcement?.dimensions?.includes(dimension) === true;
  }

  #count(what: string): void {
    if (what !== "none") this.report.faults[what] = 1;
  }

  #violate(what: string): void {
    if (this.report.violations.includes(what)) return;
    this.report.violations.push(what);
    this.report.lines.push(`VIOLATION ${what}`);
  }
}
