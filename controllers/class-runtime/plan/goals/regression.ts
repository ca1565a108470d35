// Detects whether a function's calls got worse after an edit. Gateways count calls per function,
// not per pod, so the metrics of all pods together are compared with a baseline from before the
// edit.

import type { CallBaseline } from "#api/oaas/v1alpha1/index.ts";

import type { CallFigures } from "./figures.ts";
import { CALLS_MIN, judgeGoals, percent, type Goals } from "./judge.ts";
import { decimal } from "./memory.ts";

/** A regression is a rise of more than 5 percentage points in the share of failed or late calls. */
export const MARGIN = 0.05;
/**
 * The wider margin for failed calls of a function that missed its latency goal before the edit,
 * because overload alone makes some calls fail.
 */
const OVERLOAD_MARGIN = 0.25;
/** Minimum number of failed or late calls in a window for a regression. */
export const BAD_CALLS_MIN = 5;
/** If the load has grown by more than this factor, slow calls are not blamed on the edit. */
const LOAD_SURGE_FACTOR = 1.5;

/** Turns call metrics into a baseline; undefined if calls are too few or over 5 % of them fail. */
export function baselineOf(seen: CallFigures): CallBaseline | undefined {
  const rps = rpsOf(seen);
  const failedShare = (seen.failedRps ?? 0) / rps;
  if (rps * 60 < CALLS_MIN || failedShare > MARGIN) return undefined;
  return {
    throughputRps: decimal(rps),
    failedShare: decimal(failedShare),
    ...(seen.slowRps === undefined ? {} : { lateShare: decimal(seen.slowRps / rps) }),
  };
}

/** The metrics and pod counts of a function while pods of a new version are serving. */
export interface Comparison {
  readonly goals: Goals;
  readonly seen: CallFigures;
  /** Number of ready pods of all versions. */
  readonly pods: number;
  /** Number of ready pods of the new version. */
  readonly newPods: number;
  /** True once the slow first calls of every new pod have left the metrics window. */
  readonly isWarm: boolean;
}

/**
 * Returns a message that describes the regression, or undefined if there is none. Failed calls
 * always count. Throughput and latency count only if the new pods are warm, the load has not
 * surged, and the latency goal was met before the edit.
 */
export function regressionOf(before: CallBaseline, now: Comparison): string | undefined {
  const { goals, seen, pods, newPods } = now;
  const rps = rpsOf(seen);
  const describeRise = (badRps: number, shareBefore: string, margin: number, verb: string) => {
    // One new pod among many barely moves the total, so the margin is capped at half of the share
    // of calls that the new pods are expected to get.
    const limit = Number(shareBefore) + Math.min(margin, newPods / pods / 2);
    if (badRps * 60 < BAD_CALLS_MIN || badRps / rps <= limit) return undefined;
    const shares = `${percent(badRps / rps)} of calls ${verb}`;
    return `${shares} (${percent(Number(shareBefore))} before the edit)`;
  };
  const budget = wasLate(before) ? OVERLOAD_MARGIN : marginOf(goals);
  const failing = describeRise(seen.failedRps ?? 0, before.failedShare, budget, "failed");
  if (failing !== undefined) return failing;
  if (wasLate(before) || !now.isWarm || rps > Number(before.throughputRps) * LOAD_SURGE_FACTOR)
    return undefined;
  const [rate] = judgeGoals(
    { throughputRps: goals.throughputRps, latencyMs: undefined, availability: undefined },
    seen,
    pods,
  );
  const hadRate = Number(before.throughputRps) >= (goals.throughputRps ?? 0);
  if (hadRate && rate?.kind === "Missed") return rate.summary;
  if (goals.latencyMs === undefined || before.lateShare === undefined) return undefined;
  return describeRise(
    seen.slowRps ?? 0,
    before.lateShare,
    MARGIN,
    `took over ${goals.latencyMs} ms`,
  );
}

/** The rise in the share of failed calls that a new version is allowed. */
export function marginOf({ availability = 0 }: Goals): number {
  return Math.min(MARGIN, 1 - availability);
}

/** True if the function missed its latency goal before the edit. */
export function wasLate({ lateShare }: CallBaseline): boolean {
  return Number(lateShare ?? 0) > MARGIN;
}

/** The calls per second that succeeded or ended in a system error. */
export function rpsOf({ okRps = 0, failedRps = 0 }: CallFigures): number {
  return okRps + failedRps;
}
