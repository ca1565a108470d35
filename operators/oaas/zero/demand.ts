// The number of pods for a function with `scale.concurrency`, from its calls in flight. Pure. Pods
// are added after a few seconds of load and removed only after a minute without it, so the count
// does not follow every burst.

import type { Caller } from "./step.ts";

/** The calls in flight that all callers of a function reported at one time. */
export interface LoadSample {
  readonly atMs: number;
  readonly inFlight: number;
  /** Whether every caller has reported. If not, the true number may be higher. */
  readonly isComplete: boolean;
}

/** The concurrency target and pod limits from a function's `scale`. */
export interface ConcurrencyTarget {
  /** Calls in flight per pod. */
  readonly concurrency: number;
  readonly min: number;
  readonly max: number;
}

/** The load is averaged over this time. */
export const AVERAGE_MS = 6_000;
/** Pods are removed only if no average in this time has needed them. */
export const STABLE_MS = 60_000;

/** The sum of the callers' reports. */
export function loadOf(callers: readonly Caller[], atMs: number): LoadSample {
  const counts = callers.flatMap((one) => (one.kind === "reported" ? (one.inFlight ?? []) : []));
  const inFlight = counts.reduce((sum, count) => sum + count, 0);
  return { atMs, inFlight, isComplete: callers.length > 0 && counts.length === callers.length };
}

/** The samples that {@link planReplicas} needs, oldest first, with a new one. */
export function withSample(
  samples: readonly LoadSample[],
  sample: LoadSample,
): readonly LoadSample[] {
  const fromMs = sample.atMs - STABLE_MS;
  const lastOld = samples.findLastIndex(({ atMs }) => atMs <= fromMs);
  return [...samples.slice(Math.max(0, lastOld)), sample];
}

/** The desired pod count of a Deployment that has `replicas` pods now. */
export function planReplicas(
  samples: readonly LoadSample[],
  { concurrency, min, max }: ConcurrencyTarget,
  replicas: number,
): number {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined) return replicas;
  const neededAt = ({ atMs: untilMs }: LoadSample): number => {
    const recent = samples.filter(({ atMs }) => atMs <= untilMs && atMs > untilMs - AVERAGE_MS);
    const average = recent.reduce((sum, { inFlight }) => sum + inFlight, 0) / recent.length;
    return Math.min(Math.max(Math.ceil(average / concurrency), min), max);
  };
  const needed = neededAt(last);
  if (needed >= replicas) return needed;
  const isKnown = last.atMs - first.atMs >= STABLE_MS && samples.every((one) => one.isComplete);
  return isKnown ? Math.min(replicas, Math.max(...samples.map(neededAt))) : replicas;
}
