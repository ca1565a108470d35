// Collects the evidence against a new version from two sources: the runs of each method (runs.ts),
// and the calls of the whole function as gateways see them (regression.ts). The second source also
// has the latency, and the calls that no pod answered.

import type { CallBaseline, FunctionCanary } from "#api/oaas/v1alpha1/index.ts";
import { nonEmpty, present } from "#controllers/objects/index.ts";

import { sumCalls, type CallFigures, type MethodRuns } from "./figures.ts";
import { CALLS_MIN } from "./judge.ts";
import { decimal } from "./memory.ts";
import type { Comparison } from "./regression.ts";
import { baselineOf, MARGIN, marginOf, regressionOf, rpsOf, wasLate } from "./regression.ts";
import type { Finding, Split } from "./runs.ts";
import { compareVersions, failedShareOf, failsEverywhere, findFailing } from "./runs.ts";
import { failsInOldPods, findUnsettled, isEquallySlow, judgeAfterHold } from "./runs.ts";
import { sumRuns, totalRuns, UNRELIABLE_SHARE } from "./runs.ts";

/** The metrics of one function, by the names under which it is called. */
export interface FunctionFigures {
  /** The time of their query. */
  readonly atMs: number;
  readonly calls: ReadonlyMap<string, CallFigures>;
  /** Empty if Prometheus does not scrape the pods that call the function. */
  readonly runs: ReadonlyMap<string, MethodRuns>;
}

/** The state of a rollout whose calls are judged. */
export interface Trial extends Omit<Comparison, "seen"> {
  readonly figures: FunctionFigures;
  readonly split: Split;
  /** True while one new pod serves beside all old ones. */
  readonly isHeld: boolean;
  /** False if the two versions cannot serve side by side. */
  readonly isCompatible: boolean;
}

/** The `maxItems` of a canary's lists of methods. */
const METHODS_MAX = 256;
/** Runs explain a gateway's failures from this share on, because their scrape may be older. */
const JUDGED_SHARE = 0.25;

/**
 * Describes the calls before an edit; undefined if they are too few or already fail. Background
 * work decides only if there are too few direct calls.
 */
export function measureBaseline({ calls, runs }: FunctionFigures): CallBaseline | undefined {
  const seen = sumCalls([...calls.values()]);
  const all = sumRuns([...runs.values()].map((method) => totalRuns(method, "short")));
  const ofRuns =
    all.ok + all.failed < CALLS_MIN || failedShareOf(all) > MARGIN
      ? undefined
      : {
          throughputRps: decimal(rpsOf(seen)),
          failedShare: decimal(seen.failedRps ? seen.failedRps / rpsOf(seen) : 0),
        };
  const baseline = rpsOf(seen) * 60 < CALLS_MIN ? ofRuns : baselineOf(seen);
  const failing = [...runs.keys()].filter(
    (name) => failedShareOf(totalRuns(runs.get(name), "long")) > UNRELIABLE_SHARE,
  );
  return baseline && present({ ...baseline, failingMethods: listOf(failing) });
}

/** Returns the evidence against the new version. Findings that name a method come first. */
export function collectFindings(canary: FunctionCanary, trial: Trial): readonly Finding[] {
  const { figures, split, goals } = trial;
  const { baseline, excusedMethods = [] } = canary;
  const hasControl = hasControlGroup(trial);
  const ofMethods = [...figures.runs].flatMap(([name, method]) => {
    const wasFailing = baseline.failingMethods?.includes(name) === true;
    if (hasControl && trial.isHeld) {
      const unsettled = wasFailing ? [] : findUnsettled(name, method, split);
      return [...compareVersions(name, method, split, marginOf(goals)), ...unsettled];
    }
    if (excusedMethods.includes(name)) return [];
    if (hasControl) return judgeAfterHold(name, method, split, wasFailing);
    return wasFailing || wasLate(baseline) ? [] : findFailing(name, method);
  });
  const calls = [...figures.calls].map(([name, seen]) => {
    if (excusedMethods.includes(name)) return { okRps: rpsOf(seen) };
    return hasControl ? withoutJudgedFailures(seen, figures.runs.get(name)) : seen;
  });
  const message = regressionOf(baseline, { ...trial, seen: sumCalls(calls) });
  return message === undefined ? ofMethods : [...ofMethods, { kind: "Current", message }];
}

/**
 * Excuses the methods that now fail or are slow in the old pods too. Indirect signs of that count
 * only when a rollback `isDue`, because each look at them can be wrong by chance.
 */
export function excuseMethods(
  canary: FunctionCanary,
  trial: Trial,
  isDue: boolean,
): FunctionCanary {
  const { figures, split } = trial;
  if (!trial.isHeld) return canary;
  const hasControl = hasControlGroup(trial);
  const shared = [...figures.runs].flatMap(([name, method]) => {
    if (hasControl && failsInOldPods(method, split)) return name;
    if (!isDue) return [];
    if (!hasControl) return failsEverywhere(method, split) ? name : [];
    const { slowRps = 0, failedRps = 0, inFlight = 0 } = figures.calls.get(name) ?? {};
    // Equal durations say nothing about failures that reached no pod.
    const { failedRps: lostRps = 0 } = withoutJudgedFailures({ failedRps }, method);
    const isSlow = lostRps === 0 && slowRps + inFlight > 0;
    return isSlow && isEquallySlow(method, split) ? name : [];
  });
  const excusedMethods = listOf([...(canary.excusedMethods ?? []), ...shared]);
  return present({ ...canary, excusedMethods });
}

/**
 * True if a method that seemed to fail in all pods has succeeded again. Either the outage is over,
 * or a burst of calls had reached only the new pod.
 */
export function hasExcuseEnded({ excusedMethods = [] }: FunctionCanary, trial: Trial): boolean {
  if (!trial.isHeld || hasControlGroup(trial)) return false;
  return excusedMethods.some((name) => totalRuns(trial.figures.runs.get(name), "latest").ok > 0);
}

/** True if the runs of the two versions can be told apart and compared. */
export function hasControlGroup({ figures, split, isCompatible }: Trial): boolean {
  const isNamed = ({ long }: MethodRuns): boolean =>
    long !== undefined && (long.has(split.old) || long.has(split.next));
  return isCompatible && [...figures.runs.values()].some(isNamed);
}

/**
 * Counts a method's failed calls as good ones if their runs have a revision, because the
 * comparison of the versions judges those.
 */
function withoutJudgedFailures(seen: CallFigures, method: MethodRuns | undefined): CallFigures {
  const { failedRps = 0, slowRps = 0, refusedRps = 0 } = seen;
  const judged = totalRuns(method, "short").failed - (method?.short?.get("")?.failed ?? 0);
  if (failedRps === 0 || judged < failedRps * 60 * JUDGED_SHARE) return seen;
  return { okRps: rpsOf(seen), refusedRps, slowRps: Math.max(0, slowRps - failedRps) };
}

function listOf(names: readonly string[]): readonly string[] | undefined {
  return nonEmpty([...new Set(names)].toSorted().slice(0, METHODS_MAX));
}
