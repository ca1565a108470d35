// Decides how many pods a function needs to meet its goals. The decision is a pure function of the
// metrics and of the earlier decisions, which are stored in the ClassRuntime's status. It scales up
// quickly and down slowly. Every scale-up is a trial and is reverted if it does not help, because
// more pods cannot fix a contended object or a slow database.

import type { CallFigures } from "./figures.ts";
import { hasGoals, judgeGoals, type Goals, type Verdict } from "./judge.ts";

/** Rate limits for scaling in one direction, up or down. */
export interface Pace {
  /** How long the metrics must call for scaling in this direction before a step is made. */
  readonly stabilizationMs: number;
  /** Minimum time between the last change of the target and a step in this direction. */
  readonly cooldownMs: number;
  /** Largest step, in percent of the current pods. A step of one pod is always allowed. */
  readonly deltaPercent: number;
}

/** A pod count and a time, optionally with the throughput and p95 latency measured then. */
export interface Mark {
  readonly pods: number;
  readonly sinceMs: number;
  readonly okRps?: number;
  readonly latencyMs?: number;
  /** Replaces the other two figures if the pods were too few for the background work. */
  readonly backgroundRps?: number;
}

/**
 * The state that {@link decideReplicas} carries from one decision to the next; no other code
 * changes it. memory.ts stores it in `status.nfr`.
 */
export interface ReplicaMemory {
  /**
   * The number of pods to run, or the autoscaler's minimum if the function has an autoscaler.
   * Undefined before the first decision. Each decision first clamps it to the user's bounds.
   */
  readonly target: number | undefined;
  /** Time of the last scale-up, scale-down or revert; undefined if there has been none. */
  readonly changedMs?: number;
  /**
   * A pending step: the pod count that the metrics call for, and since when they have called for
   * this direction. `renewWish` sets it. Every decision that makes the step, or does not renew the
   * wish, clears it, which restarts the stabilization time.
   */
  readonly wish?: Mark;
  /**
   * The target and the metrics before the last scale-up, kept until that step has been judged.
   * `planScaleUp` sets it. It is cleared when the step has helped, when the goals are met with
   * settled metrics, or by `revertTrial`. No further scale-up is made while it is set.
   */
  readonly trial?: Mark;
  /**
   * The pod count and throughput at which a missed goal last caused a scale-up. Scaling down uses
   * it to estimate the capacity of a pod. Each scale-up sets it, `revertTrial` clears it, and it is
   * ignored after LIMIT_TTL_MS.
   */
  readonly limit?: Mark;
  /**
   * The pod count above which more pods did not help. `revertTrial` sets it and the next scale-up
   * clears it. It blocks scale-ups from that count for FUTILE_TTL_MS, or until the throughput has
   * grown by RETRY_LOAD_FACTOR.
   */
  readonly futile?: Mark;
}

/**
 * Whether a function's pods are in a state in which its metrics can be trusted.
 * - Steady: all pods are ready. `sinceMs` is the last event that distorts the metrics: a pod became
 *   ready, a rollback, or a change in the readiness of the class's data.
 * - Starting: some pods are not ready. The target stays, unless the pods of a trial time out.
 * - Frozen: scaling is suspended for the reason in `why`, such as a rollout.
 */
export type PodState =
  | { readonly kind: "Steady"; readonly sinceMs: number }
  | { readonly kind: "Starting" }
  | { readonly kind: "Frozen"; readonly why: string };

/** The observations and settings from which {@link decideReplicas} decides. */
export interface ReplicaInput {
  readonly nowMs: number;
  readonly goals: Goals;
  /** The function's call metrics; undefined if there are no fresh ones. */
  readonly seen: CallFigures | undefined;
  /** Time added to each wait because Prometheus scrapes rarely; see `lagOf`. */
  readonly lagMs?: number;
  /** The Deployment's replica count, which an autoscaler may have raised above the target. */
  readonly pods: number;
  readonly state: PodState;
  /** The lowest and highest pod count that the user allows. */
  readonly min: number;
  readonly max: number;
  readonly up: Pace;
  readonly down: Pace;
}

/** The result of {@link decideReplicas}. `memory.target` is the pod count to run. */
export interface ReplicaDecision {
  readonly memory: ReplicaMemory & { readonly target: number };
  /** The recommended pod count. It differs from the target while a step is pending. */
  readonly wanted: number;
  /** The reason for the decision, as shown in status. */
  readonly why: string;
}

/**
 * Time until the metrics show the effect of a changed pod count. It exceeds the one-minute metrics
 * window because callers keep using their connections to the old pods for a while.
 */
export const SETTLE_MS = 90_000;
/** A scale-up is reverted if it has not helped after its pods were ready for this long. */
const TRIAL_TIMEOUT_MS = 150_000;
/** A scale-up is reverted if its pods are not ready after this time, as in a full cluster. */
export const STARTING_MS_MAX = 180_000;
/** How long a reverted scale-up blocks further scale-ups. */
const FUTILE_TTL_MS = 60 * 60_000;
/** How long the capacity estimate in `ReplicaMemory.limit` is used. */
const LIMIT_TTL_MS = 6 * 60 * 60_000;
/**
 * After a scale-down, each remaining pod may use at most this share of its estimated capacity.
 * Without an estimate, a scale-down requires a p95 latency of at most this share of the goal.
 */
const UTILIZATION_MAX = 0.7;
/**
 * For this long after a missed goal, a drop in load may be only temporary. The function then
 * returns to the pod count that missed the goal only below half of the usual load threshold.
 */
const LULL_MS = 30 * 60_000;
/**
 * A scale-up must improve throughput or latency by this factor, or noise would add pod after pod.
 * A step to the maximum is exempt: it may be too small to gain that much, and no step follows it.
 */
const GAIN_MIN = 1.1;
/**
 * A scale-up must also improve them by this share of the growth in pods: doubling the pods must
 * gain 30 %. A smaller gain is treated as noise.
 */
const GAIN_PER_GROWTH_MIN = 0.3;
/** After a revert, scaling up is tried again early if the throughput grows by this factor. */
const RETRY_LOAD_FACTOR = 1.5;

/**
 * Returns the function's pod count and the state for the next decision. The worst verdict on the
 * goals chooses the direction: Missed scales up, Easy scales down, Met and Unknown keep the count.
 */
export function decideReplicas(before: ReplicaMemory, input: ReplicaInput): ReplicaDecision {
  const { min, max, nowMs, pods, state, lagMs = 0 } = input;
  const target = clamp(before.target ?? min, min, max);
  if (!hasGoals(input.goals)) return { memory: { target: min }, wanted: min, why: "no goal" };
  const { wish: _wish, ...rest } = before;
  const memory = { ...rest, target };
  const hold = (why: string): ReplicaDecision => ({ memory, wanted: target, why });
  const { seen } = input;
  const verdicts = seen === undefined ? [] : judgeGoals(input.goals, seen, pods);
  const missed = verdicts[0]?.kind === "Missed" ? `${verdicts[0].summary}; ` : "";
  if (min === max) return hold(`${missed}its bounds leave it ${formatPods(min)}`);
  if (state.kind === "Frozen") return hold(missed + state.why);
  if (state.kind === "Starting") {
    const isTimedOut = nowMs - (before.changedMs ?? nowMs) > STARTING_MS_MAX;
    if (before.trial === undefined || !isTimedOut) return hold(`${missed}pods are starting`);
    const why = `${missed}the pods above ${before.trial.pods} did not start`;
    return revertTrial(before.trial, input, why);
  }
  // A backlog that more pods did not shorten must not keep pods from the direct calls.
  const isBacklogFutile = before.futile?.backgroundRps !== undefined;
  const direct = verdicts.find(({ kind, isBackground }) => kind === "Missed" && !isBackground);
  const worst = (isBacklogFutile ? direct : undefined) ?? verdicts[0];
  if (seen === undefined || worst === undefined || worst.kind === "Unknown") {
    return hold(worst?.summary ?? "no figures");
  }
  const known = { ...before, target };
  const changedMs = before.changedMs ?? -Infinity;
  if (worst.kind === "Missed") {
    // After a scale-up, wait for its effect. After a scale-down, a missed goal counts at once.
    const sinceMs = Math.max(state.sinceMs, before.trial === undefined ? -Infinity : changedMs);
    return planScaleUp(known, input, { ...worst, seen, steadyMs: nowMs - sinceMs });
  }
  const steadyMs = nowMs - Math.max(state.sinceMs, changedMs);
  const proven = steadyMs >= SETTLE_MS + lagMs ? forget(known, "trial") : known;
  if (worst.kind === "Met")
    return { memory: forget(proven, "wish"), wanted: target, why: worst.summary };
  return planScaleDown(proven, input, { ...worst, seen, steadyMs });
}

type MemoryWithTarget = ReplicaDecision["memory"];

/** The worst verdict on a function's goals, with the metrics that it is based on. */
interface Assessment extends Verdict {
  readonly seen: CallFigures;
  /** Time since the pods last changed; the metrics are settled once it reaches SETTLE_MS. */
  readonly steadyMs: number;
}

/**
 * Handles a missed goal: judges the running trial, if any, and otherwise moves towards more pods.
 */
function planScaleUp(
  known: MemoryWithTarget,
  input: ReplicaInput,
  assessment: Assessment,
): ReplicaDecision {
  const { max, nowMs, pods, up, lagMs = 0 } = input;
  const { seen, steadyMs, summary } = assessment;
  const isProven =
    known.trial !== undefined &&
    steadyMs >= SETTLE_MS + lagMs &&
    hasTrialHelped(known.trial, seen, input);
  const memory = isProven ? forget(known, "trial") : known;
  const { trial, futile } = memory;
  const stay = (why: string): ReplicaDecision => ({
    memory: forget(memory, "wish"),
    wanted: memory.target,
    why: `${summary}; ${why}`,
  });
  if (trial !== undefined) {
    if (steadyMs < TRIAL_TIMEOUT_MS + lagMs) return stay(`waiting for the effect of ${pods} pods`);
    const why = `${summary}; ${pods} pods instead of ${trial.pods} did not help`;
    return revertTrial(trial, input, why);
  }
  const isOtherLoad = futile?.backgroundRps !== undefined && assessment.isBackground !== true;
  if (futile !== undefined && !isOtherLoad && isFutile(futile, seen, input)) {
    return stay(`more than ${formatPods(futile.pods)} did not help`);
  }
  if (pods >= max) return stay(`${max} pods are the most that it may have`);
  const stepMax = Math.max(1, Math.floor((pods * up.deltaPercent) / 100));
  const wanted = Math.min(
    max,
    pods + stepMax,
    Math.max(pods + 1, Math.ceil(pods * assessment.factor)),
  );
  const wish = renewWish(memory.wish, wanted, "Up", { nowMs, target: memory.target });
  const isCooledDown = nowMs - (memory.changedMs ?? -Infinity) >= up.cooldownMs;
  if (nowMs - wish.sinceMs < up.stabilizationMs || steadyMs < SETTLE_MS + lagMs || !isCooledDown) {
    return { memory: { ...memory, wish }, wanted, why: summary };
  }
  const now = markOf(pods, seen, nowMs, assessment.isBackground === true);
  return {
    memory: {
      target: wanted,
      changedMs: nowMs,
      trial: { ...now, pods: memory.target },
      limit: now,
    },
    wanted,
    why: `${summary} with ${formatPods(pods)}`,
  };
}

/** Handles goals that are met with headroom: moves towards fewer pods. */
function planScaleDown(
  memory: MemoryWithTarget,
  input: ReplicaInput,
  assessment: Assessment,
): ReplicaDecision {
  const { min, nowMs, down, lagMs = 0 } = input;
  const { target } = memory;
  const needed = podsForLoad(memory.limit, input, assessment.seen);
  // Without a capacity estimate, remove one pod at a time, and only if latency is well below its
  // goal.
  const step = needed === undefined ? 1 : Math.floor((target * down.deltaPercent) / 100);
  const isTight = needed === undefined && isNearLatencyGoal(input.goals, assessment.seen);
  const wanted = isTight ? target : Math.max(min, target - Math.max(1, step), needed ?? 1);
  if (wanted >= target) {
    return { memory: forget(memory, "wish"), wanted: target, why: assessment.summary };
  }
  const wish = renewWish(memory.wish, wanted, "Down", { nowMs, target });
  const isCooledDown = nowMs - (memory.changedMs ?? -Infinity) >= down.cooldownMs;
  const isStabilized = nowMs - wish.sinceMs >= down.stabilizationMs;
  if (!isStabilized || !isCooledDown || assessment.steadyMs < SETTLE_MS + lagMs) {
    return { memory: { ...memory, wish }, wanted: wish.pods, why: assessment.summary };
  }
  const { wish: _wish, trial: _trial, ...rest } = memory;
  const why = `${assessment.summary} with ${formatPods(target)}; fewer will do`;
  return { memory: { ...rest, target: wish.pods, changedMs: nowMs }, wanted: wish.pods, why };
}

/**
 * The pods needed for the current throughput, or for the throughput goal if that is higher.
 * Undefined if `limit` gives no usable estimate of a pod's capacity.
 */
function podsForLoad(
  limit: Mark | undefined,
  input: ReplicaInput,
  seen: CallFigures,
): number | undefined {
  const limitRps = limit?.backgroundRps ?? limit?.okRps ?? 0;
  if (limit === undefined || limitRps === 0) return undefined;
  if (input.nowMs - limit.sinceMs > LIMIT_TTL_MS) return undefined;
  const goalRps = limit.backgroundRps === undefined ? input.goals.throughputRps : undefined;
  const rps = Math.max(loadLike(limit, seen), goalRps ?? 0);
  const pods = Math.ceil(rps / ((limitRps / limit.pods) * UTILIZATION_MAX));
  const isLull = input.nowMs - limit.sinceMs < LULL_MS && rps > (limitRps * UTILIZATION_MAX) / 2;
  return isLull ? Math.max(pods, limit.pods + 1) : pods;
}

function isNearLatencyGoal({ latencyMs: goalMs }: Goals, { latencyMs }: CallFigures): boolean {
  return goalMs !== undefined && latencyMs !== undefined && latencyMs > goalMs * UTILIZATION_MAX;
}

/**
 * Updates the pending step. A wish in the same direction keeps its start time. When scaling down,
 * the highest count wanted during the stabilization time is kept, as the safest one.
 */
export function renewWish(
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

/** Returns to the pod count before the trial, and records that more pods did not help. */
function revertTrial(
  trial: Mark,
  { nowMs, min, max, seen }: ReplicaInput,
  why: string,
): ReplicaDecision {
  const target = clamp(trial.pods, min, max);
  const futile = markOf(target, seen ?? {}, nowMs, trial.backgroundRps !== undefined);
  return { memory: { target, changedMs: nowMs, futile }, wanted: target, why };
}

function hasTrialHelped(trial: Mark, seen: CallFigures, { pods, max }: ReplicaInput): boolean {
  const growth = Math.min(1, pods / trial.pods - 1);
  const gain = Math.max(pods < max ? GAIN_MIN : 1, 1 + GAIN_PER_GROWTH_MIN * growth);
  const isFaster =
    trial.latencyMs !== undefined &&
    seen.latencyMs !== undefined &&
    seen.latencyMs * gain <= trial.latencyMs;
  return isFaster || loadLike(trial, seen) > (trial.backgroundRps ?? trial.okRps ?? 0) * gain;
}

function isFutile(futile: Mark, seen: CallFigures, { pods, nowMs }: ReplicaInput): boolean {
  if (pods < futile.pods || nowMs - futile.sinceMs > FUTILE_TTL_MS) return false;
  const futileRps = futile.backgroundRps ?? futile.okRps;
  return futileRps === undefined || loadLike(futile, seen) <= futileRps * RETRY_LOAD_FACTOR;
}

/** The current throughput of the kind of calls that the mark has measured. */
function loadLike(mark: Mark, seen: CallFigures): number {
  return (mark.backgroundRps === undefined ? seen.okRps : seen.backgroundRps) ?? 0;
}

function markOf(pods: number, seen: CallFigures, sinceMs: number, isBackground: boolean): Mark {
  if (isBackground) return { pods, sinceMs, backgroundRps: seen.backgroundRps ?? 0 };
  const { okRps, latencyMs } = seen;
  return {
    pods,
    sinceMs,
    ...(okRps === undefined ? {} : { okRps }),
    ...(latencyMs === undefined ? {} : { latencyMs }),
  };
}

function forget(memory: MemoryWithTarget, key: "wish" | "trial"): MemoryWithTarget {
  const { [key]: _forgotten, ...rest } = memory;
  return rest;
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}

function formatPods(pods: number): string {
  return pods === 1 ? "1 pod" : `${pods} pods`;
}
