// Models a function under load: pods that serve four calls at a time, a queue in front of them, and
// the metrics that a faulty Prometheus shows. One step is one second.
import type { Dice } from "#controllers/runtime/testing/index.ts";
import type { CallFigures } from "#controllers/class-runtime/plan/goals/figures.ts";
import { FIGURES_MS_MAX, lagOf } from "#controllers/class-runtime/plan/goals/figures.ts";
import type { Goals } from "#controllers/class-runtime/plan/goals/judge.ts";
import type { PodState } from "#controllers/class-runtime/plan/goals/replicas.ts";

/** The characteristics of the simulated function. */
export interface Shape {
  /** Calls per second that a pod manages. */
  readonly podRps: number;
  /** Time of a call that does not wait. */
  readonly callMs: number;
  readonly goalMs: number;
  /** The limit of calls per second for all pods together, when they all wait for one object. */
  readonly hotRps: number | undefined;
  readonly startSeconds: number;
  /** If true, the load is stored calls, which wait without limit, and the goal is their delay. */
  readonly isBackground?: boolean;
}

/** The measurement faults, each as a share of all measurements. */
export interface Faults {
  readonly missing: number;
  readonly wrong: number;
  readonly delaySeconds: number;
  /** If set, figures cover the time between the last two scrapes, not the last minute. */
  readonly scrapeSeconds?: 60 | undefined;
}

interface Second {
  readonly ok: number;
  readonly failed: number;
  readonly slow: number;
  readonly latencyMs: number;
}

const WINDOW_SECONDS = 60;
const CALLER_WAITS_MS = 30_000;

/** One function with its pods, its queue and its measurements. */
export class FunctionWorld {
  nowMs = 1_000_000_000_000;
  pods: number;
  #ready: number;
  #starting: number[] = [];
  #steadySinceMs = 0;
  #queue = 0;
  readonly #seconds: Second[] = [];
  #last: { readonly atMs: number; readonly figures: CallFigures } | undefined;
  readonly #shape: Shape;
  readonly #faults: Faults;
  readonly #dice: Dice;

  constructor(shape: Shape, faults: Faults, dice: Dice, pods: number) {
    this.#shape = shape;
    this.#faults = faults;
    this.#dice = dice;
    this.pods = pods;
    this.#ready = pods;
  }

  /** Simulates one second with `rps` new calls. */
  step(rps: number): void {
    this.nowMs += 1_000;
    this.#starting = this.#starting.map((left) => left - 1);
    const started = this.#starting.filter((left) => left <= 0).length;
    if (started > 0) {
      this.#starting = this.#starting.filter((left) => left > 0);
      this.#ready += started;
      this.#steadySinceMs = this.nowMs;
    }
    const { podRps, hotRps = Infinity, callMs, goalMs } = this.#shape;
    const capacity = Math.min(this.#ready * podRps, hotRps);
    const calls = (rps * this.#dice.int(90, 110)) / 100;
    const waitMs = (this.#queue / capacity) * 1_000;
    const fill = Math.min(1, calls / capacity);
    const latencyMs = callMs * (1 + fill ** 8) + waitMs;
    // Callers that have waited too long give up.
    const failed = waitMs > CALLER_WAITS_MS && this.#shape.isBackground !== true ? calls : 0;
    const served = Math.min(capacity, this.#queue + calls - failed);
    this.#queue += calls - failed - served;
    const lateShare = latencyMs > goalMs ? 1 : 0.01;
    const second = { ok: served, failed, slow: served * lateShare + failed, latencyMs };
    this.#seconds.push(second);
  }

  /** Sets the Deployment's number of replicas. */
  scale(pods: number): void {
    const more = pods - this.pods;
    this.pods = pods;
    const { startSeconds } = this.#shape;
    for (let i = 0; i < more; i += 1) this.#starting.push(startSeconds + this.#dice.int(0, 5));
    const fewer = Math.max(0, -more);
    const notStarted = Math.min(fewer, this.#starting.length);
    this.#starting.splice(0, notStarted);
    this.#ready -= fewer - notStarted;
  }

  get goals(): Goals {
    const { goalMs, isBackground = false } = this.#shape;
    return {
      latencyMs: isBackground ? undefined : goalMs,
      backgroundDelayMs: isBackground ? goalMs : undefined,
      throughputRps: undefined,
      availability: undefined,
    };
  }

  get lagMs(): number {
    return lagOf({ scrapeMs: (this.#faults.scrapeSeconds ?? 0) * 1_000 });
  }

  get state(): PodState {
    if (this.#starting.length > 0) return { kind: "Starting" };
    return { kind: "Steady", sinceMs: this.#steadySinceMs };
  }

  /** Whether the goal was really met over the last minute, regardless of the measurements. */
  get isMet(): boolean {
    const { ok, failed, slow } = sumOf(this.#seconds.slice(-WINDOW_SECONDS));
    return ok + failed === 0 || slow / (ok + failed) <= 0.05;
  }

  /** Returns the call figures as the operator sees them now. */
  measure(): CallFigures | undefined {
    const { missing, wrong, delaySeconds } = this.#faults;
    if (!this.#dice.chance(missing)) {
      const figures = this.#figures(delaySeconds);
      const isWrong = this.#dice.chance(wrong);
      this.#last = { atMs: this.nowMs, figures: isWrong ? this.#spoil(figures) : figures };
    }
    if (this.#last === undefined || this.nowMs - this.#last.atMs > FIGURES_MS_MAX) return undefined;
    return this.#last.figures;
  }

  #figures(delaySeconds: number): CallFigures {
    const latest = this.#seconds.length - delaySeconds;
    const end = latest - (latest % (this.#faults.scrapeSeconds ?? 1));
    const window = this.#seconds.slice(Math.max(0, end - WINDOW_SECONDS), Math.max(0, end));
    if (window.length === 0) return {};
    const { ok, failed, slow } = sumOf(window);
    const latencies = window.map((one) => one.latencyMs).toSorted((a, b) => a - b);
    const latencyMs = latencies[Math.floor(latencies.length * 0.95)] ?? 0;
    if (this.#shape.isBackground === true)
      return { okRps: 0, backgroundRps: ok / WINDOW_SECONDS, backgroundDelayMs: latencyMs };
    return {
      okRps: ok / WINDOW_SECONDS,
      failedRps: failed / WINDOW_SECONDS,
      slowRps: slow / WINDOW_SECONDS,
      latencyMs,
      inFlight: this.#queue,
    };
  }

  #spoil(figures: CallFigures): CallFigures {
    const factor = this.#dice.pick([0, 0.1, 10, 1_000]);
    return {
      ...figures,
      slowRps: (figures.okRps ?? 0) * Math.min(1, factor),
      latencyMs: (figures.latencyMs ?? 0) * factor,
      backgroundDelayMs: (figures.backgroundDelayMs ?? 0) * factor,
    };
  }
}

function sumOf(window: readonly Second[]): Omit<Second, "latencyMs"> {
  const sum = { ok: 0, failed: 0, slow: 0 };
  for (const { ok, failed, slow } of window) {
    sum.ok += ok;
    sum.failed += failed;
    sum.slow += slow;
  }
  return sum;
}
