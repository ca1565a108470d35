// Why a function's pods are not there. Kubernetes spreads the answer over three places: the
// kubelet's waiting reasons on the pods, the ReplicaFailure condition that the Deployment copies
// from its ReplicaSet (quota, Pod Security, admission), and the Deployment's own progress deadline.
// This file turns them into one reason and one sentence; the most concrete one wins.

import type { Deployment, DeploymentCondition } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { REASONS } from "#api/meta/index.ts";
import type { PodTrouble } from "#controllers/objects/index.ts";
import { compareText, oneLine, podTrouble, refusedPods } from "#controllers/objects/index.ts";

/** The reason why a workload is not in its desired state. */
export interface Trouble extends PodTrouble {
  /** False if the pods are only starting, so that the trouble may end without intervention. */
  readonly failing: boolean;
  /**
   * Set if waiting will not help: the image cannot be pulled, or the rollout's deadline has passed.
   */
  readonly stalled?: true;
}

/** The observed health of one workload. */
export interface WorkloadHealth {
  readonly ready: number;
  /** The wanted count, as the Deployment has it now (an autoscaler may have changed it). */
  readonly replicas: number;
  /** Every wanted pod runs the present template and is ready. */
  readonly settled: boolean;
  readonly trouble?: Trouble;
}

/** Judges one Deployment and its pods (any order; other workloads' pods must be left out). */
export function judgeWorkload(
  deployment: Deployment | undefined,
  pods: readonly Pod[],
): WorkloadHealth {
  if (deployment === undefined) {
    return {
      ready: 0,
      replicas: 0,
      settled: false,
      trouble: { reason: REASONS.Pending, message: "not created yet", failing: false },
    };
  }
  const replicas = deployment.spec?.replicas ?? 1;
  const status = deployment.status ?? {};
  const ready = status.readyReplicas ?? 0;
  const seen = (status.observedGeneration ?? 0) >= (deployment.metadata?.generation ?? 0);
  const settled =
    seen &&
    (status.updatedReplicas ?? 0) === replicas &&
    (status.replicas ?? 0) === replicas &&
    (status.availableReplicas ?? 0) === replicas;
  if (settled) return { ready, replicas, settled };
  const present = newestFirst(pods);
  const why = troubleOf(present) ?? rolloutTrouble(deployment);
  if (why === undefined) return { ready, replicas, settled, trouble: waiting(ready, replicas) };
  // After an edit, the old pods and the old deadline do not apply to the new version.
  const late = lateness(deployment) !== undefined;
  const stalled = seen && (late || isWithoutImage(deployment, present[0]));
  const trouble = { ...why, failing: true, ...(stalled ? { stalled } : {}) };
  return { ready, replicas, settled, trouble };
}

/** The time since which the pod gets calls; undefined if it is not ready or is terminating. */
export function readySinceMs({ metadata, status }: Pod): number | undefined {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  if (ready?.status !== "True" || metadata?.deletionTimestamp !== undefined) return undefined;
  return ready.lastTransitionTime === undefined ? 0 : Date.parse(ready.lastTransitionTime);
}

/** Whether the newest pod waits for the present image, which cannot be pulled. */
function isWithoutImage({ spec, status }: Deployment, newest: Pod | undefined): boolean {
  if (newest === undefined || (status?.updatedReplicas ?? 0) === 0) return false;
  const wanted = spec?.template.spec?.containers.map(({ image }) => image).join(" ");
  const has = newest.spec?.containers.map(({ image }) => image).join(" ");
  return wanted === has && podTrouble(newest)?.reason === REASONS.ImagePullFailed;
}

function waiting(ready: number, replicas: number): Trouble {
  // During a rollout the old pods count as ready, so the numbers alone would look healthy.
  const message =
    ready >= replicas ? "a rollout is in progress" : `${ready} of ${replicas} pods are ready`;
  return { reason: REASONS.WaitingForPods, message, failing: false };
}

/** Returns the pods that are not terminating, newest first. */
function newestFirst(pods: readonly Pod[]): readonly Pod[] {
  return pods
    .filter((pod) => pod.metadata?.deletionTimestamp === undefined)
    .toSorted(
      (a, b) =>
        compareText(b.metadata?.creationTimestamp ?? "", a.metadata?.creationTimestamp ?? "") ||
        compareText(a.metadata?.name ?? "", b.metadata?.name ?? ""),
    );
}

/** The problem of the first pod that has one; undefined if all pods are just starting. */
function troubleOf(pods: readonly Pod[]): PodTrouble | undefined {
  for (const pod of pods) {
    const trouble = podTrouble(pod);
    if (trouble !== undefined) return trouble;
  }
  return undefined;
}

/** The problem that the Deployment reports: pods refused at creation, or no progress in time. */
function rolloutTrouble(deployment: Deployment): PodTrouble | undefined {
  const conditions = deployment.status?.conditions ?? [];
  const refused = conditions.find((c) => c.type === "ReplicaFailure" && c.status === "True");
  if (refused !== undefined) {
    return refusedPods(refused.message ?? refused.reason ?? "pods are refused");
  }
  const late = lateness(deployment);
  if (late === undefined) return undefined;
  const message = oneLine(late.message ?? "the rollout makes no progress");
  return { reason: REASONS.ProgressDeadlineExceeded, message };
}

/** The condition of a rollout whose progress deadline has passed. */
function lateness({ status }: Deployment): DeploymentCondition | undefined {
  const progress = status?.conditions?.find((c) => c.type === "Progressing");
  const isLate = progress?.status === "False" && progress.reason === "ProgressDeadlineExceeded";
  return isLate ? progress : undefined;
}
