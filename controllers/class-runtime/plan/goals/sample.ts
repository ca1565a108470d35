// Reads the cost of a function's calls from one round of queries. Callers measure the run time, so
// it includes queues and quick failures; a round that has either gives no sample.

import type { FunctionBinding } from "#api/oaas/v1alpha1/index.ts";

import { HOT_SHARE } from "./data.ts";
import type { CostSample } from "./estimate.ts";
import { sumCalls, type CallFigures, type ClassFigures, type RunWindow } from "./figures.ts";
import { CALLS_MIN } from "./judge.ts";
import { failedShareOf, sumRuns, totalRuns } from "./runs.ts";

/** The figures of one function in one round. */
export interface Round {
  readonly figures: ClassFigures;
  readonly bindings: readonly FunctionBinding[];
  /** The CPU usage of the ready pods; undefined while it includes the start of one. */
  readonly cpuMillicores: number | undefined;
  readonly readyPods: number;
  /** The CPU that one pod can use. */
  readonly millicores: number;
  /** The calls that can run at once, as far as the spec tells. */
  readonly slots: number;
}

/** Below this usage of a pod, ten times that of an idle one, CPU says little about a call. */
export const BUSY_MILLICORES = 50;
/** A small pod is nearly full at that usage, so a tenth of its limit counts, down to this. */
const BUSY_MILLICORES_MIN = 20;
/** Below this share of their CPU, the idling of several pods may outweigh their calls. */
const LOADED_SHARE = 0.35;
const FAILED_SHARE_MAX = 0.05;
/** An object has a queue from this many calls in flight. */
const QUEUE_MIN = 5;
/** A figure may exceed its expected value by this factor through noise. */
const NOISE_FACTOR = 1.5;

/** The calls per second that were answered. */
export function servedRpsOf({ okRps = 0, refusedRps = 0 }: CallFigures = {}): number {
  return okRps + refusedRps;
}

/** The calls per second that have run, stored ones included. */
export function runRpsOf(seen: CallFigures = {}): number {
  return servedRpsOf(seen) + (seen.backgroundRps ?? 0);
}

/** The sample of a round. Its costs begin with 20 calls in five minutes. */
export function sampleOf(round: Round): CostSample {
  const { figures, bindings, cpuMillicores = 0, readyPods, millicores, slots } = round;
  const seen = callsOf(figures, bindings);
  const rps = runRpsOf(seen);
  const allRps = servedRpsOf(sumCalls([...figures.calls.values()]));
  const hasRuns = runsOf(figures, bindings, "long").ok >= CALLS_MIN;
  const hasShare = allRps * 60 >= CALLS_MIN || (hasRuns && allRps > 0);
  const isSound = hasRuns && failedShareOf(runsOf(figures, bindings, "latest")) <= FAILED_SHARE_MAX;
  const runMs = isSound ? runMsOf(figures, bindings) : undefined;
  const busy = Math.min(BUSY_MILLICORES, Math.max(BUSY_MILLICORES_MIN, millicores / 10));
  const isBusy = readyPods > 0 && cpuMillicores >= readyPods * busy;
  return {
    atMs: figures.atMs,
    runMs: runMs !== undefined && (rps * runMs) / 1_000 <= slots ? runMs : undefined,
    cpuMs: isSound && isBusy && rps > 0 ? cpuMillicores / rps : undefined,
    share: hasShare ? servedRpsOf(seen) / allRps : undefined,
    isCpuBound: readyPods > 1 && cpuMillicores < readyPods * millicores * LOADED_SHARE,
  };
}

/**
 * The run time of calls that wait for their turn on one object; undefined unless they do. That
 * needs a queue while one call runs at a time, and no slower than the `usualMs`.
 */
export function turnMsOf(
  figures: ClassFigures,
  bindings: readonly FunctionBinding[],
  usualMs: number,
): number | undefined {
  const exclusive = bindings.filter(({ concurrency = "Shared" }) => concurrency !== "Shared");
  const runMs = runMsOf(figures, exclusive);
  const seen = callsOf(figures, exclusive);
  if (runMs === undefined || runMs > usualMs * NOISE_FACTOR) return undefined;
  const isSerial = (runRpsOf(seen) * runMs) / 1_000 <= NOISE_FACTOR;
  // Calls of many objects also queue when their data pod is saturated.
  const isHot = [...(figures.partitions?.values() ?? [])].some(
    ({ rps = 0, sameObjectRps = 0 }) =>
      rps >= servedRpsOf(seen) * HOT_SHARE && sameObjectRps > rps * HOT_SHARE ** 2,
  );
  return isSerial && isHot && (seen.inFlight ?? 0) >= QUEUE_MIN ? runMs : undefined;
}

function callsOf({ calls }: ClassFigures, bindings: readonly FunctionBinding[]): CallFigures {
  return sumCalls(bindings.flatMap(({ name }) => calls.get(name) ?? []));
}

function runsOf({ runs }: ClassFigures, bindings: readonly FunctionBinding[], window: RunWindow) {
  return sumRuns(bindings.map(({ name }) => totalRuns(runs?.get(name), window)));
}

function runMsOf(figures: ClassFigures, bindings: readonly FunctionBinding[]): number | undefined {
  const { ok, failed, seconds } = runsOf(figures, bindings, "latest");
  return ok === 0 || seconds === 0 ? undefined : (seconds * 1_000) / (ok + failed);
}
