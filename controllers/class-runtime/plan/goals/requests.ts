// Sizes the CPU and memory requests of a function's pods by their usage. A request rises when the
// pods use more than it, and falls when half of it would do. The gap between both keeps it from
// oscillating. It stays between the spec's request and the limit.

import { parseQuantity, type Quantity } from "#api/meta/index.ts";
import type { NfrDecision } from "#api/oaas/v1alpha1/index.ts";

import type { FunctionPlan } from "../observed.ts";
import { isSizedForAutoscaler } from "../scale.ts";
import { formatFigure } from "./judge.ts";
import { entryOf } from "./raised.ts";
import type { Proposal } from "./steps.ts";

/** CPU is counted in millicores, memory and storage in bytes. */
export type Resource = "cpu" | "memory" | "storage";
/** The resources that a function's pod requests. */
export type PodResource = "cpu" | "memory";

/** The dimension of each request. */
export const REQUEST_DIMENSIONS = { cpu: "FunctionCpu", memory: "FunctionMemory" } as const;
/** The keys of {@link REQUEST_DIMENSIONS}. */
export const POD_RESOURCES: readonly PodResource[] = ["cpu", "memory"];

/**
 * The default CPU request of an autoscaled function. Utilization cannot be measured without one.
 */
export const AUTOSCALED_CPU = "100m";
/** Default requests of a pod that runs a class's code. Pods without requests are evicted first. */
export const CODE_REQUESTS = { cpu: "25m", memory: "96Mi" } as const;

const MEBIBYTE = 1024 * 1024;
const SIZING = {
  cpu: { headroomPercent: 30, unit: 10 },
  memory: { headroomPercent: 20, unit: 16 * MEBIBYTE },
} as const;
/** A request is lowered only this long after its last change, because each one restarts pods. */
const LOWER_AFTER_MS = 60 * 60_000;
/** How long a reverted request is not raised again. */
export const REVERTED_TTL_MS = 6 * 60 * 60_000;
/**
 * If pods cannot be scheduled within this time window after a step, the step counts as the cause.
 */
const REVERT_MS = { min: 90_000, max: 30 * 60_000 } as const;

/** A quantity in the unit of its resource, rounded up. */
export function amountOf(resource: Resource, quantity: Quantity): number {
  const nano = parseQuantity(quantity)?.nano ?? 0n;
  const unit = resource === "cpu" ? 1_000_000n : 1_000_000_000n;
  return Number((nano + unit - 1n) / unit);
}

/** An amount as a quantity; bytes are rounded up to mebibytes. */
export function formatAmount(resource: Resource, amount: number): string {
  if (resource === "cpu") return `${formatFigure(amount)}m`;
  const mebibytes = Math.ceil(amount / MEBIBYTE);
  return mebibytes > 0 && mebibytes % 1024 === 0 ? `${mebibytes / 1024}Gi` : `${mebibytes}Mi`;
}

/**
 * The request and the limit of one pod. If only a limit is set, Kubernetes uses it as the request
 * too.
 */
export function requestOf(
  { spec, scale }: FunctionPlan,
  resource: PodResource,
): { readonly request: number; readonly limit: number } {
  const { deployment, knative, code } = spec.provision ?? {};
  const { requests, limits } = (deployment ?? knative ?? code)?.resources ?? {};
  const ofCode = code === undefined ? 0 : CODE_REQUESTS[resource];
  const byDefault = resource === "cpu" && isSizedForAutoscaler(scale) ? AUTOSCALED_CPU : ofCode;
  const limit = limits?.[resource];
  return {
    request: amountOf(resource, requests?.[resource] ?? limit ?? byDefault),
    limit: limit === undefined ? Infinity : amountOf(resource, limit),
  };
}

/** The function with the requests that goals have raised, within its limits. */
export function withRaisedRequests(fn: FunctionPlan, raised: readonly NfrDecision[]): FunctionPlan {
  const { name, provision } = fn.spec;
  const key = (["deployment", "knative", "code"] as const).find((one) => provision?.[one]);
  if (key === undefined || fn.scale === undefined) return fn;
  const parts = provision?.[key];
  const higher = POD_RESOURCES.flatMap((resource) => {
    const { request, limit } = requestOf(fn, resource);
    const entry = entryOf(raised, { name, dimension: REQUEST_DIMENSIONS[resource] });
    const target = Math.min(entry?.target ?? 0, limit);
    if (target <= request) return [];
    const quantity = target === limit ? parts?.resources?.limits?.[resource] : undefined;
    const exact = resource === "cpu" ? `${target}m` : String(target);
    const isRound = resource === "memory" && target % MEBIBYTE === 0;
    return [[resource, quantity ?? (isRound ? formatAmount(resource, target) : exact)] as const];
  });
  if (parts === undefined || higher.length === 0) return fn;
  const requests = { ...parts.resources?.requests, ...Object.fromEntries(higher) };
  const resources = { ...parts.resources, requests };
  return {
    ...fn,
    spec: { ...fn.spec, provision: { ...provision, [key]: { ...parts, resources } } },
  };
}

/** Input of {@link proposeRequest}. All amounts are those of one pod. */
export interface RequestInput {
  readonly name: string;
  readonly resource: PodResource;
  readonly nowMs: number;
  /** Average usage of the ready pods; undefined if it is unknown. */
  readonly usage: number | undefined;
  /** The resource request that currently applies. */
  readonly current: number;
  /** The resource request that the spec states. */
  readonly min: number;
  readonly limit: number;
  /** The remaining budget for each pod. */
  readonly room: number;
  /** Largest step in each direction, in percent of the current request. */
  readonly deltaPercent: { readonly up: number; readonly down: number };
  /** The last step that changed this resource request. */
  readonly last: NfrDecision | undefined;
  /** Why new pods find no room in the cluster or the quota; undefined if they do. */
  readonly noRoom: string | undefined;
}

/** Proposes a request: the average usage plus headroom. Undefined if the usage is unknown. */
export function proposeRequest(input: RequestInput): Proposal | undefined {
  const { name, resource, usage, current, last, nowMs } = input;
  const setting = { name, dimension: REQUEST_DIMENSIONS[resource], current };
  const ageMs = last?.time === undefined ? Infinity : nowMs - Date.parse(last.time);
  const previous = last?.previous ?? current;
  const isOnTrial = previous < current && ageMs >= REVERT_MS.min && ageMs < REVERT_MS.max;
  if (isOnTrial && input.noRoom !== undefined) {
    const basis = `pods with ${formatAmount(resource, current)} did not start: ${input.noRoom}`;
    return { ...setting, wanted: previous, basis, step: { target: previous, reverted: true } };
  }
  if (usage === undefined) return undefined;
  const { headroomPercent, unit } = SIZING[resource];
  const wanted = Math.max(1, Math.ceil((usage * (100 + headroomPercent)) / 100 / unit)) * unit;
  const basis = `a pod uses ${formatAmount(resource, usage)}, and ${headroomPercent} % of room`;
  const stepOf = (percent: number): number =>
    Math.max(1, Math.floor((current * percent) / 100 / unit)) * unit;
  if (usage <= current) {
    const target = Math.max(wanted, input.min, current - stepOf(input.deltaPercent.down));
    const isDue = wanted * 2 <= current && target < current && ageMs >= LOWER_AFTER_MS;
    return { ...setting, wanted, basis, step: isDue ? { target } : undefined };
  }
  const paced = current === 0 ? wanted : current + stepOf(input.deltaPercent.up);
  const affordable = Math.floor((current + input.room) / unit) * unit;
  const target = Math.min(wanted, paced, input.limit, affordable);
  const isRefused = last?.reverted === true && ageMs < REVERTED_TTL_MS;
  if (target > current && !isRefused) return { ...setting, wanted, basis, step: { target } };
  const bound = current >= input.limit ? "its limit" : "constraints.budget";
  const why = isRefused ? "pods with more did not start" : `${bound} allows no more`;
  return { ...setting, wanted, basis: `${basis}; ${why}` };
}
