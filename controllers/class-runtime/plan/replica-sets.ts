// The versions of a function as its Deployment keeps them: one ReplicaSet each, with its pods and
// with the template that says how they are called.

import type { ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod, PodTemplateSpec } from "kubernetes-types/core/v1.js";

import type { FunctionProtocol } from "#api/oaas/v1alpha1/index.ts";
import { FUNCTION_ENV, parseFunctionEnv } from "#api/workload/oaas/programs/function.ts";

/** The label that tells the versions of a Deployment apart. */
export const HASH_LABEL = "pod-template-hash";
const REVISION = "deployment.kubernetes.io/revision";

/** Number of a ReplicaSet's version, or of a Deployment's present one. */
export function revisionOf({ metadata }: Pick<ReplicaSet, "metadata">): number {
  return Number(metadata?.annotations?.[REVISION] ?? 0);
}

/** Sorts ReplicaSets by revision, newest first. */
export function byRevision(replicaSets: readonly ReplicaSet[]): readonly ReplicaSet[] {
  return replicaSets.toSorted((a, b) => revisionOf(b) - revisionOf(a));
}

/** The pods of one version. */
export function podsOfVersion(
  replicaSet: ReplicaSet | undefined,
  pods: readonly Pod[],
): readonly Pod[] {
  const hash = replicaSet?.metadata?.labels?.[HASH_LABEL];
  if (hash === undefined) return [];
  return pods.filter((pod) => pod.metadata?.labels?.[HASH_LABEL] === hash);
}

/** The template of this ReplicaSet as the Deployment had it; undefined if it is gone. */
export function templateOf(
  replicaSets: readonly ReplicaSet[],
  name: string | undefined,
): PodTemplateSpec | undefined {
  const template = replicaSets.find(({ metadata }) => metadata?.name === name)?.spec?.template;
  if (template === undefined) return undefined;
  const { metadata, spec } = template;
  const { [HASH_LABEL]: _hash, ...labels } = metadata?.labels ?? {};
  const annotations = metadata?.annotations;
  return {
    metadata: { labels, ...(annotations === undefined ? {} : { annotations }) },
    ...(spec === undefined ? {} : { spec }),
  };
}

/** How the pods of a version are called. */
export interface Endpoint {
  readonly port: number | undefined;
  readonly protocol: FunctionProtocol;
  readonly timeoutMs: number | undefined;
}

/** Reads a function's endpoint back from the template that `functionContainer` rendered. */
export function endpointOf({ spec }: PodTemplateSpec): Endpoint {
  const { ports, env } = spec?.containers[0] ?? {};
  const timeout = env?.find(({ name }) => name === FUNCTION_ENV.callTimeoutMs)?.value;
  const parsed = parseFunctionEnv({ [FUNCTION_ENV.callTimeoutMs]: timeout });
  return {
    port: ports?.[0]?.containerPort,
    protocol: ports?.[0]?.name === "http" ? "Http" : "Grpc",
    timeoutMs: parsed.kind === "ok" ? parsed.config.callTimeoutMs : undefined,
  };
}
