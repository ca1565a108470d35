import { RaftRole, type RaftStatus } from "#api/gen/oaas-admin_pb.ts";

import type { CollectionCall } from "./calls.ts";
import type { Observed, ObservedPod } from "./observed.ts";

/** How long a resigned member refuses leadership. Its pod is expected to be gone by then. */
export const RESIGN_SECONDS = 60;
/** Interval for polling whether a member still leads, or a pod still exists. */
export const LOOK_AGAIN_MS = 5_000;

/** The next step for the pods of an old revision. */
export interface RestartPlan {
  readonly calls: readonly CollectionCall[];
  /** Reconcile again after this time, even if no event arrives. */
  readonly wakeAfterMs?: number;
}

/**
 * Chooses the next pod to restart; the StatefulSet restarts none (OnDelete). An outdated pod that
 * does not serve is restarted first. A serving pod is restarted only if all others exist and serve,
 * `isQuiet` is true, and the pod has given up its leaderships.
 *
 * An updated pod counts as serving only once its member has answered, so that a faulty release
 * stops at one pod. An outdated pod need not answer, because the update may be the fix for that.
 *
 * `isQuiet` means that no other work is in progress and every group is whole.
 */
export function planRestart(
  observed: Observed,
  troubled: ReadonlySet<number>,
  isQuiet: boolean,
): RestartPlan {
  const revision = observed.set?.updateRevision;
  if (revision === undefined || observed.pods.some((pod) => pod.deleting)) return { calls: [] };
  const old = observed.pods.filter((pod) => pod.revision !== revision);
  const serves = (pod: ObservedPod): boolean => {
    if (!pod.ready || troubled.has(pod.ordinal)) return false;
    return pod.revision !== revision || observed.members.get(pod.ordinal)?.kind === "known";
  };
  const broken = old.find((pod) => !serves(pod));
  if (broken !== undefined) return { calls: [restart(broken)] };
  const isComplete = observed.pods.length >= (observed.set?.replicas ?? 0);
  if (!isQuiet || !isComplete || !observed.pods.every(serves)) return { calls: [] };
  const next = old.find((pod) => hasResigned(observed, pod)) ?? old.at(-1);
  if (next === undefined) return { calls: [] };
  const target = observed.targets.get(next.ordinal);
  if (target === undefined || !leads(observed, next)) return { calls: [restart(next)] };
  const wakeAfterMs = LOOK_AGAIN_MS;
  if (hasResigned(observed, next)) return { calls: [], wakeAfterMs };
  return { calls: [{ kind: "resign", target, seconds: RESIGN_SECONDS }], wakeAfterMs };
}

/** The call that deletes this pod. */
export function restart({ name, uid }: ObservedPod): CollectionCall {
  return { kind: "restart-pod", name, uid };
}

/** True if the pod's member reports that it currently refuses leadership. */
export function hasResigned(observed: Observed, pod: ObservedPod): boolean {
  const seen = observed.members.get(pod.ordinal);
  return seen?.kind === "known" && seen.status.resigned;
}

/** True if the pod's member leads a Raft group that has other voters. */
export function leads(observed: Observed, pod: ObservedPod): boolean {
  const seen = observed.members.get(pod.ordinal);
  if (seen?.kind !== "known") return false;
  const { meta, shards } = seen.status;
  return [meta, ...shards.map(({ raft }) => raft)].some(leadsOthers);
}

function leadsOthers(raft: RaftStatus | undefined): boolean {
  return raft?.role === RaftRole.LEADER && raft.voters.length > 1;
}
