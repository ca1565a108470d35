// The simulation of goals: `npm run sim -- goals`. It runs the real scaling decision under changing
// load, with measurements that are late, missing or wrong.
import { utf8Encode } from "#api/base/index.ts";
import { sha256Hex } from "#api/meta/index.ts";
import { pacesOf } from "#controllers/class-runtime/plan/goals/class-goals.ts";
import type { ReplicaMemory } from "#controllers/class-runtime/plan/goals/replicas.ts";
import { decideReplicas } from "#controllers/class-runtime/plan/goals/replicas.ts";
import { Dice } from "#controllers/runtime/testing/index.ts";

import type { SeedOptions, SeedReport, Suite } from "../run/suite.ts";
import { simulateDimensions } from "./dimensions.ts";
import { simulateReserve } from "./reserve.ts";
import { simulateRollouts } from "./rollouts.ts";
import { FunctionWorld, type Faults, type Shape } from "./world.ts";

const PHASES = 4;
const PHASE_SECONDS = 45 * 60;
const MEASURE_SECONDS = 15;
/**
 * The time to scale from one pod to the maximum in doubling steps, each of which must show its
 * effect.
 */
const CLIMB_SECONDS = 12 * 60;
const CLIMB_STEPS = 5;
/**
 * The most reversals of scaling under constant load. Removing a pod and adding it back once is
 * allowed, because the controller learns from it.
 */
const TURNS_MAX = 2;

interface Change {
  readonly atMs: number;
  readonly from: number;
  readonly to: number;
  readonly why: string;
}

/** Runs one seed. */
export function simulate(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps = PHASES } = options;
  if (options.bug !== undefined) throw new Error("this simulation has no bugs; see hack/mutants");
  const dice = new Dice(seed);
  const isHot = dice.chance(0.2);
  const isBackground = seed % 4 === 0;
  const podRps = dice.int(20, 200);
  const shape: Shape = {
    podRps,
    callMs: 50,
    goalMs: dice.pick([110, 200, 500]) * (isBackground ? 20 : 1),
    hotRps: isHot ? podRps * 0.8 : undefined,
    startSeconds: dice.int(2, 40),
    isBackground,
  };
  const faults: Faults = {
    missing: dice.pick([0, 0, 0.3]),
    wrong: dice.pick([0, 0, 0.02]),
    delaySeconds: dice.pick([0, 5, 15]),
    scrapeSeconds: seed % 3 === 0 ? 60 : undefined,
  };
  const min = dice.int(1, 3);
  const max = min + dice.int(1, 20);
  const run = new Run(new FunctionWorld(shape, faults, dice.fork(), min), { min, max });
  run.note(JSON.stringify({ shape, faults, min, max }));
  for (let phase = 0; phase < steps; phase += 1) {
    // The load stays safely below the capacity of the maximum number of pods, but a hot object gets
    // more than it can serve.
    const share = dice.int(2, 65) / 100;
    run.phase(isHot ? podRps * 1.5 : share * max * podRps, { isHot, isHonest: faults.wrong === 0 });
  }
  const others = simulateDimensions(dice.fork(), steps);
  const rollouts = simulateRollouts(dice.fork());
  const reserve = simulateReserve(dice.fork());
  const parts = [run, others, rollouts, reserve];
  const trace = parts.flatMap(({ lines }) => lines);
  const digest = sha256Hex(utf8Encode(trace.join("\n"))).slice(0, 16);
  const injected = {
    ...(isBackground ? { "background-work": 1 } : {}),
    ...(isHot ? { "hot-object": 1 } : {}),
    ...(faults.scrapeSeconds === undefined ? {} : { "rare-scrapes": 1 }),
    ...(faults.missing > 0 ? { "missing-samples": 1 } : {}),
    ...(faults.wrong > 0 ? { "wrong-samples": 1 } : {}),
    ...(faults.delaySeconds > 0 ? { "late-samples": 1 } : {}),
  };
  return Promise.resolve({
    seed,
    digest,
    violations: parts.flatMap(({ violations }) => violations),
    trace,
    faults: { ...injected, ...others.faults, ...reserve.faults },
    writes: run.changes,
  });
}

interface Bounds {
  readonly min: number;
  readonly max: number;
}

class Run {
  readonly violations: string[] = [];
  readonly lines: string[] = [];
  changes = 0;
  #memory: ReplicaMemory;
  readonly #world: FunctionWorld;
  readonly #bounds: Bounds;

  constructor(world: FunctionWorld, bounds: Bounds) {
    this.#world = world;
    this.#bounds = bounds;
    this.#memory = { target: bounds.min };
  }

  note(line: string): void {
    this.lines.push(line);
  }

  /** Runs a phase of constant load. */
  phase(rps: number, { isHot, isHonest }: { readonly isHot: boolean; readonly isHonest: boolean }) {
    const world = this.#world;
    const changes: Change[] = [];
    let missed = 0;
    // Background work is never dropped, so the backlog of the climb must be worked off too.
    const climbs = world.goals.backgroundDelayMs === undefined ? 1 : 2;
    const climbSeconds = climbs * (CLIMB_SECONDS + (CLIMB_STEPS * world.lagMs) / 1_000);
    this.note(`load ${Math.round(rps)}/s`);
    for (let second = 1; second <= PHASE_SECONDS; second += 1) {
      world.step(rps);
      if (second % MEASURE_SECONDS === 0) changes.push(...this.#decide());
      if (second > climbSeconds && !world.isMet) missed += 1;
    }
    this.changes += changes.length;
    const turns = changes.filter((change, i) => {
      const before = changes[i - 1];
      return before !== undefined && change.to > change.from !== before.to > before.from;
    });
    // Each wrong measurement may cause an extra change, but must never break a bound.
    if (turns.length > TURNS_MAX && isHonest) this.#violate(`oscillation: ${turns.length} turns`);
    // A load just above the capacity misses the goal late, and the one step that follows takes as
    // long for background work as for calls. So the second climb does not shrink the allowance.
    const missedShare = missed / (PHASE_SECONDS - climbSeconds / climbs);
    if (!isHot && missedShare > 0.1) {
      this.#violate(`goal: missed in ${Math.round(missedShare * 100)} % of the time`);
    }
    // Load that begins in the middle of a scaling step can make that one step look useful.
    const most = Math.max(this.#bounds.min, 1) * 2;
    if (isHot && isHonest && world.pods > most) this.#violate(`hot: ${world.pods} pods stay`);
  }

  #decide(): readonly Change[] {
    const world = this.#world;
    const { min, max } = this.#bounds;
    const from = this.#memory.target ?? min;
    const { memory, why } = decideReplicas(this.#memory, {
      goals: world.goals,
      nowMs: world.nowMs,
      seen: world.measure(),
      lagMs: world.lagMs,
      pods: world.pods,
      state: world.state,
      min,
      max,
      ...pacesOf(undefined),
    });
    this.#memory = memory;
    const to = memory.target;
    if (to === from) return [];
    this.note(`${world.nowMs / 1_000 - 1_000_000_000} ${from} -> ${to}: ${why}`);
    if (to < min || to > max) this.#violate(`bounds: ${to} is not in ${min} to ${max}`);
    if (to > from * 2) this.#violate(`pace: ${from} to ${to} at once`);
    const isTakenBack = memory.futile?.sinceMs === world.nowMs;
    if (to < from - Math.max(1, from * 0.3) && !isTakenBack) {
      this.#violate(`pace: ${from} to ${to} at once`);
    }
    world.scale(to);
    return [{ atMs: world.nowMs, from, to, why }];
  }

  #violate(what: string): void {
    this.violations.push(what);
    this.note(`VIOLATION ${what}`);
  }
}

/** The {@link Suite} of the goals simulation. */
export const suite: Suite = {
  faultsPerThousand: {
    "background-work": 200,
    "hot-object": 150,
    "missing-samples": 250,
    "wrong-samples": 250,
    "late-samples": 500,
    "rare-scrapes": 300,
    "hot-data": 150,
    "lost-status": 400,
    "lost-record": 400,
    rebuild: 400,
    noise: 300,
    stall: 300,
    "full-database": 400,
    "enforce-off": 400,
    "reverted-request": 30,
    FunctionCpu: 300,
    FunctionMemory: 300,
    DataReplicas: 100,
    Partitions: 200,
  },
  runSeed: simulate,
};
