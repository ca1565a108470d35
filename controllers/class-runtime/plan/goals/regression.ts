// Whether calls have become worse since an edit. Gateways count calls per function, not per pod, so
// a new version is judged by how far the figures of all pods have moved from those before the edit.

import type { CallBaseline } from "#api/oaas/v1alpha1/index.ts";

import type { CallFigures } from "./figures.ts";
import type { Goals } from "./judge.ts";
import { CALLS_MIN, judgeGoals, percent } from "./judge.ts";
import { decimal } from "./memory.ts";

/** Rise in the share of failed or late calls that counts as a regression. */
const MARGIN = 0.05;
/** The same for failures where calls were late already: overload alone makes some fail. */
const OVERLOAD_MARGIN = 0.25;
/** Fewer bad calls in a minute are no trend. */
const BAD_CALLS_MIN = 5;
/** So much more load explains slow calls by itself. */
const SURGE = 1.5;

/** The figures to compare with; undefined if calls are too few, or failing already. */
export function baselineOf(seen: CallFigures | undefined): CallBaseline | undefined {
  if (seen === undefined) return undefined;
  const rps = rpsOf(seen);
  const failedShare = (seen.failedRps ?? 0) / rps;
  if (rps * 60 < CALLS_MIN || failedShare > MARGIN) return undefined;
  return {
    throughputRps: decimal(rps),
    failedShare: decimal(failedShare),
    ...(seen.slowRps === undefined ? {} : { lateShare: decimal(seen.slowRps / rps) }),
  };
}

/** Figures with a new version among the pods. */
export interface Comparison {
  readonly goals: Goals;
  readonly seen: CallFigures;
  /** Ready pods of all versions, and of the new one. */
  readonly pods: number;
  readonly newPods: number;
  /** The figures no longer hold the first, slow calls of a new pod. */
  readonly isWarm: boolean;
}

/** The regression in words; undefined if there is none. */
export function regressionOf(before: CallBaseline, now: Comparison): string | undefined {
  const { goals, seen, pods, newPods } = now;
  const rps = rpsOf(seen);
  const rise = (badRps: number, shareBefore: string, margin: number, verb: string) => {
    // One pod among many moves the total little: half of its own calls are enough.
    const limit = Number(shareBefore) + Math.min(margin, newPods / pods / 2);
    if (badRps * 60 < BAD_CALLS_MIN || badRps / rps <= limit) return undefined;
    const shares = `${percent(badRps / rps)} of calls ${verb}`;
    return `${shares} (${percent(Number(shareBefore))} before the edit)`;
  };
  const wasLate = Number(before.lateShare ?? 0) > MARGIN;
  const budget = wasLate ? OVERLOAD_MARGIN : Math.min(MARGIN, 1 - (goals.availability ?? 0));
  const failing = rise(seen.failedRps ?? 0, before.failedShare, budget, "failed");
  if (failing !== undefined) return failing;
  if (wasLate || !now.isWarm || rps > Number(before.throughputRps) * SURGE) return undefined;
  const [rate] = judgeGoals(
    { ...goals, latencyMs: undefined, availability: undefined },
    seen,
    pods,
  );
  const hadRate = Number(before.throughputRps) >= (goals.throughputRps ?? 0);
  if (hadRate && rate?.kind === "Missed") return rate.words;
  if (goals.latencyMs === undefined || before.lateShare === undefined) return undefined;
  return rise(seen.slowRps ?? 0, before.lateShare, MARGIN, `took over ${goals.latencyMs} ms`);
}

function rpsOf({ okRps = 0, failedRps = 0 }: CallFigures): number {
  return okRps + failedRps;
}
