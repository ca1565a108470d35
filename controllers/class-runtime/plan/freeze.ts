// A Frozen function keeps the pods that it has: their template and their number are read back from
// its Deployment. Without a Deployment it starts as its spec says. Rules for callers still reach
// its pods (render/trust.ts).

import type { PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { LABELS, labelValue } from "#api/meta/index.ts";

import { functionChildName } from "../render/names.ts";
import type { FunctionPlan, ObservedRuntime } from "./observed.ts";
import { byRevision, endpointOf, templateOf } from "./replica-sets.ts";
import { hasNewerMigrations } from "./rollback.ts";

/** The function with the pods that it keeps; the same plan unless it is Frozen and has pods. */
export function withFreeze(observed: ObservedRuntime, fn: FunctionPlan): FunctionPlan {
  const { runtime, deployments } = observed;
  const { spec, scale } = fn;
  if (spec.state !== "Frozen" || scale === undefined) return fn;
  const live = deployments.get(functionChildName(runtime, "Deployment", spec.name))?.spec;
  const planned = scale.kind === "fixed" ? scale.replicas : scale.min;
  // A function that was asleep gets a pod, because nothing would wake it.
  const replicas = Math.max(1, live?.replicas ?? planned);
  const isHeld = (live?.minReadySeconds ?? 0) > 0;
  const frozenTemplate = isHeld ? templateBeforeCanary(observed, spec.name) : undefined;
  const template = frozenTemplate ?? live?.template;
  const protocol = template === undefined ? fn.protocol : endpointOf(template).protocol;
  return { ...fn, isFrozen: true, frozenTemplate, scale: { kind: "fixed", replicas }, protocol };
}

/**
 * The version that serves beside a held canary. The Deployment has the canary's template, which
 * would replace every pod once the hold ends. Undefined if the canary has migrated objects.
 */
function templateBeforeCanary(
  { pods: allPods, replicaSets: allSets = [] }: ObservedRuntime,
  name: string,
): PodTemplateSpec | undefined {
  const label = labelValue(name);
  const pods = allPods.filter(({ metadata }) => metadata?.labels?.[LABELS.function] === label);
  const replicaSets = allSets.filter(
    ({ metadata }) => metadata?.labels?.[LABELS.function] === label,
  );
  const ready = byRevision(replicaSets).filter(({ status }) => (status?.readyReplicas ?? 0) > 0);
  const oldest = ready.at(-1)?.metadata?.name;
  if (oldest === undefined || hasNewerMigrations({ pods, replicaSets }, oldest)) return undefined;
  return templateOf(replicaSets, oldest);
}
