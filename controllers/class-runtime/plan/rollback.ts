// A version whose first new pods fail does not replace one that works: the function goes back to
// its last good version and stays there until it is edited. The old ReplicaSet still has the
// template of that version; status remembers which one it is, and which version was refused.

import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod, PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { utf8Encode } from "#api/base/index.ts";
import { REASONS, sha256Hex } from "#api/meta/index.ts";
import type { FunctionRollback } from "#api/oaas/v1alpha1/index.ts";
import { podTrouble } from "#controllers/objects/index.ts";

import { judgeWorkload } from "../status/workload.ts";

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
  /** What status has recorded. */
  readonly told: FunctionRollback | undefined;
  readonly deployment: Deployment | undefined;
  readonly pods: readonly Pod[];
  readonly replicaSets: readonly ReplicaSet[];
}

const HASH_LABEL = "pod-template-hash";
const REVISION = "deployment.kubernetes.io/revision";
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
export function planRollback(versions: Versions, now: Date): RollbackPlan | undefined {
  const { wanted, told, replicaSets } = versions;
  if (told?.refused === wanted) {
    const good = replicaSets.find(({ metadata }) => metadata?.name === told.replicaSet);
    if (good?.spec?.template !== undefined) return { told, template: plain(good.spec.template) };
  }
  const message = faultOf(versions, now);
  const good = message === undefined ? undefined : lastGood(replicaSets);
  if (message === undefined || good?.metadata?.name === undefined) return undefined;
  const time = `${now.toISOString().slice(0, 19)}Z`;
  const replicaSet = good.metadata.name;
  return { told: { refused: wanted, replicaSet, message, time }, template: undefined };
}

function faultOf({ deployment, pods, replicaSets }: Versions, now: Date): string | undefined {
  const { metadata, status } = deployment ?? {};
  if ((status?.observedGeneration ?? -1) < (metadata?.generation ?? 0)) return undefined;
  const newest = byRevision(replicaSets)[0];
  const hash = newest?.metadata?.labels?.[HASH_LABEL];
  if (hash === undefined) return undefined;
  const own = pods.filter((pod) => pod.metadata?.labels?.[HASH_LABEL] === hash);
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

function byRevision(replicaSets: readonly ReplicaSet[]): readonly ReplicaSet[] {
  const revisionOf = ({ metadata }: ReplicaSet): number =>
    Number(metadata?.annotations?.[REVISION] ?? 0);
  return replicaSets.toSorted((a, b) => revisionOf(b) - revisionOf(a));
}

/** The template as the Deployment had it. */
function plain({ metadata, spec }: PodTemplateSpec): PodTemplateSpec {
  const { [HASH_LABEL]: _hash, ...labels } = metadata?.labels ?? {};
  const annotations = metadata?.annotations;
  return {
    metadata: { labels, ...(annotations === undefined ? {} : { annotations }) },
    ...(spec === undefined ? {} : { spec }),
  };
}
