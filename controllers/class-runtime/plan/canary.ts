// Canary rollout of a function. After an edit, the rollout is held at its first new pod, which
// serves beside all old pods while the calls of both versions are compared
// (goals/evidence.ts). A regression leads to a rollback (rollback.ts).
//
// The states of a canary, which is stored in `status.functions[].canary`:
// - Held: `minReadySeconds` on the Deployment keeps the new pod from replacing an old one.
// - Rolling out: the hold is lifted, and the comparison continues while old pods are replaced.
// - Rolled out: `rolledOutTime` is set. The comparison continues for FOLLOW_UP_MS, because a rare
//   method may never have reached the first new pod.
// - Rolled back: the record stays for FOLLOW_UP_MS, so that a further edit can reuse its baseline.
//
// A version with more migrations is never held, because old pods refuse the objects that it has
// migrated. Its calls are compared after the rollout, and a regression is only recorded.
//
// A function without metrics, or whose calls already fail, gets no canary: the edit may be the fix.

import type { FunctionCanary } from "#api/oaas/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import { readySinceMs } from "../status/workload.ts";
import type { FunctionFigures, Trial } from "./goals/evidence.ts";
import { collectFindings, excuseMethods, hasExcuseEnded } from "./goals/evidence.ts";
import { hasControlGroup, measureBaseline } from "./goals/evidence.ts";
import { RUN_WINDOWS } from "./goals/figures.ts";
import type { Goals } from "./goals/judge.ts";
import { formatTime } from "./goals/memory.ts";
import {
  byRevision,
  endpointOf,
  HASH_LABEL,
  podsOfVersion,
  revisionOf,
  templateOf,
} from "./replica-sets.ts";
import { migrationsOf } from "./reports.ts";
import type { Versions } from "./rollback.ts";

/** The decision of one reconcile pass about a function's canary. */
export interface CanaryPlan {
  /** The value that this pass writes to `status.functions[].canary`. */
  readonly record: FunctionCanary;
  /** True if the rollout must stay at its first new pod; `rolloutOf` renders the hold. */
  readonly isHeld: boolean;
  /** Describes how calls got worse with the new version. If set, the version is rolled back. */
  readonly regression?: string | undefined;
}

/** A function's versions, goals and call metrics, from which {@link planCanary} decides. */
export interface CanaryInput extends Versions {
  /** The canary that an earlier pass wrote to status; it may belong to an earlier edit. */
  readonly recordedCanary: FunctionCanary | undefined;
  readonly goals: Goals;
  /**
   * The call metrics of all the function's pods, old and new, and the time of their query.
   * Undefined if there are no fresh metrics, or if the class's data was recently unavailable.
   */
  readonly calls: FunctionFigures | undefined;
  /** Time added to each wait because Prometheus scrapes rarely; see `lagOf`. */
  readonly lagMs: number;
  /** Prometheus's scrape interval; 0 if it is unknown. */
  readonly scrapeMs: number;
}

/**
 * Time until an event, such as the start of a pod, has left the one-minute metrics window. The 15
 * seconds beyond the minute cover the slow or failed calls that directly follow the event.
 */
export const WINDOW_CLEAR_MS = 75_000;
/**
 * How long the rollout stays held after the new pod's start has left the metrics window. The
 * operator queries Prometheus every 15 seconds, so this allows two measurements.
 */
const OBSERVATION_MS = 30_000;
/**
 * While the evidence is inconclusive, the hold lasts until the new pod has this age. That leaves a
 * minute for a confirmation before the Deployment's `minReadySeconds` are over.
 */
const INCONCLUSIVE_MS_MAX = 180_000;
/** How long the canary's record is kept after the end of the rollout or after a rollback. */
const FOLLOW_UP_MS = 120_000;

/**
 * Starts, advances or ends the canary of a function. Returns undefined if the function has no
 * canary, which also removes the record from status.
 */
export function planCanary(input: CanaryInput, nowMs: number): CanaryPlan | undefined {
  const { recordedCanary: canary, recordedRollback: rollback, wantedVersion, lagMs } = input;
  if (rollback?.refused === wantedVersion) {
    // The metrics still include calls of the rolled-back version, so an edit made now could not
    // measure a baseline. Keep the record, whose baseline that edit reuses.
    const isRecent = nowMs - Date.parse(rollback.time) < FOLLOW_UP_MS + lagMs;
    return canary !== undefined && isRecent ? { record: canary, isHeld: false } : undefined;
  }
  if (canary?.version === wantedVersion) return advanceCanary(canary, input, nowMs);
  const record = input.isEdited || isHoldUnrecorded(input) ? startCanary(input, nowMs) : undefined;
  return record === undefined ? undefined : { record, isHeld: true };
}

/**
 * True if the Deployment has a held rollout in progress; the caller has found no canary for it in
 * status. This happens after an edit of a source in a ConfigMap: such an edit changes no
 * generation, so `isEdited` turns false as soon as the Deployment is updated, which can be before
 * the canary is written to status.
 */
function isHoldUnrecorded({ deployment }: Versions): boolean {
  const { metadata, spec, status = {} } = deployment ?? {};
  const isRolling =
    (status.observedGeneration ?? 0) < (metadata?.generation ?? 0) ||
    (status.updatedReplicas ?? 0) < (status.replicas ?? 0);
  return (spec?.minReadySeconds ?? 0) > 0 && isRolling;
}

/**
 * Creates the canary record for a new version. Returns undefined if no old pod is ready or the
 * metrics give no baseline; the version is then rolled out without a hold.
 */
function startCanary(input: CanaryInput, nowMs: number): FunctionCanary | undefined {
  const { recordedCanary: canary, recordedRollback: rollback, wantedVersion: version } = input;
  if (canary !== undefined && (canary.rolledOutTime === undefined || rollback !== undefined)) {
    // The previous edit was rolled back or is still rolling out, so its pods and metrics are no
    // valid baseline. Reuse its baseline, and compare once its calls have left the metrics window.
    const { replicaSet, baseline, migrations } = canary;
    const startTime = formatTime(nowMs + WINDOW_CLEAR_MS + input.lagMs);
    return present({ version, replicaSet, baseline, startTime, migrations });
  }
  const ready = byRevision(input.replicaSets).filter(({ status }) => status?.readyReplicas);
  // Once the rollout has begun, the newest ready ReplicaSet may be the canary; take the oldest.
  const serving = input.isEdited ? ready[0] : ready.at(-1);
  const replicaSet = serving?.metadata?.name;
  const baseline = input.calls && measureBaseline(input.calls);
  if (replicaSet === undefined || baseline === undefined) return undefined;
  const migrations = migrationsOf(podsOfVersion(serving, input.pods)) || undefined;
  return present({ version, replicaSet, baseline, startTime: formatTime(nowMs), migrations });
}

/**
 * Advances the recorded canary of the wanted version. Returns undefined when the canary ends: the
 * follow-up time is over, the old ReplicaSet is gone, or the old ReplicaSet is the current one.
 */
function advanceCanary(
  canary: FunctionCanary,
  input: CanaryInput,
  nowMs: number,
): CanaryPlan | undefined {
  if (canary.regression !== undefined) return { record: canary, isHeld: false };
  const { deployment, replicaSets, lagMs } = input;
  const goodTemplate = templateOf(replicaSets, canary.replicaSet);
  if (deployment?.spec === undefined || goodTemplate === undefined) return undefined;
  const rolledOutMs = Date.parse(canary.rolledOutTime ?? formatTime(nowMs));
  if (nowMs - rolledOutMs >= FOLLOW_UP_MS + lagMs && !isConfirming(canary, input.scrapeMs, nowMs))
    return undefined;
  const { metadata, spec, status = {} } = deployment;
  const isHeld = (spec.minReadySeconds ?? 0) > 0;
  const [newest = {}] = byRevision(replicaSets);
  const isStatusCurrent =
    (status.observedGeneration ?? 0) >= (metadata?.generation ?? 0) &&
    revisionOf(newest) === revisionOf(deployment);
  // Do not judge until the Deployment and its ReplicaSets reflect the edit.
  if (input.isEdited || !isStatusCurrent)
    return { record: canary, isHeld: isHeld || input.isEdited };
  // The edit did not change the pod template, or restored the old one: nothing to compare.
  if (newest.metadata?.name === canary.replicaSet) return undefined;
  const isRolledOut = (status.updatedReplicas ?? 0) >= (status.replicas ?? 0);
  const [oldEndpoint, newEndpoint] = [endpointOf(goodTemplate), endpointOf(spec.template)];
  const addsMigrations = migrationsOf(input.pods) > (canary.migrations ?? 0);
  // After a change of port or protocol or a new migration, calls that reach old pods fail. Those
  // failures must not count against the new version, so the comparison starts after the rollout.
  const isCompatible =
    !addsMigrations &&
    oldEndpoint.port === newEndpoint.port &&
    oldEndpoint.protocol === newEndpoint.protocol;
  if (canary.rolledOutTime === undefined && isRolledOut) {
    const startTime = isCompatible ? canary.startTime : formatTime(nowMs + WINDOW_CLEAR_MS + lagMs);
    return { record: { ...canary, startTime, rolledOutTime: formatTime(nowMs) }, isHeld: false };
  }
  if (!isCompatible && !isRolledOut) return { record: canary, isHeld: false };
  const judged = judgeCalls(canary, input, { isHeld, isCompatible }, nowMs);
  if (!addsMigrations) return judged;
  return { record: present({ ...judged.record, regression: judged.regression }), isHeld: false };
}

/**
 * Judges the current call metrics. Without a regression, every hold ends after a bounded time, so
 * that the rollout continues even if Prometheus is unreachable.
 */
function judgeCalls(
  canary: FunctionCanary,
  { calls: figures, goals, pods, replicaSets, lagMs, scrapeMs }: CanaryInput,
  { isHeld, isCompatible }: Pick<Trial, "isHeld" | "isCompatible">,
  nowMs: number,
): CanaryPlan {
  const startMs = Date.parse(canary.startTime);
  const [newest] = byRevision(replicaSets);
  const readyTimesMs = podsOfVersion(newest, pods).flatMap((pod) => readySinceMs(pod) ?? []);
  if (readyTimesMs.length === 0) return { record: canary, isHeld };
  const readyMs = Math.min(...readyTimesMs);
  const isObserving = (record: FunctionCanary): boolean =>
    nowMs < Math.max(readyMs + WINDOW_CLEAR_MS + lagMs, startMs) + OBSERVATION_MS ||
    isConfirming(record, scrapeMs, nowMs);
  if (figures === undefined || figures.atMs < startMs)
    return { record: canary, isHeld: isHeld && isObserving(canary) };
  const readyPods = pods.filter((pod) => readySinceMs(pod) !== undefined).length;
  const oldSet = replicaSets.find(({ metadata }) => metadata?.name === canary.replicaSet);
  const [old = "", next = ""] = [oldSet, newest].map((set) => set?.metadata?.labels?.[HASH_LABEL]);
  const trial: Trial = {
    figures,
    goals,
    split: { old, next, podShare: readyTimesMs.length / readyPods },
    pods: readyPods,
    newPods: readyTimesMs.length,
    isWarm: figures.atMs >= Math.max(...readyTimesMs) + WINDOW_CLEAR_MS + lagMs,
    isHeld,
    isCompatible,
  };
  const { suspectedTime = formatTime(figures.atMs), ...unsuspected } = canary;
  if (hasExcuseEnded(canary, trial)) {
    // Compare again once the excused failures have left the metrics window.
    const startTime = formatTime(nowMs + WINDOW_CLEAR_MS + lagMs);
    return { record: present({ ...unsuspected, excusedMethods: undefined, startTime }), isHeld };
  }
  // Without runs, waiting would show nothing about the old pods.
  const isDue =
    figures.runs.size === 0 ||
    figures.atMs - Date.parse(suspectedTime) >= confirmationMsOf(scrapeMs);
  const excused = excuseMethods(unsuspected, trial, isDue);
  const findings = collectFindings(excused, trial);
  const isSuspected = findings.some(({ kind }) => kind !== "Weak");
  const record = isSuspected ? { ...excused, suspectedTime } : excused;
  const regression = isDue ? findings.find(({ kind }) => kind === "Current")?.message : undefined;
  // A regression keeps the hold, so that the bad version does not spread before the rollback.
  if (regression !== undefined) return { record, isHeld, regression };
  // The pass that lifts the hold does not store its record, so an earlier one must have done so.
  const isUnstored = record.excusedMethods?.length !== canary.excusedMethods?.length;
  const mayExcuseEnd = record.excusedMethods !== undefined && !hasControlGroup(trial);
  const isInconclusive =
    (findings.length > 0 || mayExcuseEnd) && nowMs < readyMs + INCONCLUSIVE_MS_MAX;
  return { record, isHeld: isHeld && (isObserving(record) || isInconclusive || isUnstored) };
}

/** True while a suspicion waits for the measurement that confirms it. */
function isConfirming({ suspectedTime }: FunctionCanary, scrapeMs: number, nowMs: number): boolean {
  if (suspectedTime === undefined) return false;
  return nowMs < Date.parse(suspectedTime) + confirmationMsOf(scrapeMs) + OBSERVATION_MS;
}

/**
 * How long a suspicion must last. The first failures of an outage may all hit the new pod. After
 * this time, the latest window of every caller shows what the outage does to the old pods, although
 * the callers are scraped at different moments.
 */
function confirmationMsOf(scrapeMs: number): number {
  return Math.max(RUN_WINDOWS.latest * 1_000, 2 * scrapeMs);
}
