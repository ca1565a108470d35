// How many pods a function gets. The user's numbers win; the template fills in the rest, within
// constraints.maxReplicas.

import { functionScale, type Constraints, type FunctionSpec } from "#api/oaas/v1alpha1/index.ts";
import { invalid, type Problem } from "#controllers/objects/index.ts";

import type { ServedTemplate } from "./template.ts";

/** The default share of the requested cpu at which an autoscaler adds pods. */
export const DEFAULT_CPU_PERCENT = 80;
/** The maximum number of pods of an autoscaled function that sets no limit. */
export const DEFAULT_PODS_MAX = 10;

/** Pods of a function: a fixed count, or what an autoscaler decides between two bounds. */
export type ScalePlan =
  /** With `awaitsMetricsApi`, the function gets an autoscaler once the cluster has that API. */
  | { readonly kind: "fixed"; readonly replicas: number; readonly awaitsMetricsApi?: true }
  | {
      readonly kind: "autoscaled";
      readonly min: number;
      readonly max: number;
      readonly cpuPercent: number;
    }
  /** The operator's own scaler keeps this many calls in flight per pod. */
  | {
      readonly kind: "calls";
      readonly min: number;
      readonly max: number;
      readonly concurrency: number;
    };

const templatePods: Readonly<Record<ServedTemplate, number>> = { Dev: 1, Edge: 2, Cloud: 2 };

/**
 * Plans the scale of one function. It is autoscaled under the Cloud template, or if the user sets a
 * scaling target or a maximum above the minimum.
 */
export function planScale(
  template: ServedTemplate,
  fn: FunctionSpec,
  constraints: Constraints | undefined,
): ScalePlan {
  const limit = constraints?.maxReplicas ?? Number.POSITIVE_INFINITY;
  const { min: given, max: wantedMax, targetCpuUtilization, concurrency } = functionScale(fn);
  // The plan is that of the function while it is awake; see sleep.ts.
  const wantedMin = given === 0 ? 1 : given;
  const min =
    wantedMin ?? Math.min(templatePods[template], wantedMax ?? Number.POSITIVE_INFINITY, limit);
  const hasRoom = wantedMax !== undefined && wantedMax > min;
  if (template !== "Cloud" && !hasRoom && (targetCpuUtilization ?? concurrency) === undefined) {
    return { kind: "fixed", replicas: min };
  }
  const max = Math.min(wantedMax ?? Math.max(min, DEFAULT_PODS_MAX), limit);
  if (concurrency !== undefined)
    return { kind: "calls", min, max: Math.max(min, max), concurrency };
  return {
    kind: "autoscaled",
    min,
    max: Math.max(min, max),
    cpuPercent:
      targetCpuUtilization === undefined
        ? DEFAULT_CPU_PERCENT
        : Math.max(1, Math.round(Number(targetCpuUtilization) * 100)),
  };
}

/** True if the pods get the default CPU request of an autoscaled function. */
export function isSizedForAutoscaler(scale: ScalePlan | undefined): boolean {
  return scale?.kind === "fixed" ? scale.awaitsMetricsApi === true : scale?.kind === "autoscaled";
}

/** The pods that run without load. */
export function minOf(scale: ScalePlan): number {
  return scale.kind === "fixed" ? scale.replicas : scale.min;
}

/** The range within which goals may change the number of a function's pods. */
export interface ScaleBounds {
  readonly min: number;
  readonly max: number;
}

/** The user's replica bounds. Without a maximum, the limit for autoscaled functions applies. */
export function boundsOfScale(
  scale: ScalePlan,
  fn: FunctionSpec,
  constraints: Constraints | undefined,
): ScaleBounds {
  if (scale.kind !== "fixed") return { min: scale.min, max: scale.max };
  const min = scale.replicas;
  const limit = constraints?.maxReplicas ?? Number.POSITIVE_INFINITY;
  const max = Math.min(functionScale(fn).max ?? DEFAULT_PODS_MAX, limit);
  return { min, max: Math.max(min, max) };
}

/**
 * Applies the pod count that goals ask for. It becomes the autoscaler's lower bound, so that cpu
 * load can still add pods. Without an autoscaler or cpu metrics, it becomes the fixed count.
 */
export function enforceScale(
  scale: ScalePlan,
  { min, max }: ScaleBounds,
  target: number,
  hasMetricsApi: boolean,
): ScalePlan {
  const pods = Math.min(Math.max(target, min), max);
  if (scale.kind === "calls") return { ...scale, min: pods };
  if (scale.kind === "autoscaled" && hasMetricsApi) return { ...scale, min: pods };
  return { kind: "fixed", replicas: pods };
}

/** Refuses a user's minimum that exceeds the user's limit, instead of overriding either. */
export function scaleProblems(
  fn: FunctionSpec,
  constraints: Constraints | undefined,
  path: string,
): readonly Problem[] {
  const limit = constraints?.maxReplicas;
  const { min } = functionScale(fn);
  if (limit === undefined || min === undefined || min <= limit) return [];
  const parent = fn.scale === undefined ? `${path}.provision.code` : path;
  const field = fn.provision?.knative
    ? `${path}.provision.knative.minScale`
    : `${parent}.scale.min`;
  return [invalid(field, `${min} is above constraints.maxReplicas ${limit}`)];
}
