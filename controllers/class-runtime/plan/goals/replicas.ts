// How many pods a function gets to reach its goals: a pure function of figures and of what it
// remembers, which lies in status. Up fast, down slowly. A step up is a trial: one that brought
// nothing is taken back, because more pods do not help a hot object or a slow database.

import type { CallFigures } from "./figures.ts";
import type { Goals } from "./judge.ts";
import { hasGoals, judgeGoals } from "./judge.ts";

/** How fast changes of one direction are. */
export interface Pace {
  /** How long a change must be wanted. */
  readonly standMs: number;
  /** How long after a change nothing changes. */
  readonly restMs: number;
  /** Most that one step changes, but at least one pod. */
  readonly deltaPercent: number;
}

/** Pods at a load, since a moment. */
export interface Mark {
  readonly pods: number;
  readonly sinceMs: number;
  readonly okRps?: number;
  readonly latencyMs?: number;
}

/** What is remembered between two decisions. */
export interface ReplicaMemory {
  /** Least number of pods in force; undefined before the first decision. */
  readonly target: number | undefined;
  /** When it was last changed; undefined: never. */
  readonly changedMs?: number;
  readonly wish?: Mark;
  readonly trial?: Mark;
  readonly limit?: Mark;
  readonly futile?: Mark;
}

/** How the pods are. Steady: all there since then. Starting: some are not ready. */
export type PodState =
  | { readonly kind: "Steady"; readonly sinceMs: number }
  | { readonly kind: "Starting" }
  | { readonly kind: "Frozen"; readonly why: string };

/** What a decision rests on. */
export interface ReplicaInput {
  readonly nowMs: number;
  readonly goals: Goals;
  /** Undefined: unknown. */
  readonly seen: CallFigures | undefined;
  /** How much later than usual the figures show a change; see `lagOf`. */
  readonly lagMs?: number;
  /** Pods there are; more than the target where an autoscaler wants more. */
  readonly pods: number;
  readonly state: PodState;
  /** The user's bounds. */
  readonly min: number;
  readonly max: number;
  readonly up: Pace;
  readonly down: Pace;
}

/** The decision, and why in words. */
export interface ReplicaDecision {
  readonly memory: ReplicaMemory & { readonly target: number };
  /** What would meet the goals. */
  readonly wanted: number;
  readonly why: string;
}

/**
 * Until figures show a change: they are over a minute, and callers keep their connections to the
 * pods that were there for up to another one.
 */
export const WINDOW_MS = 90_000;
/** A step up that shows nothing after this time is taken back. */
const TRIAL_MS = 150_000;
/** Pods of a step up that are not ready after this time do not fit into the cluster. */
const STARTING_MS_MAX = 180_000;
/** How long more pods are not tried again. */
const FUTILE_MS = 60 * 60_000;
/** How long the load that missed a goal is remembered. */
const LIMIT_MS = 6 * 60 * 60_000;
/** Share of that load up to which pods are taken away. */
const FILL = 0.7;
/** So long after a miss, less load may be a lull: the count that missed needs twice the room. */
const LULL_MS = 30 * 60_000;
/** What a step must change to count as useful. */
const GAIN = 1.1;
/** And at least this share of what it has added in pods: less than that is noise. */
const YIELD = 0.3;
/** So much more load is a new situation. */
const NEW_LOAD = 1.5;

/** The number of pods, and what to remember for the next decision. */
export function decideReplicas(before: ReplicaMemory, input: ReplicaInput): ReplicaDecision {
  const { min, max, nowMs, pods, state, lagMs = 0 } = input;
  const target = clamp(before.target ?? min, min, max);
  if (!hasGoals(input.goals)) return { memory: { target: min }, wanted: min, why: "no goal" };
  const { wish: _wish, ...rest } = before;
  const memory = { ...rest, target };
  const hold = (why: string): ReplicaDecision => ({ memory, wanted: target, why });
  if (min === max) return hold(`its bounds leave it ${podsWord(min)}`);
  if (state.kind === "Frozen") return hold(state.why);
  if (state.kind === "Starting") {
    const isOver = nowMs - (before.changedMs ?? nowMs) > STARTING_MS_MAX;
    if (before.trial === undefined || !isOver) return hold("pods are starting");
    return takeBack(before.trial, input, `the pods above ${before.trial.pods} did not start`);
  }
  const { seen } = input;
  const [worst] = seen === undefined ? [] : judgeGoals(input.goals, seen, pods);
  if (seen === undefined || worst === undefined || worst.kind === "Unknown") {
    return hold(worst?.words ?? "no figures");
  }
  const known = { ...before, target };
  const changedMs = before.changedMs ?? -Infinity;
  if (worst.kind === "Missed") {
    // Only the effect of more pods has to be awaited; a step down shows at once what it has done.
    const sinceMs = Math.max(state.sinceMs, before.trial === undefined ? -Infinity : changedMs);
    return climb(known, input, { ...worst, seen, steadyMs: nowMs - sinceMs });
  }
  const steadyMs = nowMs - Math.max(state.sinceMs, changedMs);
  const proven = steadyMs >= WINDOW_MS + lagMs ? forget(known, "trial") : known;
  if (worst.kind === "Met")
    return { memory: forget(proven, "wish"), wanted: target, why: worst.words };
  return descend(proven, input, { ...worst, seen, steadyMs });
}

type Known = ReplicaDecision["memory"];

interface Judged {
  readonly factor: number;
  readonly words: string;
  readonly seen: CallFigures;
  /** How long the pods have been as they are. */
  readonly steadyMs: number;
}

function climb(known: Known, input: ReplicaInput, judged: Judged): ReplicaDecision {
  const { max, nowMs, pods, up, lagMs = 0 } = input;
  const { seen, steadyMs, words } = judged;
  const isProven =
    known.trial !== undefined && steadyMs >= WINDOW_MS + lagMs && isUseful(known.trial, seen, pods);
  const memory = isProven ? forget(known, "trial") : known;
  const { trial, futile } = memory;
  const stay = (why: string): ReplicaDecision => ({
    memory: forget(memory, "wish"),
    wanted: memory.target,
    why: `${words}; ${why}`,
  });
  if (trial !== undefined) {
    if (steadyMs < TRIAL_MS + lagMs) return stay(`waiting for the effect of ${pods} pods`);
    const why = `${words}; ${pods} pods instead of ${trial.pods} did not help`;
    return takeBack(trial, input, why);
  }
  if (futile !== undefined && isFutile(futile, seen, nowMs)) {
    return stay(`more than ${podsWord(futile.pods)} did not help`);
  }
  if (pods >= max) return stay(`${max} pods are the most that it may have`);
  const room = Math.max(1, Math.floor((pods * up.deltaPercent) / 100));
  const wanted = Math.min(max, pods + room, Math.max(pods + 1, Math.ceil(pods * judged.factor)));
  const wish = standing(memory.wish, wanted, "Up", { nowMs, target: memory.target });
  const isRested = nowMs - (memory.changedMs ?? -Infinity) >= up.restMs;
  if (nowMs - wish.sinceMs < up.standMs || steadyMs < WINDOW_MS + lagMs || !isRested) {
    return { memory: { ...memory, wish }, wanted, why: words };
  }
  const now = markOf(pods, seen, nowMs);
  return {
    memory: {
      target: wanted,
      changedMs: nowMs,
      trial: { ...now, pods: memory.target },
      limit: now,
    },
    wanted,
    why: `${words} with ${podsWord(pods)}`,
  };
}

function descend(memory: Known, input: ReplicaInput, judged: Judged): ReplicaDecision {
  const { min, nowMs, down, lagMs = 0 } = input;
  const { target } = memory;
  const known = podsFor(memory.limit, input, judged.seen);
  // Without experience it is one pod at a time, and only while calls are much faster than wanted.
  const step = known === undefined ? 1 : Math.floor((target * down.deltaPercent) / 100);
  const isTight = known === undefined && isNear(input.goals, judged.seen);
  const wanted = isTight ? target : Math.max(min, target - Math.max(1, step), known ?? 1);
  if (wanted >= target) {
    return { memory: forget(memory, "wish"), wanted: target, why: judged.words };
  }
  const wish = standing(memory.wish, wanted, "Down", { nowMs, target });
  const isRested = nowMs - (memory.changedMs ?? -Infinity) >= down.restMs;
  const isStanding = nowMs - wish.sinceMs >= down.standMs;
  if (!isStanding || !isRested || judged.steadyMs < WINDOW_MS + lagMs) {
    return { memory: { ...memory, wish }, wanted: wish.pods, why: judged.words };
  }
  const { wish: _wish, trial: _trial, ...rest } = memory;
  const why = `${judged.words} with ${podsWord(target)}; fewer will do`;
  return { memory: { ...rest, target: wish.pods, changedMs: nowMs }, wanted: wish.pods, why };
}

/** Pods that carry the load, by what is known of the load that was too much. */
function podsFor(
  limit: Mark | undefined,
  input: ReplicaInput,
  seen: CallFigures,
): number | undefined {
  if (limit?.okRps === undefined || limit.okRps === 0) return undefined;
  if (input.nowMs - limit.sinceMs > LIMIT_MS) return undefined;
  const rps = Math.max(seen.okRps ?? 0, input.goals.throughputRps ?? 0);
  const pods = Math.ceil(rps / ((limit.okRps / limit.pods) * FILL));
  const isLull = input.nowMs - limit.sinceMs < LULL_MS && rps > (limit.okRps * FILL) / 2;
  return isLull ? Math.max(pods, limit.pods + 1) : pods;
}

function isNear({ latencyMs: goalMs }: Goals, { latencyMs }: CallFigures): boolean {
  return goalMs !== undefined && latencyMs !== undefined && latencyMs > goalMs * FILL;
}

/** The wish as it stands: the same direction keeps its time, and the highest number wins. */
function standing(
  wish: Mark | undefined,
  wanted: number,
  direction: "Up" | "Down",
  { nowMs, target }: { readonly nowMs: number; readonly target: number },
): Mark {
  const isSame =
    wish !== undefined && (direction === "Up" ? wish.pods > target : wish.pods < target);
  if (!isSame) return { pods: wanted, sinceMs: nowMs };
  return { pods: direction === "Up" ? wanted : Math.max(wish.pods, wanted), sinceMs: wish.sinceMs };
}

function takeBack(
  trial: Mark,
  { nowMs, min, max, seen }: ReplicaInput,
  why: string,
): ReplicaDecision {
  const target = clamp(trial.pods, min, max);
  const futile = markOf(target, seen ?? {}, nowMs);
  return { memory: { target, changedMs: nowMs, futile }, wanted: target, why };
}

function isUseful(trial: Mark, seen: CallFigures, pods: number): boolean {
  const gain = Math.max(GAIN, 1 + YIELD * Math.min(1, pods / trial.pods - 1));
  const isFaster =
    trial.latencyMs !== undefined &&
    seen.latencyMs !== undefined &&
    seen.latencyMs * gain <= trial.latencyMs;
  return isFaster || (seen.okRps ?? 0) > (trial.okRps ?? 0) * gain;
}

function isFutile(futile: Mark, seen: CallFigures, nowMs: number): boolean {
  if (nowMs - futile.sinceMs > FUTILE_MS) return false;
  return futile.okRps === undefined || (seen.okRps ?? 0) <= futile.okRps * NEW_LOAD;
}

function markOf(pods: number, seen: CallFigures, sinceMs: number): Mark {
  const { okRps, latencyMs } = seen;
  return {
    pods,
    sinceMs,
    ...(okRps === undefined ? {} : { okRps }),
    ...(latencyMs === undefined ? {} : { latencyMs }),
  };
}

function forget(memory: Known, key: "wish" | "trial"): Known {
  const { [key]: _forgotten, ...rest } = memory;
  return rest;
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}

function podsWord(pods: number): string {
  return pods === 1 ? "1 pod" : `${pods} pods`;
}
