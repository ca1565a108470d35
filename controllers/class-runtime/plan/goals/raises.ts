// Decides on the requests of a class's functions and on the shape of its data. A step is first
// written to the record and to status (raised.ts), and applied by the next reconcile pass.

import { ANNOTATIONS, LABELS, labelValue, REASONS } from "#api/meta/index.ts";
import type { NfrDecision } from "#api/oaas/v1alpha1/index.ts";
import { effectiveClassRuntime, effectiveEnforcement } from "#api/oaas/v1alpha1/index.ts";

import { functionChildName } from "../../render/names.ts";
import { judgeWorkload } from "../../status/workload.ts";
import type { FunctionPlan, ObservedRuntime } from "../observed.ts";
import { describeBudget, podsOf, roomOf, type Amounts } from "./budget.ts";
import { pacesOf, type ClassGoals } from "./class-goals.ts";
import type { DataShape } from "./data.ts";
import { dataSteadySinceMs, proposeData } from "./data-input.ts";
import { lagOf } from "./figures.ts";
import { formatTime } from "./memory.ts";
import { DATA_NAME, entryOf, newestEntries, raisedOf } from "./raised.ts";
import {
  POD_RESOURCES,
  proposeRequest,
  REQUEST_DIMENSIONS,
  requestOf,
  REVERTED_TTL_MS,
} from "./requests.ts";
import { chooseStep, type Proposal, type StepChoice } from "./steps.ts";

/** The parts of this pass's plan that {@link planRaises} reads. */
export interface RaiseInput {
  /** The functions before their requests were raised. */
  readonly unraised: readonly FunctionPlan[];
  /** The functions as they are applied. */
  readonly functions: readonly FunctionPlan[];
  /** The data as it is applied; undefined for a class without data. */
  readonly data: DataShape | undefined;
  readonly goals: ClassGoals;
  /** True if this pass applies nothing, or not the pods of the class's code. */
  readonly isHalted: boolean;
  readonly nowMs: number;
}

/** The result of {@link planRaises}. */
export interface RaisePlan extends StepChoice {
  readonly proposals: readonly Proposal[];
  /** The content of the record, including `step`. */
  readonly raised: readonly NfrDecision[];
  /**
   * The recent steps that status does not show yet. The framework plans again after it has written
   * the record, so `step` is already undefined when status is computed.
   */
  readonly unreported: readonly NfrDecision[];
  /** Describes the requests and the budget; undefined without a budget. */
  readonly budget: string | undefined;
  readonly nowMs: number;
}

/**
 * Age up to which a step counts as recent. If status lacks an older step, that step was reported
 * before the status was lost.
 */
const RECENT_MS = 60_000;
const NO_USAGE = "Prometheus has no usage of its ready pods";
const NO_ROOM: ReadonlySet<string> = new Set([REASONS.Unschedulable, REASONS.QuotaExceeded]);

/** Proposes a value for each dimension, and makes at most one step in an enforced one. */
export function planRaises(observed: ObservedRuntime, input: RaiseInput): RaisePlan {
  const { spec, status } = observed.runtime;
  const { functions, data, goals, nowMs } = input;
  const { mode, dimensions } = effectiveEnforcement(spec.enforcement);
  const pods = { functions, nodes: data?.nodes ?? 0 };
  const room = roomOf(observed, pods);
  const before = raisedOf(observed);
  const proposals =
    mode === "Disabled"
      ? []
      : [
          ...(data === undefined ? [] : proposeData(observed, goals, data, room)),
          ...functions.flatMap((fn) => proposeRequests(observed, fn, { ...input, room, before })),
        ];
  const isActing = mode === "Enforce" && !input.isHalted;
  const choice = chooseStep({
    nowMs,
    lagMs: lagOf(goals.figures),
    pace: pacesOf(spec.enforcement).down,
    proposals: proposals.filter(({ dimension }) => isActing && dimensions.includes(dimension)),
    pending: status?.nfr?.pending ?? [],
    steadySinceMs: isActing ? steadySinceMs(observed, input, before) : undefined,
  });
  // While the spec is not applied, it must not remove entries from the record.
  const kept = input.isHalted ? before : keptEntries(observed, input, before);
  const raised = newestEntries(choice.step === undefined ? kept : [...kept, choice.step]);
  const unreported = raised.filter(
    (entry) =>
      isRecentStep(entry, nowMs) && entryOf(status?.nfr?.applied, entry)?.time !== entry.time,
  );
  return {
    ...choice,
    proposals,
    raised,
    unreported,
    budget: describeBudget(observed, pods),
    nowMs,
  };
}

function isRecentStep({ previous, time = "" }: NfrDecision, nowMs: number): boolean {
  return previous !== undefined && nowMs - Date.parse(time) < RECENT_MS;
}

function proposeRequests(
  observed: ObservedRuntime,
  fn: FunctionPlan,
  input: RaiseInput & { readonly room: Amounts; readonly before: readonly NfrDecision[] },
): readonly Proposal[] {
  const { name } = fn.spec;
  const measured = input.goals.functions.find((one) => one.name === name);
  const unraised = input.unraised.find((one) => one.spec.name === name);
  if (fn.scale === undefined || measured === undefined || unraised === undefined) return [];
  const { mode, dimensions } = effectiveEnforcement(observed.runtime.spec.enforcement);
  const { up, down } = pacesOf(observed.runtime.spec.enforcement);
  const { cpuMillicores: cpu, memoryBytes: memory } = measured.usage;
  return POD_RESOURCES.flatMap((resource): readonly Proposal[] => {
    const total = resource === "cpu" ? cpu : memory;
    const { request, limit } = requestOf(fn, resource);
    const last = entryOf(input.before, { name, dimension: REQUEST_DIMENSIONS[resource] });
    const proposal = proposeRequest({
      name,
      resource,
      nowMs: input.nowMs,
      usage: total === undefined ? undefined : total / measured.readyPods,
      current: request,
      min: requestOf(unraised, resource).request,
      limit,
      room: input.room[resource] / podsOf(observed, fn),
      deltaPercent: { up: up.deltaPercent, down: down.deltaPercent },
      last,
      noRoom: last === undefined ? undefined : lackOfRoom(observed, name),
    });
    const dimension = REQUEST_DIMENSIONS[resource];
    if (proposal === undefined) {
      const unknown = { name, dimension, current: request, wanted: request, basis: NO_USAGE };
      return mode === "Enforce" && dimensions.includes(dimension) ? [unknown] : [];
    }
    // Pods that are rolled back or frozen keep their template, which a step would not change.
    const isPinned =
      (fn.rollback ?? fn.blockedRollback) !== undefined || fn.spec.state === "Frozen";
    return [isPinned ? { ...proposal, step: undefined } : proposal];
  });
}

/** Why an unfinished rollout of the function finds no room for its pods, if that is so. */
function lackOfRoom(
  { runtime, deployments, pods }: ObservedRuntime,
  name: string,
): string | undefined {
  const deployment = deployments.get(functionChildName(runtime, "Deployment", name));
  const { updatedReplicas = 0, replicas = 0 } = deployment?.status ?? {};
  if (updatedReplicas >= replicas) return undefined;
  const own = pods.filter((pod) => pod.metadata?.labels?.[LABELS.function] === labelValue(name));
  const { trouble } = judgeWorkload(deployment, own);
  return trouble !== undefined && NO_ROOM.has(trouble.reason) ? trouble.message : undefined;
}

/**
 * The time of the class's last change; undefined during an edit, a rollout, a trial or a move of
 * data.
 */
function steadySinceMs(
  { runtime, collection }: ObservedRuntime,
  { functions, data, goals }: RaiseInput,
  before: readonly NfrDecision[],
): number | undefined {
  const isEdited = runtime.status?.acceptedGeneration !== runtime.metadata.generation;
  if (isEdited || functions.some(({ canary }) => canary !== undefined)) return undefined;
  const asleep = functions
    .filter(({ sleep }) => sleep?.state === "Asleep")
    .map(({ spec }) => spec.name);
  const ofFunctions = goals.functions.map(({ name, state, decision, isEnforced }) => {
    if (state === undefined || asleep.includes(name)) return 0;
    const { trial, changedMs = 0 } = (isEnforced ? decision?.memory : undefined) ?? {};
    return state.kind === "Steady" && trial === undefined
      ? Math.max(state.sinceMs, changedMs)
      : undefined;
  });
  const times = [
    ...ofFunctions,
    data === undefined ? 0 : dataSteadySinceMs(collection, data),
    ...before.map(({ time }) => (time === undefined ? 0 : Date.parse(time))),
  ];
  return times.every((time) => time !== undefined) ? Math.max(...times) : undefined;
}

/**
 * The entries that the spec has not reached. Partitions that the package has planned are added,
 * because a package that is created again may plan fewer than its retained data has.
 */
function keptEntries(
  { runtime }: ObservedRuntime,
  { unraised, data, nowMs }: RaiseInput,
  before: readonly NfrDecision[],
): readonly NfrDecision[] {
  const { partitions = 0, replicas = 0 } = effectiveClassRuntime(runtime.spec).collection ?? {};
  const isPlanned = runtime.metadata.annotations?.[ANNOTATIONS.plannedPartitions] === "true";
  const kept = before.filter((entry) => {
    const { name, dimension, target, reverted, time = "" } = entry;
    if (dimension === "Partitions")
      return target > partitions || (isPlanned && target === partitions);
    if (dimension === "DataReplicas")
      return target > replicas && target <= (data?.replicas ?? target);
    const fn = unraised.find(({ spec }) => spec.name === name);
    if (fn === undefined) return false;
    // A step back to the spec's request stays until it has been reported.
    if (isRecentStep(entry, nowMs)) return true;
    if (reverted === true && nowMs - Date.parse(time) < REVERTED_TTL_MS) return true;
    return target > requestOf(fn, dimension === "FunctionCpu" ? "cpu" : "memory").request;
  });
  const setting = { name: DATA_NAME, dimension: "Partitions" } as const;
  if (!isPlanned || entryOf(kept, setting) !== undefined) return kept;
  const basis = "planned by the package";
  return [...kept, { ...setting, target: partitions, basis, time: formatTime(nowMs) }];
}
