// Automatic rollback of a function. If the pods of a new version do not start, or its canary shows
// a regression (canary.ts), the Deployment gets the pod template of the last good version and keeps
// it until the next edit. That template is read from the old ReplicaSet.
//
// A rollback takes two reconcile passes, so that a restart of the operator cannot lose it:
// - Pending: the first pass writes the refused version and the good ReplicaSet to status.
// - In force: later passes find that record and render the good template.
//
// There is no rollback to code with fewer migrations, which would refuse every migrated object.

import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod, PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { utf8Encode } from "#api/base/index.ts";
import { REASONS, sha256Hex } from "#api/meta/index.ts";
import type { FunctionRollback } from "#api/oaas/v1alpha1/index.ts";
import { podTrouble, present } from "#controllers/objects/index.ts";

import { judgeWorkload } from "../status/workload.ts";
import { formatTime } from "./goals/memory.ts";
import { byRevision, endpointOf, podsOfVersion, templateOf } from "./replica-sets.ts";
import { migrationsOf } from "./reports.ts";

/** A pending or completed rollback of a function to its last good version. */
export interface RollbackPlan {
  /** The value that this pass writes to `status.functions[].rollback`. */
  readonly record: FunctionRollback;
  /** Pod template of the last good version; undefined until the rollback is recorded in status. */
  readonly template: PodTemplateSpec | undefined;
  /** The pods whose logs explain a regression, while its rollback is pending. */
  readonly failedPods?: readonly string[];
}

/** True if this pass has decided on a rollback that the next pass must carry out. */
export function hasPendingRollback({
  functions,
}: {
  readonly functions: readonly { readonly rollback?: RollbackPlan | undefined }[];
}): boolean {
  return functions.some(({ rollback }) => rollback !== undefined && !rollback.template);
}

/** The wanted version of a function, and the Kubernetes objects that run its versions. */
export interface Versions {
  /** Digest of the version that the spec asks for; see {@link versionOf}. */
  readonly wantedVersion: string;
  /** True if the spec or the source has an edit that is not yet applied to the Deployment. */
  readonly isEdited: boolean;
  /** The rollback that an earlier pass wrote to status; it may belong to an earlier edit. */
  readonly recordedRollback: FunctionRollback | undefined;
  readonly deployment: Deployment | undefined;
  readonly pods: readonly Pod[];
  readonly replicaSets: readonly ReplicaSet[];
}

/**
 * A pod's failures are ignored until the pod has this age or RESTARTS_MAX restarts, because a
 * container may fail at first while a dependency is still starting.
 */
const STARTUP_GRACE_MS = 30_000;
const RESTARTS_MAX = 3;
const MESSAGE_LENGTH_MAX = 512;
const LOGS_MAX = 3;

/** Pod failures that the version itself causes. A pod that cannot be scheduled is not one. */
const VERSION_FAULTS: ReadonlySet<string> = new Set([
  REASONS.ConfigError,
  REASONS.CrashLooping,
  REASONS.ImagePullFailed,
  REASONS.ProgressDeadlineExceeded,
]);

/**
 * Digest that identifies a version: it changes with every edit of the ClassRuntime's spec and of
 * the function's source, also if the source is in a ConfigMap.
 */
export function versionOf(generation: number, source: string | undefined): string {
  return sha256Hex(utf8Encode(`${generation} ${source ?? ""}`)).slice(0, 16);
}

/**
 * Decides whether the function is rolled back; `regression` is the canary's finding, if any.
 * Returns undefined if the wanted version stays: it works, or there is no good version to return
 * to.
 */
export function planRollback(
  versions: Versions,
  now: Date,
  regression?: Pick<FunctionRollback, "message" | "replicaSet">,
): RollbackPlan | undefined {
  const { wantedVersion, recordedRollback: record, replicaSets } = versions;
  if (record?.refused === wantedVersion) {
    const template = templateOf(replicaSets, record.replicaSet);
    if (template !== undefined) return { record, template };
  }
  // The edit is not deployed yet, so any failing pods belong to the previous version.
  if (versions.isEdited) return undefined;
  const message = findPodFault(versions, now) ?? regression?.message;
  const replicaSet = regression?.replicaSet ?? findLastGood(replicaSets)?.metadata?.name;
  const good = templateOf(replicaSets, replicaSet);
  if (message === undefined || replicaSet === undefined || good === undefined) return undefined;
  const { protocol, timeoutMs } = endpointOf(good);
  const newPods = podsOfVersion(byRevision(replicaSets)[0], versions.pods).slice(0, LOGS_MAX);
  const time = formatTime(now.getTime());
  return {
    record: present({ refused: wantedVersion, replicaSet, protocol, timeoutMs, message, time }),
    template: undefined,
    ...(regression && { failedPods: newPods.flatMap(({ metadata }) => metadata?.name ?? []) }),
  };
}

/**
 * True if a pod has reported more migrations than the pods of this ReplicaSet. A pod that is not
 * ready counts, because it may have served calls before it failed.
 */
export function hasNewerMigrations(
  { pods, replicaSets }: Pick<Versions, "pods" | "replicaSets">,
  name: string,
): boolean {
  const replicaSet = replicaSets.find(({ metadata }) => metadata?.name === name);
  return migrationsOf(pods) > migrationsOf(podsOfVersion(replicaSet, pods));
}

/**
 * Describes why the pods of the newest ReplicaSet fail; undefined if the version is not at fault.
 */
function findPodFault({ deployment, pods, replicaSets }: Versions, now: Date): string | undefined {
  const { metadata, status } = deployment ?? {};
  if ((status?.observedGeneration ?? -1) < (metadata?.generation ?? 0)) return undefined;
  const newPods = podsOfVersion(byRevision(replicaSets)[0], pods);
  const troubles = newPods
    .filter((pod) => isPastStartupGrace(pod, now))
    .flatMap((pod) => podTrouble(pod) ?? []);
  const fault = troubles.find(({ reason }) => VERSION_FAULTS.has(reason));
  if (fault !== undefined) return `${fault.reason}: ${fault.message}`.slice(0, MESSAGE_LENGTH_MAX);
  // Pods that run but never become ready are detected by the Deployment's progress deadline.
  const { trouble } = judgeWorkload(deployment, newPods);
  const isStalled = trouble?.stalled === true && VERSION_FAULTS.has(trouble.reason);
  return isStalled
    ? `${trouble.reason}: ${trouble.message}`.slice(0, MESSAGE_LENGTH_MAX)
    : undefined;
}

function isPastStartupGrace({ metadata, status }: Pod, now: Date): boolean {
  const ageMs = now.getTime() - Date.parse(String(metadata?.creationTimestamp));
  const restarts = status?.containerStatuses?.map(({ restartCount }) => restartCount) ?? [];
  return ageMs >= STARTUP_GRACE_MS || Math.max(0, ...restarts) >= RESTARTS_MAX;
}

/** The newest ReplicaSet before the current one that still has a ready pod. */
function findLastGood(replicaSets: readonly ReplicaSet[]): ReplicaSet | undefined {
  const [, ...others] = byRevision(replicaSets);
  return others.find(({ status }) => (status?.readyReplicas ?? 0) > 0);
}
