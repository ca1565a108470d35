// Evaluates the goals of one class: a verdict and a pod count for each function, and
// verdicts for the class's data. A new pod count is first written to status and applied by
// the next reconcile pass, so that an interrupted pass cannot scale without a record of it.

import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { conditions as types, LABELS, labelValue } from "#api/meta/index.ts";
import type {
  ClassRuntimeSpec,
  Enforcement,
  EnforcementMode,
  FunctionBinding,
  FunctionRequirements,
  FunctionSpec,
  OdgmCollection,
} from "#api/oaas/v1alpha1/index.ts";
import { effectiveEnforcement, effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames, podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";

import { functionChildName } from "../../render/names.ts";
import { judgeWorkload, readySinceMs } from "../../status/workload.ts";
import type { FunctionPlan, ObservedRuntime } from "../observed.ts";
import { boundsOfScale, minOf } from "../scale.ts";
import type { ClassFigures } from "./figures.ts";
import { freshFigures, lagOf, sumCalls, sumPods } from "./figures.ts";
import { hasGoals, judgeGoals, type Goals } from "./judge.ts";
import type { Measurement } from "./measurement.ts";
import { readMemory } from "./memory.ts";
import { DATA_NAME } from "./raised.ts";
import { decideReplicas, type Pace, type PodState } from "./replicas.ts";
import { decideReserved, isReserved } from "./reserve.ts";
import { sizeFunction } from "./sizing.ts";
import { judgeThroughput, type Throughput } from "./throughput.ts";

/** The evaluation of all goals of a class in one reconcile pass. */
export interface ClassGoals {
  readonly mode: EnforcementMode;
  readonly figures: ClassFigures | undefined;
  readonly functions: readonly Measurement[];
  readonly data: Measurement | undefined;
  readonly throughput: Throughput;
}

/** Combines the requirements of a function and of its class; the stricter value of each counts. */
export function goalsOf(
  fn: FunctionSpec | undefined,
  requirements: FunctionRequirements | undefined,
): Goals {
  const all = [fn?.requirements, requirements];
  const latencies = all.flatMap((asked) => asked?.latencyMs ?? []).filter((goal) => goal > 0);
  const rates = all.flatMap((asked) => asked?.throughputRps ?? []).filter((goal) => goal > 0);
  const delays = all.flatMap((asked) => asked?.backgroundDelayMs ?? []).filter((goal) => goal > 0);
  const shares = all.flatMap((asked) => asked?.availability ?? []).map(Number);
  const known = shares.filter((goal) => goal > 0);
  return {
    latencyMs: latencies.length === 0 ? undefined : Math.min(...latencies),
    throughputRps: rates.length === 0 ? undefined : Math.max(...rates),
    availability: known.length === 0 ? undefined : Math.max(...known),
    backgroundDelayMs: delays.length === 0 ? undefined : Math.min(...delays),
  };
}

/** True if the function has a goal and the spec lets the operator scale it to meet that goal. */
export function isEnforced(spec: ClassRuntimeSpec, fn: FunctionSpec): boolean {
  const { mode, dimensions } = effectiveEnforcement(spec.enforcement);
  if (mode !== "Enforce" || !dimensions.includes("FunctionReplicas")) return false;
  return fn.state !== "Frozen" && hasGoals(goalsOf(fn, spec.requirements));
}

/**
 * Evaluates the goals of every served function and of the data. `functions` carry the pod counts
 * that are currently applied; `bindings` maps each function to those under which it is called.
 */
export function planGoals(
  observed: ObservedRuntime,
  functions: readonly FunctionPlan[],
  bindings: ReadonlyMap<string, readonly FunctionBinding[]>,
  now: Date,
): ClassGoals {
  const { runtime, measured } = observed;
  const { mode } = effectiveEnforcement(runtime.spec.enforcement);
  const figures = mode === "Disabled" ? undefined : freshFigures(measured, now.getTime());
  const nowMs = now.getTime();
  const served = functions.filter((fn) => fn.served);
  const judged = served.map((fn) =>
    measureFunction(observed, fn, { figures, bindings: bindings.get(fn.spec.name) ?? [], nowMs }),
  );
  const data = measureData(observed, figures);
  const throughput = judgeThroughput(observed, { functions: judged, data, figures });
  return { mode, figures, functions: judged, data, throughput };
}

/** True if this pass has decided on a pod count that the next pass must apply. */
export function hasPendingScaling({
  goals,
  functions,
}: {
  readonly goals: ClassGoals;
  readonly functions: readonly FunctionPlan[];
}): boolean {
  const inForce = new Map(functions.map((fn) => [fn.spec.name, fn.scale]));
  return goals.functions.some(({ name, decision, isEnforced: follows }) => {
    const scale = inForce.get(name);
    if (!follows || decision === undefined || scale === undefined) return false;
    return decision.memory.target !== minOf(scale);
  });
}

const ASLEEP: PodState = { kind: "Frozen", why: "it is scaled to zero" };

interface FunctionMetrics {
  readonly figures: ClassFigures | undefined;
  /** The bindings under which the function is called. */
  readonly bindings: readonly FunctionBinding[];
  readonly nowMs: number;
}

function measureFunction(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  given: FunctionMetrics,
): Measurement {
  const { figures, bindings, nowMs } = given;
  const { runtime } = observed;
  const { name } = fn.spec;
  const goals = goalsOf(fn.spec, runtime.spec.requirements);
  const calls = bindings.flatMap((binding) => figures?.calls.get(binding.name) ?? []);
  const seen = calls.length === 0 ? undefined : sumCalls(calls);
  const followsGoals = isEnforced(runtime.spec, fn.spec);
  if (fn.scale === undefined) {
    const verdicts = seen === undefined ? [] : judgeGoals(goals, seen, 1);
    const sizing = sizeFunction(observed, fn, { ...given, seen, usage: {}, pods: [] });
    return { name, goals, seen, usage: {}, readyPods: 0, verdicts, isEnforced: false, sizing };
  }
  const deploymentName = functionChildName(runtime, "Deployment", name);
  const deployment = observed.deployments.get(deploymentName);
  const pods = observed.pods.filter(
    (pod) => pod.metadata?.labels?.[LABELS.function] === labelValue(name),
  );
  const count = deployment?.spec?.replicas ?? 0;
  const usage = figures === undefined ? {} : sumPods(readyNames(pods), figures.pods);
  const memory = followsGoals ? readMemory(runtime.status?.nfr, name) : { target: undefined };
  const bounds = fn.bounds ?? boundsOfScale(fn.scale, fn.spec, runtime.spec.constraints);
  const state = fn.sleep?.state === "Asleep" ? ASLEEP : podState(observed, fn, deployment, pods);
  const isOurs = !observed.foreignAutoscaled?.has(deploymentName);
  const max = isOurs ? bounds.max : undefined;
  const sizing = sizeFunction(observed, fn, { ...given, seen, usage, pods, state, max });
  const before = { ...memory, target: memory.target ?? (followsGoals ? minOf(fn.scale) : count) };
  const paces = pacesOf(runtime.spec.enforcement);
  const lagMs = lagOf(figures);
  const input = { nowMs, goals, seen, lagMs, pods: count, state, ...bounds, ...paces };
  const reserved = followsGoals && isOurs && isReserved(runtime.spec, fn.spec) ? sizing : undefined;
  // Calls within scale.concurrency are running, not waiting.
  const slots = count * (reserved?.concurrency ?? 1);
  return {
    name,
    goals,
    seen,
    usage,
    verdicts: seen === undefined ? [] : judgeGoals(goals, seen, slots),
    readyPods: readyNames(pods).length,
    state,
    decision: reserved
      ? decideReserved(before, input, reserved, runtime.spec.enforcement)
      : decideReplicas(before, input),
    isEnforced: followsGoals && isOurs,
    sizing,
  };
}

/**
 * The rate limits for scaling up and down. A setting in `enforcement` applies to both directions.
 * The API's defaults apply to scaling down only; scaling up has faster ones.
 */
export function pacesOf(given: Enforcement | undefined): {
  readonly up: Pace;
  readonly down: Pace;
} {
  const down = effectiveEnforcement(given);
  return {
    up: {
      stabilizationMs: (given?.stabilitySeconds ?? 30) * 1_000,
      cooldownMs: (given?.cooldownSeconds ?? 0) * 1_000,
      deltaPercent: given?.maxDeltaPercent ?? 100,
    },
    down: {
      stabilizationMs: down.stabilitySeconds * 1_000,
      cooldownMs: down.cooldownSeconds * 1_000,
      deltaPercent: down.maxDeltaPercent,
    },
  };
}

function podState(
  { collection }: ObservedRuntime,
  { rollback }: FunctionPlan,
  deployment: Deployment | undefined,
  pods: readonly Pod[],
): PodState {
  if (deployment === undefined) return { kind: "Frozen", why: "its pods are not created yet" };
  const { status = {}, metadata } = deployment;
  const isStatusCurrent = (status.observedGeneration ?? 0) >= (metadata?.generation ?? 0);
  if (isStatusCurrent && (status.updatedReplicas ?? 0) < (status.replicas ?? 0)) {
    return { kind: "Frozen", why: "another version is being rolled out" };
  }
  if (!judgeWorkload(deployment, pods).settled) return { kind: "Starting" };
  const busy = collection?.status?.conditions?.find(({ type }) => type === types.RECONCILING);
  if (busy?.status === "True") return { kind: "Frozen", why: "data pods are changing" };
  const times = pods.flatMap((pod) => readySinceMs(pod) ?? []);
  // Calls that failed before a rollback, or while the data was not ready, stay in the metrics
  // window for a while. Both events therefore restart the steady time, as a new pod does.
  const data = collection?.status?.conditions?.find(({ type }) => type === types.READY);
  const disturbancesMs = [rollback?.record.time, data?.lastTransitionTime].flatMap((time) =>
    time === undefined ? [] : Date.parse(time),
  );
  return { kind: "Steady", sinceMs: Math.max(0, ...times, ...disturbancesMs) };
}

function readyNames(pods: readonly Pod[]): readonly string[] {
  const ready = pods.filter((pod) => readySinceMs(pod) !== undefined);
  return ready.flatMap(({ metadata }) => metadata?.name ?? []);
}

function measureData(
  { runtime, collection }: ObservedRuntime,
  figures: ClassFigures | undefined,
): Measurement | undefined {
  if (collection === undefined) return undefined;
  const { backgroundDelayMs: _ofFunctions, ...goals } = goalsOf(
    undefined,
    runtime.spec.requirements,
  );
  const calls = figures?.calls.get("");
  // Gateways count late calls for functions only, so the data is judged by its p95 latency.
  const { slowRps: _slowRps, ...seen } = calls ?? {};
  const { nodes } = effectiveOdgmCollection(collection.spec);
  const pods = dataPods(collection, nodes);
  const usage = figures === undefined ? {} : sumPods(pods, figures.pods);
  const cpus = pods.map((pod) => figures?.pods.get(pod)?.cpuMillicores ?? 0);
  return {
    name: DATA_NAME,
    goals,
    seen: calls === undefined ? undefined : seen,
    usage,
    verdicts: calls === undefined ? [] : judgeGoals(goals, seen, nodes),
    readyPods: nodes,
    busiestMillicores: Math.max(0, ...cpus),
    isEnforced: false,
  };
}

/** Names of the pods that hold the collection. */
export function dataPods(collection: OdgmCollection, nodes: number): readonly string[] {
  const { namespace = "" } = collection.metadata;
  const { statefulSet } = collectionNames(namespace, podOwnerName(collection));
  return Array.from({ length: nodes }, (_, ordinal) => `${statefulSet}-${ordinal}`);
}
