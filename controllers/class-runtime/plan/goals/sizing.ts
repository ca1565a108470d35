// Sizes one function for its throughput goal: updates its estimate, lists its stages, and finds the
// pods that the goal needs and the limits that keep it out of reach.

import type { Pod } from "kubernetes-types/core/v1.js";

import { utf8Encode } from "#api/base/index.ts";
import { REASONS, sha256Hex } from "#api/meta/index.ts";
import type {
  FunctionBinding,
  FunctionRequirements,
  NfrEstimate,
} from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmCollection, functionScale } from "#api/oaas/v1alpha1/index.ts";
import { counted, podTrouble, present } from "#controllers/objects/index.ts";

import { functionChildName } from "../../render/names.ts";
import { readySinceMs } from "../../status/workload.ts";
import type { FunctionPlan, ObservedRuntime } from "../observed.ts";
import { revisionOf } from "../replica-sets.ts";
import { DEFAULT_PODS_MAX, minOf } from "../scale.ts";
import { callersStage, concurrencyStage, objectStage, podsFor, podStages } from "./capacity.ts";
import type { PodModel, Stage } from "./capacity.ts";
import { learn } from "./estimate.ts";
import { lagOf, type CallFigures, type ClassFigures, type PodFigures } from "./figures.ts";
import { formatFigure } from "./judge.ts";
import { formatTime, readMemory } from "./memory.ts";
import { STARTING_MS_MAX, type PodState } from "./replicas.ts";
import { requestOf } from "./requests.ts";
import { runRpsOf, sampleOf, turnMsOf } from "./sample.ts";

/** The observations of one function. */
export interface SizingInput {
  readonly figures: ClassFigures | undefined;
  readonly bindings: readonly FunctionBinding[];
  readonly nowMs: number;
  readonly seen: CallFigures | undefined;
  readonly usage: PodFigures;
  readonly pods: readonly Pod[];
  /** Absent for a function without a Deployment. */
  readonly state?: PodState;
  /** The most pods that it may have; undefined if the operator does not decide that. */
  readonly max?: number | undefined;
}

/** The capacity of one function beside its goal. */
export interface Sizing {
  /** Its own goal or its share of the class's, whichever is higher. */
  readonly goalRps: number;
  /** Its own goal; 0 without one. */
  readonly ownRps: number;
  readonly estimate: NfrEstimate;
  readonly concurrency: number | undefined;
  readonly stages: readonly Stage[];
  /** The pods for the goal, before any bound, and why; undefined without an estimate. */
  readonly need: { readonly wanted: number; readonly why: string } | undefined;
  /** Limits that the estimate predicts. A served goal refutes them. */
  readonly limits: readonly string[];
  /** Limits that hold calls or pods back right now. */
  readonly obstacles: readonly string[];
  /** The ready pods, or the planned ones while some are being replaced. */
  readonly pods: number;
  /** Identifies the version and the settings for which a proof holds. */
  readonly version: string;
  /** True if the last minute's rates are those of the present version, settings and minimum. */
  readonly isCurrent: boolean;
  /** True if they are also those of the present pods. */
  readonly isSettled: boolean;
}

const CORE = 1_000;
const RATE_WINDOW_MS = 60_000;
/** Keeps an absurd need within its 32-bit field of status. */
const PODS_MAX = 1_000_000;

/** Sizes the function; undefined if it has no throughput goal, or if goals are Disabled. */
export function sizeFunction(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  input: SizingInput,
): Sizing | undefined {
  const { spec, status } = observed.runtime;
  const { name } = fn.spec;
  const ownRps = fn.spec.requirements?.throughputRps ?? 0;
  const classRps = spec.requirements?.throughputRps ?? 0;
  if (Math.max(ownRps, classRps) <= 0 || spec.enforcement?.mode === "Disabled") return undefined;
  const callers = callersOf(observed, input.bindings);
  const estimate = estimateOf(observed, fn, input, callers);
  const model = modelOf(fn, estimate);
  const goalRps = Math.max(ownRps, classRps * Number(estimate.share ?? 1));
  const needed = podsFor(model, { goalRps, presentRps: runRpsOf(input.seen) }, estimate.pods);
  // Without figures the present rate is unknown, so the need does not fall.
  const kept = input.figures === undefined ? (estimate.pods ?? 0) : 0;
  const pods = needed === undefined ? undefined : Math.min(Math.max(needed, kept), PODS_MAX);
  const minimum = fn.scale ? minOf(fn.scale) : Math.max(1, functionScale(fn.spec).min ?? 1);
  const { limit, trial } = readMemory(status?.nfr, name);
  const shared = sharedStages(observed, fn, input, { callers, runMs: model.runMs });
  const tooLow = (kind: Stage["stage"]): readonly string[] =>
    shared
      .filter(({ stage, rps }) => stage === kind && rps < goalRps)
      .map(({ rps, message }) => `${message}: ${formatFigure(rps)} calls/s, ${goalOf(goalRps)}`);
  const { setup, ...proof } = setupOf(observed, fn, input, { estimate, minimum });
  return {
    goalRps,
    ownRps,
    estimate: present({ ...estimate, ...setup, pods }),
    concurrency: model.concurrency,
    stages: [...podStages(model, minimum, trial === undefined ? limit : undefined), ...shared],
    need: pods === undefined ? undefined : { wanted: pods, why: whyOf(model, pods, goalRps) },
    limits: [...boundOf(observed, fn, input.max, { model, goalRps }), ...tooLow("MaxConcurrency")],
    obstacles: [...tooLow("Object"), ...unscheduled(input, pods ?? minimum)],
    ...proof,
  };
}

/** What a proof depends on, and since when it has been as it is. */
function setupOf(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  input: SizingInput,
  { estimate, minimum }: { readonly estimate: NfrEstimate; readonly minimum: number },
) {
  const version = fingerprint([
    versionOf(observed, fn),
    fn.maxConcurrency,
    functionScale(fn.spec).concurrency,
    otherGoalsOf(fn.spec.requirements),
    otherGoalsOf(observed.runtime.spec.requirements),
  ]);
  const pods = Math.max(minimum, readyCount(input));
  // The old version serves during a rollout, so its end is a change too.
  const isFrozen = input.state?.kind === "Frozen";
  const setup = fingerprint([version, minimum, isFrozen]);
  const since = (isSame: boolean, time = ""): number =>
    isSame && Date.parse(time) <= input.nowMs ? Date.parse(time) : input.nowMs;
  const setupMs = since(estimate.setup === setup, estimate.setupTime);
  const podsMs = since(estimate.presentPods === pods, estimate.podsTime);
  const isCurrent = !isFrozen && isMeasuredSince(input.figures, setupMs);
  const times = { setupTime: formatTime(setupMs), podsTime: formatTime(podsMs) };
  return {
    setup: { setup, presentPods: pods, ...times },
    pods,
    version,
    isCurrent,
    isSettled: isCurrent && isSettled(input, podsMs),
  };
}

/** A short digest of these values. */
export function fingerprint(values: readonly unknown[]): string {
  return sha256Hex(utf8Encode(JSON.stringify(values))).slice(0, 16);
}

/** The goals within which a throughput goal must be served. */
export function otherGoalsOf(asked: FunctionRequirements | undefined): readonly unknown[] {
  return [asked?.latencyMs, asked?.availability, asked?.backgroundDelayMs];
}

function versionOf({ runtime, deployments }: ObservedRuntime, fn: FunctionPlan): string {
  const deployment = deployments.get(functionChildName(runtime, "Deployment", fn.spec.name));
  if (deployment !== undefined) return String(revisionOf(deployment));
  const { requirements: _goals, ...spec } = fn.spec;
  return fingerprint([spec]);
}

function estimateOf(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  input: SizingInput,
  callers: number | undefined,
): NfrEstimate {
  const { name } = fn.spec;
  const { figures, bindings, state } = input;
  const before = observed.runtime.status?.nfr?.estimates?.find((one) => one.name === name) ?? {
    name,
  };
  // During a rollout the calls may be those of a version that is then rolled back.
  if (figures === undefined || state?.kind === "Frozen") return before;
  const readyPods = readyCount(input);
  const { concurrency = Infinity } = functionScale(fn.spec);
  const slots = Math.min(
    state === undefined ? Infinity : Math.max(1, readyPods) * concurrency,
    fn.maxConcurrency === 0 ? Infinity : fn.maxConcurrency * (callers ?? Infinity),
  );
  const cpuMillicores = isSettled(input) ? input.usage.cpuMillicores : undefined;
  const { millicores } = modelOf(fn, before);
  const round = { figures, bindings, cpuMillicores, readyPods, millicores, slots };
  return learn(before, sampleOf(round), versionOf(observed, fn));
}

function modelOf(fn: FunctionPlan, { runMs, cpuMs }: NfrEstimate): PodModel {
  const { request, limit: written } = requestOf(fn, "cpu");
  // Kubernetes reads a limit of zero as none.
  const limit = written === 0 ? Infinity : written;
  const isOneCore = limit === Infinity || fn.spec.provision?.code !== undefined;
  return {
    runMs: runMs === undefined ? undefined : Number(runMs),
    cpuMs: cpuMs === undefined ? undefined : Number(cpuMs),
    concurrency: functionScale(fn.spec).concurrency,
    millicores: isOneCore ? Math.min(limit, CORE) : limit,
    requestedMillicores: request,
  };
}

/** The stages that more pods of the function do not raise. */
function sharedStages(
  { collection }: ObservedRuntime,
  { maxConcurrency }: FunctionPlan,
  { figures, bindings }: SizingInput,
  { callers, runMs }: Record<"callers" | "runMs", number | undefined>,
): readonly Stage[] {
  if (runMs === undefined) return [];
  const turnMs = figures && turnMsOf(figures, bindings, runMs);
  return [
    ...(maxConcurrency === 0 || callers === undefined
      ? []
      : [callersStage(callers, maxConcurrency, runMs)]),
    ...(turnMs === undefined ? [] : [objectStage(turnMs, collection?.spec.shardType === "Raft")]),
  ];
}

/** The most pods that call the function: gateways if it is stateless, else data pods. */
function callersOf(
  { collection, grid, gatewayCount }: ObservedRuntime,
  bindings: readonly FunctionBinding[],
): number | undefined {
  const isDirect = ({ stateless }: FunctionBinding) => stateless === true || !collection;
  const gateways = bindings.some(isDirect) ? gatewayCount : 0;
  if (gateways === undefined) return undefined;
  const holder = bindings.every(isDirect) ? undefined : (grid ?? collection);
  const callers = gateways + (holder ? effectiveOdgmCollection(holder.spec).nodes : 0);
  return callers === 0 ? undefined : callers;
}

/** The bound that is below the need. CPU is left out, because light load overrates its cost. */
function boundOf(
  { runtime }: ObservedRuntime,
  fn: FunctionPlan,
  max: number | undefined,
  { model, goalRps }: { readonly model: PodModel; readonly goalRps: number },
): readonly string[] {
  const needed = Math.ceil(goalRps / (concurrencyStage(model, 1)?.rps ?? Infinity));
  if (max === undefined || needed <= max) return [];
  const needs = `needs ${counted(needed, "pod")} for ${formatFigure(goalRps)} calls/s, but`;
  const { budget, maxReplicas } = runtime.spec.constraints ?? {};
  if (max === maxReplicas) return [`${needs} constraints.maxReplicas is ${max}`];
  const isBudget = budget !== undefined && max < (functionScale(fn.spec).max ?? DEFAULT_PODS_MAX);
  return [`${needs} ${isBudget ? "constraints.budget allows" : "scale.max is"} ${max}`];
}

function unscheduled(input: SizingInput, needed: number): readonly string[] {
  const stuck = input.pods.find((pod) => {
    const scheduled = pod.status?.conditions?.find(({ type }) => type === "PodScheduled");
    const waitedMs = input.nowMs - Date.parse(scheduled?.lastTransitionTime ?? "");
    return podTrouble(pod)?.reason === REASONS.Unschedulable && waitedMs >= STARTING_MS_MAX;
  });
  if (stuck === undefined || readyCount(input) >= needed) return [];
  return [`needs ${counted(needed, "pod")}, but no node has room: ${podTrouble(stuck)?.message}`];
}

function whyOf(model: PodModel, pods: number, goalRps: number): string {
  const [lowest] = podStages(model, pods).toSorted((a, b) => a.rps - b.rps);
  const rps = formatFigure(lowest?.rps ?? 0);
  return `estimated ${rps} calls/s, ${goalOf(goalRps)}: ${lowest?.message}`;
}

function goalOf(goalRps: number): string {
  return `goal ${formatFigure(goalRps)}`;
}

function readyCount({ pods }: SizingInput): number {
  return pods.filter((pod) => readySinceMs(pod) !== undefined).length;
}

function isSettled({ state, figures }: SizingInput, changedMs = -Infinity): boolean {
  if (state !== undefined && state.kind !== "Steady") return false;
  return isMeasuredSince(figures, Math.max(changedMs, state?.sinceMs ?? -Infinity));
}

function isMeasuredSince(figures: ClassFigures | undefined, sinceMs: number): boolean {
  return figures !== undefined && figures.atMs - sinceMs >= RATE_WINDOW_MS + lagOf(figures);
}
