// A function with `enforcement.reserve` under the real plan and the real scaler of
// `scale.concurrency`. Its pods run four calls at a time and refuse those beyond a short queue. The
// load jumps to the goal after noisy measurements, a stalled provider and a full database.
import { GoalsWorld, type Load } from "#controllers/class-runtime/testing/goals-world.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import { planReplicas, withSample, type LoadSample } from "#operators/oaas/zero/demand.ts";

const SLOTS = 4;
const CONCURRENCY = 3;
const QUEUE_PER_POD = 40;
const PODS_MAX = 20;
/** The CPU of a pod without calls, and that of each call in a second. */
const IDLE_MILLICORES = 60;
const CALL_MILLICORES = 0.1;
const ROUND_SECONDS = 15;
/** The minimum may exceed the true need by this factor. A stall of two minutes adds 21 %. */
const EXCESS_MAX = 1.5;

/** A period of constant load. `share` is that of the goal. */
interface Phase {
  readonly name: string;
  readonly seconds: number;
  readonly share: number;
  readonly runFactor?: number;
  /** The share of the goal that the database serves. */
  readonly databaseShare?: number;
  /** The chance that a round reports a run time that is wrong tenfold. */
  readonly wrong?: number;
}

interface Second {
  readonly ok: number;
  readonly failed: number;
  readonly inFlight: number;
}

const CALM: Phase = { name: "calm", seconds: 180, share: 0.2 };
const GOAL: Phase = { name: "goal", seconds: 90, share: 1 };
const TROUBLES: readonly Phase[] = [
  { name: "noise", seconds: 900, share: 0.2, wrong: 0.1 },
  { name: "stall", seconds: 120, share: 0.02, runFactor: 30 },
  { name: "full-database", seconds: 600, share: 1, databaseShare: 0.8 },
  // Here too few calls fail to mark the rounds as unsound.
  { name: "full-database", seconds: 600, share: 1, databaseShare: 0.96 },
];

/** Runs one function through two troubles. */
export function simulateReserve(dice: Dice) {
  const run = new Run(dice);
  const troubles = [dice.pick(TROUBLES), dice.pick(TROUBLES)];
  for (const phase of troubles.flatMap((one) => [CALM, one, CALM, GOAL])) run.phase(phase);
  const faults = Object.fromEntries(troubles.map(({ name }) => [name, 1]));
  return { lines: run.lines, violations: [...run.violations], faults };
}

class Run {
  readonly lines: string[] = [];
  readonly violations = new Set<string>();
  readonly #dice: Dice;
  readonly #world: GoalsWorld;
  readonly #runMs: number;
  readonly #goalRps: number;
  readonly #startSeconds: number;
  /** The most pods that the goal justifies. */
  readonly #podsMax: number;
  readonly #seconds: Second[] = [];
  /** The Deployment's pods in each second. Only those of `#startSeconds` ago are ready. */
  readonly #pods: number[] = [];
  #samples: readonly LoadSample[] = [];
  #queue = 0;
  #hasSeenGoal = false;

  constructor(dice: Dice) {
    this.#dice = dice;
    this.#runMs = dice.int(10, 200);
    this.#startSeconds = dice.int(3, 30);
    // A fifth of the goal fits into the first pod.
    const need = dice.int(12, 45) / 10;
    this.#goalRps = Math.round((need * CONCURRENCY * 1_000) / this.#runMs);
    this.#podsMax = Math.ceil(need * EXCESS_MAX);
    const scale = { concurrency: CONCURRENCY, max: PODS_MAX };
    // With this limit, idle CPU alone asks for more pods than there are, unless it is ignored.
    const deployment = { image: "i:1", resources: { limits: { cpu: "400m" } } };
    this.#world = new GoalsWorld({
      functions: [{ name: "work", provision: { deployment }, scale }],
      requirements: { throughputRps: this.#goalRps },
      enforcement: { mode: "Enforce", reserve: true },
    }).run(1, "idle");
    this.lines.push(`reserve: ${this.#goalRps} calls/s of ${this.#runMs} ms need ${need} pods`);
  }

  phase(phase: Phase): void {
    const { name, seconds, share } = phase;
    const world = this.#world;
    this.#hasSeenGoal ||= share >= 1;
    for (let second = 1; second <= seconds; second += 1) {
      const { failed } = this.#step(phase);
      if (phase === GOAL && failed > 0) this.violations.add("reserve: calls fail at the goal");
      if (second % ROUND_SECONDS !== 0) continue;
      world.run(1, this.#measure(phase));
      const pods = name === "noise" ? world.replicas : world.minimum;
      if (pods > this.#podsMax) this.violations.add(`reserve: too many pods in ${name}`);
      if (world.met.startsWith("True") && !this.#hasSeenGoal)
        this.violations.add("reserve: met before its load came");
    }
    this.lines.push(`${name}: ${world.replicas} pods, minimum ${world.minimum}; ${world.met}`);
  }

  #step({ share, runFactor = 1, databaseShare = Infinity }: Phase): Second {
    const world = this.#world;
    this.#pods.push(world.replicas);
    const ready = Math.min(...this.#pods.slice(-this.#startSeconds));
    const runSeconds = (this.#runMs * runFactor) / 1_000;
    const capacity = Math.min((ready * SLOTS) / runSeconds, databaseShare * this.#goalRps);
    const waiting = this.#queue + (share * this.#goalRps * this.#dice.int(95, 105)) / 100;
    const ok = Math.min(capacity, waiting);
    this.#queue = Math.min(waiting - ok, ready * QUEUE_PER_POD);
    const inFlight = this.#queue + ok * runSeconds;
    const second = { ok, failed: waiting - ok - this.#queue, inFlight };
    const atMs = this.#seconds.push(second) * 1_000;
    this.#samples = withSample(this.#samples, { atMs, inFlight, isComplete: true });
    const target = { concurrency: CONCURRENCY, min: world.minimum, max: PODS_MAX };
    world.replicas = planReplicas(this.#samples, target, world.replicas);
    return second;
  }

  /** Callers measure the run time, so by Little's law it includes the queue. */
  #measure({ wrong = 0 }: Phase): Load {
    const mean = (key: keyof Second, seconds: number): number => {
      const window = this.#seconds.slice(-seconds);
      return window.reduce((sum, one) => sum + one[key], 0) / window.length;
    };
    const error = this.#dice.chance(wrong) ? this.#dice.pick([0.1, 10]) : 1;
    const noise = (error * this.#dice.int(90, 110)) / 100;
    return {
      okRps: mean("ok", 60),
      cpuMillicores: IDLE_MILLICORES * this.#world.replicas + CALL_MILLICORES * mean("ok", 60),
      failedRps: mean("failed", 60),
      inFlight: mean("inFlight", 1),
      runMs: (1_000 * noise * mean("inFlight", 30)) / mean("ok", 30),
    };
  }
}
