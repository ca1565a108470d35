// A version whose pods or calls fail does not replace one that works: the function goes back to
// its last good version and stays there until it is edited. The old ReplicaSet still has the
// template of that version; status remembers which one it is, and which version was refused.

import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod, PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { utf8Encode } from "#api/base/index.ts";
import { REASONS, sha256Hex } from "#api/meta/index.ts";
import type { FunctionRollback } from "#api/oaas/v1alpha1/index.ts";
import { podTrouble, present } from "#controllers/objects/index.ts";

import { judgeWorkload } from "../status/workload.ts";
import { formatTime } from "./goals/memory.ts";
import { byRevision, endpointOf, podsOfVersion, templateOf } from "./replica-sets.ts";

/** A function that goes back, or has gone back, to its last good version. */
export interface RollbackPlan {
  /** For status. */
  readonly told: FunctionRollback;
  /** Pods of the good version; undefined until status has recorded the decision. */
  readonly template: PodTemplateSpec | undefined;
}

/** True if a function is to go back and does not yet. */
export function isGoingBack({
  functions,
}: {
  readonly functions: readonly { readonly rollback?: RollbackPlan | undefined }[];
}): boolean {
  return functions.some(({ rollback }) => rollback !== undefined && !rollback.template);
}

/** What is known of a function's versions. */
export interface Versions {
  /** Digest of what is wanted now; see {@link versionOf}. */
  readonly wanted: string;
  /** The Deployment does not have that version yet. */
  readonly isEdited: boolean;
  /** What status has recorded. */
  readonly told: FunctionRollback | undefined;
  readonly deployment: Deployment | undefined;
  readonly pods: readonly Pod[];
  readonly replicaSets: readonly ReplicaSet[];
}

/** A container may fail once because something that it needs is not there yet. */
const YOUNG_MS = 30_000;
const TRIES = 3;
const TOLD_MAX = 512;

/** Faults of the version itself; a full cluster is none. */
const FAULTS: ReadonlySet<string> = new Set([
  REASONS.ConfigError,
  REASONS.CrashLooping,
  REASONS.ImagePullFailed,
  REASONS.ProgressDeadlineExceeded,
]);

/** Changes with every edit of the runtime and of a source beside it. */
export function versionOf(generation: number, source: string | undefined): string {
  return sha256Hex(utf8Encode(`${generation} ${source ?? ""}`)).slice(0, 16);
}

/** Decides whether the function goes back; undefined: what is wanted is rolled out. */
export function planRollback(
  versions: Versions,
  now: Date,
  regression?: Pick<FunctionRollback, "message" | "replicaSet">,
): RollbackPlan | undefined {
  const { wanted, told, replicaSets } = versions;
  if (told?.refused === wanted) {
    const template = templateOf(replicaSets, told.replicaSet);
    if (template !== undefined) return { told, template };
  }
  // Pods that fail now are those of the edit before.
  if (versions.isEdited) return undefined;
  const message = faultOf(versions, now) ?? regression?.message;
  const replicaSet = regression?.replicaSet ?? lastGood(replicaSets)?.metadata?.name;
  const good = templateOf(replicaSets, replicaSet);
  if (message === undefined || replicaSet === undefined || good === undefined) return undefined;
  const { protocol, timeoutMs } = endpointOf(good);
  const time = formatTime(now.getTime());
  return {
    told: present({ refused: wanted, replicaSet, protocol, timeoutMs, message, time }),
    template: undefined,
  };
}

function faultOf({ deployment, pods, replicaSets }: Versions, now: Date): string | undefined {
  const { metadata, status } = deployment ?? {};
  if ((status?.observedGeneration ?? -1) < (metadata?.generation ?? 0)) return undefined;
  const own = podsOfVersion(byRevision(replicaSets)[0], pods);
  const troubles = own.filter((pod) => isTried(pod, now)).flatMap((pod) => podTrouble(pod) ?? []);
  const fault = troubles.find(({ reason }) => FAULTS.has(reason));
  if (fault !== undefined) return `${fault.reason}: ${fault.message}`.slice(0, TOLD_MAX);
  // Running, but never ready; or waiting for a place, which is not the version's fault.
  const { trouble } = judgeWorkload(deployment, own);
  const isLate = trouble?.stalled === true && FAULTS.has(trouble.reason);
  return isLate ? `${trouble.reason}: ${trouble.message}`.slice(0, TOLD_MAX) : undefined;
}

function isTried({ metadata, status }: Pod, now: Date): boolean {
  const ageMs = now.getTime() - Date.parse(String(metadata?.creationTimestamp));
  const restarts = status?.containerStatuses?.map(({ restartCount }) => restartCount) ?? [];
  return ageMs >= YOUNG_MS || Math.max(0, ...restarts) >= TRIES;
}

/** The newest version before the present one that still has pods that answer. */
function lastGood(replicaSets: readonly ReplicaSet[]): ReplicaSet | undefined {
  const [, ...others] = byRevision(replicaSets);
  return others.find(({ status }) => (status?.readyReplicas ?? 0) > 0);
}
