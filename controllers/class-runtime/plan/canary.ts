// The first pod of a new version is a canary: it serves beside all old pods while the rollout waits
// and calls are compared with those before the edit. The comparison goes on for a while after the
// rollout, because callers keep their connections and may never have reached the first pod.
// A function without figures, or whose calls fail, is rolled out at once: the edit may fix it.

import type { FunctionCanary } from "#api/oaas/v1alpha1/index.ts";

import { readySinceMs } from "../status/workload.ts";
import type { CallFigures } from "./goals/figures.ts";
import type { Goals } from "./goals/judge.ts";
import { formatTime } from "./goals/memory.ts";
import { baselineOf, regressionOf } from "./goals/regression.ts";
import { byRevision, endpointOf, podsOfVersion, revisionOf, templateOf } from "./replica-sets.ts";
import type { Versions } from "./rollback.ts";

/** A version that is being compared with the one before. */
export interface CanaryPlan {
  /** For status. */
  readonly told: FunctionCanary;
  /** The rollout waits at its first pod. */
  readonly isHeld: boolean;
  /** Why the version must go. */
  readonly fault?: string | undefined;
}

/** The versions of a function, and its calls. */
export interface CanaryInput extends Versions {
  /** The comparison that status has recorded. */
  readonly canary: FunctionCanary | undefined;
  readonly goals: Goals;
  /** Undefined: unknown. */
  readonly calls: { readonly atMs: number; readonly seen: CallFigures } | undefined;
  /** How much later than usual the figures show a change; see `lagOf`. */
  readonly lagMs: number;
}

/** Time until an event and the seconds after it have left the figures, which span a minute. */
export const CLEAR_MS = 75_000;
/** From then on the rollout waits for two measurements. */
const JUDGE_MS = 30_000;
/** How long the comparison outlasts a rollout or a rollback. */
const AFTER_MS = 120_000;

/** Decides; undefined: nothing is compared. */
export function planCanary(input: CanaryInput, nowMs: number): CanaryPlan | undefined {
  const { canary, told: rollback, wanted, lagMs } = input;
  if (rollback?.refused === wanted) {
    // Kept for an edit that comes while the figures still show the refused version.
    const isRecent = nowMs - Date.parse(rollback.time) < AFTER_MS + lagMs;
    return canary !== undefined && isRecent ? { told: canary, isHeld: false } : undefined;
  }
  if (canary?.version === wanted) return follow(canary, input, nowMs);
  const told = input.isEdited || isHoldUnrecorded(input) ? begin(input, nowMs) : undefined;
  return told === undefined ? undefined : { told, isHeld: true };
}

/**
 * A source in a ConfigMap changes no generation, so its edit is no longer visible once the
 * Deployment has it, which is before status records the canary. The held rollout shows it instead.
 */
function isHoldUnrecorded({ deployment }: Versions): boolean {
  const { metadata, spec, status = {} } = deployment ?? {};
  const isRolling =
    (status.observedGeneration ?? 0) < (metadata?.generation ?? 0) ||
    (status.updatedReplicas ?? 0) < (status.replicas ?? 0);
  return (spec?.minReadySeconds ?? 0) > 0 && isRolling;
}

function begin(input: CanaryInput, nowMs: number): FunctionCanary | undefined {
  const { canary, wanted: version, lagMs } = input;
  if (canary !== undefined && (canary.rolledOutTime === undefined || input.told !== undefined)) {
    // The last edit has not passed, so neither its pods nor its figures are the measure.
    const { replicaSet, baseline } = canary;
    return { version, replicaSet, baseline, startTime: formatTime(nowMs + CLEAR_MS + lagMs) };
  }
  const ready = byRevision(input.replicaSets).filter(({ status }) => status?.readyReplicas);
  // In a rollout that has begun, the newest ready pod may be the canary itself.
  const serving = input.isEdited ? ready[0] : ready.at(-1);
  const replicaSet = serving?.metadata?.name;
  const baseline = baselineOf(input.calls?.seen);
  if (replicaSet === undefined || baseline === undefined) return undefined;
  return { version, replicaSet, baseline, startTime: formatTime(nowMs) };
}

function follow(canary: FunctionCanary, input: CanaryInput, nowMs: number): CanaryPlan | undefined {
  const { deployment, replicaSets, lagMs } = input;
  const good = templateOf(replicaSets, canary.replicaSet);
  if (deployment?.spec === undefined || good === undefined) return undefined;
  const rolledOutMs = Date.parse(canary.rolledOutTime ?? formatTime(nowMs));
  if (nowMs - rolledOutMs >= AFTER_MS + lagMs) return undefined;
  const { metadata, spec, status = {} } = deployment;
  const isHeld = (spec.minReadySeconds ?? 0) > 0;
  const [newest = {}] = byRevision(replicaSets);
  const isSeen =
    (status.observedGeneration ?? 0) >= (metadata?.generation ?? 0) &&
    revisionOf(newest) === revisionOf(deployment);
  if (input.isEdited || !isSeen) return { told: canary, isHeld: isHeld || input.isEdited };
  // The edit has left the pods as they were, or has brought them back.
  if (newest.metadata?.name === canary.replicaSet) return undefined;
  const isRolledOut = (status.updatedReplicas ?? 0) >= (status.replicas ?? 0);
  const [was, is] = [endpointOf(good), endpointOf(spec.template)];
  // Old pods fail calls that are made the new way; that is no fault of the new version.
  const canMix = was.port === is.port && was.protocol === is.protocol;
  if (canary.rolledOutTime === undefined && isRolledOut) {
    const startTime = canMix ? canary.startTime : formatTime(nowMs + CLEAR_MS + lagMs);
    return { told: { ...canary, startTime, rolledOutTime: formatTime(nowMs) }, isHeld: false };
  }
  if (!canMix && !isRolledOut) return { told: canary, isHeld: false };
  const { fault, isDue } = compare(canary, input, nowMs);
  return { told: canary, isHeld: isHeld && (!isDue || fault !== undefined), fault };
}

function compare(
  { baseline, startTime }: FunctionCanary,
  { calls, goals, pods, replicaSets, lagMs }: CanaryInput,
  nowMs: number,
): { readonly fault: string | undefined; readonly isDue: boolean } {
  const startMs = Date.parse(startTime);
  const own = podsOfVersion(byRevision(replicaSets)[0], pods);
  const times = own.flatMap((pod) => readySinceMs(pod) ?? []);
  if (times.length === 0) return { fault: undefined, isDue: false };
  const isDue = nowMs >= Math.max(Math.min(...times) + CLEAR_MS + lagMs, startMs) + JUDGE_MS;
  if (calls === undefined || calls.atMs < startMs) return { fault: undefined, isDue };
  const fault = regressionOf(baseline, {
    goals,
    seen: calls.seen,
    pods: pods.filter((pod) => readySinceMs(pod) !== undefined).length,
    newPods: times.length,
    isWarm: calls.atMs >= Math.max(...times) + CLEAR_MS + lagMs,
  });
  return { fault, isDue };
}
