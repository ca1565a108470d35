// `constraints.budget`: a bound on the summed requests of a class's function pods and data pods.
// A spec that needs more is refused. Goals and autoscalers share what it leaves. The extra pod of a
// rollout and the shared pods of a grid are not counted.

import type { ResourceRequirements } from "#api/meta/index.ts";
import { effectiveClassRuntime, type ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";
import { ODGM_RESOURCES } from "#api/workload/oaas/programs/odgm-sizing.ts";
import { invalid, type Problem } from "#controllers/objects/index.ts";

import { functionChildName } from "../../render/names.ts";
import type { FunctionPlan, ObservedRuntime } from "../observed.ts";
import { amountOf, formatAmount, requestOf, type Resource } from "./requests.ts";

/** An amount of each resource. */
export type Amounts = Readonly<Record<Resource, number>>;

/** The pods of a class. */
export interface Pods {
  readonly functions: readonly FunctionPlan[];
  /** The number of data pods. */
  readonly nodes: number;
}

const RESOURCES: readonly Resource[] = ["cpu", "memory", "storage"];

function amounts(of: (resource: Resource) => number): Amounts {
  return { cpu: of("cpu"), memory: of("memory"), storage: of("storage") };
}

/** The resource requests of one data pod. A store in memory counts as memory. */
export function dataPodRequests(spec: ClassRuntimeSpec): Amounts {
  const storage = effectiveClassRuntime(spec).collection?.storage;
  if (storage === undefined || spec.collection?.grid !== undefined) return amounts(() => 0);
  const size = amountOf("storage", storage.size);
  const inMemory = storage.provider === "Memory";
  const { requests, limits }: ResourceRequirements = spec.collection?.resources ?? ODGM_RESOURCES;
  // If only a limit is set, Kubernetes uses it as the request too.
  const requested = (name: Resource): number =>
    amountOf(name, requests?.[name] ?? limits?.[name] ?? 0);
  return {
    cpu: requested("cpu"),
    memory: requested("memory") + (inMemory ? size : 0),
    storage: inMemory ? 0 : size,
  };
}

function functionPodRequests(fn: FunctionPlan): Amounts {
  return amounts((resource) => (resource === "storage" ? 0 : requestOf(fn, resource).request));
}

function plannedPods({ scale }: FunctionPlan): number {
  if (scale === undefined) return 0;
  return scale.kind === "fixed" ? scale.replicas : scale.min;
}

/** The pods of a function that count: the planned ones, or more if an autoscaler runs more. */
export function podsOf(
  { runtime, deployments, autoscaled }: ObservedRuntime,
  fn: FunctionPlan,
): number {
  const name = functionChildName(runtime, "Deployment", fn.spec.name);
  const isLive = fn.scale !== undefined && (fn.scale.kind === "calls" || autoscaled.has(name));
  return Math.max(plannedPods(fn), isLive ? (deployments.get(name)?.spec?.replicas ?? 0) : 0);
}

function sumOf(spec: ClassRuntimeSpec, pods: Pods, count: (fn: FunctionPlan) => number): Amounts {
  const data = dataPodRequests(spec);
  return amounts((resource) =>
    pods.functions.reduce(
      (sum, fn) => sum + count(fn) * functionPodRequests(fn)[resource],
      pods.nodes * data[resource],
    ),
  );
}

function limitsOf({ constraints }: ClassRuntimeSpec): Amounts {
  return amounts((resource) => {
    const limit = constraints?.budget?.[resource];
    return limit === undefined ? Infinity : amountOf(resource, limit);
  });
}

/** The remaining budget: infinite if there is none, negative if it was lowered below the usage. */
export function roomOf(observed: ObservedRuntime, pods: Pods): Amounts {
  const { spec } = observed.runtime;
  if (spec.constraints?.budget === undefined) return amounts(() => Infinity);
  const [limits, used] = [limitsOf(spec), sumOf(spec, pods, (fn) => podsOf(observed, fn))];
  return amounts((resource) => limits[resource] - used[resource]);
}

/** How many more pods with these requests fit into `room`; negative if some must go. */
export function podsWithin(room: Amounts, pod: Amounts): number {
  const requested = RESOURCES.filter((resource) => pod[resource] > 0);
  return Math.min(...requested.map((resource) => Math.floor(room[resource] / pod[resource])));
}

/**
 * Reports each resource for which the spec's own requests, before goals raise them, exceed the
 * budget.
 */
export function budgetProblems(spec: ClassRuntimeSpec, pods: Pods): readonly Problem[] {
  if (spec.constraints?.budget === undefined) return [];
  const [limits, needed] = [limitsOf(spec), sumOf(spec, pods, plannedPods)];
  return RESOURCES.filter((resource) => needed[resource] > limits[resource]).map((resource) =>
    invalid(
      `spec.constraints.budget.${resource}`,
      `the fewest pods of this class request ${formatAmount(resource, needed[resource])}; ` +
        "raise the budget, or lower requests, storage or replicas",
    ),
  );
}

/** Describes the requests and the budget for status; undefined without a budget. */
export function describeBudget(observed: ObservedRuntime, pods: Pods): string | undefined {
  const { spec } = observed.runtime;
  const { budget } = spec.constraints ?? {};
  if (budget === undefined) return undefined;
  const used = sumOf(spec, pods, (fn) => podsOf(observed, fn));
  const parts = RESOURCES.flatMap((resource) => {
    const limit = budget[resource];
    if (limit === undefined) return [];
    return [`${resource} ${formatAmount(resource, used[resource])} of ${limit}`];
  });
  return parts.length === 0 ? undefined : parts.join(", ");
}

/**
 * The functions with their upper bounds lowered to the budget. Those that can grow get equal shares
 * of the room, so that the budget holds even if all grow at once.
 */
export function withinBudget(observed: ObservedRuntime, pods: Pods): readonly FunctionPlan[] {
  if (observed.runtime.spec.constraints?.budget === undefined) return pods.functions;
  const boundsOf = ({ bounds, scale }: FunctionPlan): FunctionPlan["bounds"] =>
    bounds ?? (scale?.kind === "fixed" ? undefined : scale);
  const room = roomOf(observed, pods);
  const growing = pods.functions.filter((fn) => (boundsOf(fn)?.max ?? 0) > podsOf(observed, fn));
  const share = amounts((resource) => room[resource] / Math.max(1, growing.length));
  return pods.functions.map((fn) => {
    const { scale } = fn;
    const bounds = boundsOf(fn);
    if (bounds === undefined || scale === undefined) return fn;
    const affordable = podsOf(observed, fn) + podsWithin(share, functionPodRequests(fn));
    const max = Math.max(bounds.min, Math.min(bounds.max, affordable));
    return {
      ...fn,
      bounds: fn.bounds && { min: bounds.min, max },
      scale:
        scale.kind === "fixed"
          ? { ...scale, replicas: Math.min(scale.replicas, max) }
          : { ...scale, min: Math.min(scale.min, max), max },
    };
  });
}
