// Computes the calls per second that each stage of a class can serve, and the pods that a goal
// needs. Pods follow Little's law: calls in flight are the rate times the run time. Gateways and
// disks are not modelled.

import type { NfrStage } from "#api/oaas/v1alpha1/index.ts";
import { PARTITION_METHOD_RPS, PARTITION_RPS } from "#api/workload/oaas/programs/odgm-sizing.ts";
import { counted } from "#controllers/objects/index.ts";

import { formatFigure } from "./judge.ts";
import type { Mark } from "./replicas.ts";

/** One limit, as status shows it, with its rate as a number. */
export interface Stage extends Pick<NfrStage, "stage" | "basis" | "message"> {
  readonly rps: number;
}

/** The estimates and settings of one pod of a function; undefined where they are unknown. */
export interface PodModel {
  readonly runMs: number | undefined;
  readonly cpuMs: number | undefined;
  /** `scale.concurrency`. */
  readonly concurrency: number | undefined;
  /** The CPU that the pod can use. */
  readonly millicores: number;
  readonly requestedMillicores: number;
}

/** A pod is planned to use this share of its CPU, because calls queue as it nears all of it. */
const CPU_UTILIZATION = 0.7;
/** Pods are given up only if this many times the need fits the rest, so noise moves none. */
const KEEP_FACTOR = 1.15;
/** Just below the 745 keyed writes on one object with three members; docs/benchmarks/classes.md. */
const RAFT_OBJECT_RPS = 700;

/** The stages of `pods` pods. `limit` is the load at which they last needed another one. */
export function podStages(model: PodModel, pods: number, limit?: Mark): readonly Stage[] {
  return [
    concurrencyStage(model, pods) ?? limitStage(model, pods, limit),
    cpuStage(model, pods),
  ].filter((stage) => stage !== undefined);
}

/** The stage of `scale.concurrency`; undefined without it, or before the first estimate. */
export function concurrencyStage(model: PodModel, pods: number): Stage | undefined {
  const { concurrency, runMs } = model;
  if (concurrency === undefined || runMs === undefined) return undefined;
  const each = `${counted(concurrency, "call")} of ${formatFigure(runMs)} ms at once`;
  const rps = (pods * concurrency * 1_000) / runMs;
  const message = `${counted(pods, "pod")}, each with ${each}`;
  return { stage: "Concurrency", basis: "Estimated", rps, message };
}

function limitStage({ runMs }: PodModel, pods: number, limit: Mark | undefined): Stage | undefined {
  if (limit?.okRps === undefined || limit.okRps === 0) return undefined;
  const podRps = limit.okRps / limit.pods;
  const slots = runMs === undefined ? undefined : Math.max(1, Math.floor((podRps * runMs) / 1_000));
  const advice = slots === undefined ? "" : `; set scale.concurrency to ${slots}`;
  const message = `${counted(pods, "pod")}, each full at ${formatFigure(podRps)} calls/s${advice}`;
  return { stage: "Concurrency", basis: "Measured", rps: pods * podRps, message };
}

function cpuStage(model: PodModel, pods: number): Stage | undefined {
  const { cpuMs, millicores, requestedMillicores } = model;
  if (cpuMs === undefined) return undefined;
  const open = millicores - requestedMillicores;
  const message =
    `${counted(pods, "pod")} of ${millicores}m, ${formatFigure(cpuMs)} ms of CPU per call` +
    (open > 0 ? `; ${open}m of each are not requested, so not reserved` : "");
  const rps = (pods * millicores * CPU_UTILIZATION) / cpuMs;
  return { stage: "Cpu", basis: "Estimated", rps, message };
}

/**
 * The pods for `goalRps`; undefined without an estimate. CPU is also sized for `presentRps`, since
 * calls in flight show a lack of it only once it is too late. `kept` is the last result.
 */
export function podsFor(
  model: PodModel,
  { goalRps, presentRps }: { readonly goalRps: number; readonly presentRps: number },
  kept = 0,
): number | undefined {
  const needs = podStages(model, 1).map(
    ({ stage, rps }) => (stage === "Cpu" ? Math.max(goalRps, presentRps) : goalRps) / rps,
  );
  if (needs.length === 0) return undefined;
  const need = Math.max(...needs);
  return Math.max(1, Math.ceil(need), Math.min(kept, Math.ceil(need * KEEP_FACTOR)));
}

/** The stage of `maxConcurrency`, which holds for each caller. Function pods do not raise it. */
export function callersStage(callers: number, limit: number, runMs: number): Stage {
  const each = `maxConcurrency ${limit} and calls of ${formatFigure(runMs)} ms`;
  const message = `${counted(callers, "caller")} with ${each}`;
  const rps = (callers * limit * 1_000) / runMs;
  return { stage: "MaxConcurrency", basis: "Estimated", rps, message };
}

/** The stage of one object whose calls run one at a time. */
export function objectStage(runMs: number, isRaft: boolean): Stage {
  const rps = 1_000 / runMs;
  const message = `calls of ${formatFigure(runMs)} ms wait for their turn on one object`;
  return isRaft && rps > RAFT_OBJECT_RPS
    ? { stage: "Object", basis: "Assumed", rps: RAFT_OBJECT_RPS, message }
    : { stage: "Object", basis: "Estimated", rps, message };
}

/**
 * The stage of the data. `servedRps` is the most that it has served, and `fullRps` the rate that
 * would fill the CPU of its busiest pod. Light load underrates that, so it only raises the stage.
 */
export function dataStage(
  data: { readonly partitions: number; readonly nodes: number; readonly hasMethods: boolean },
  goalRps: number,
  { servedRps, fullRps }: { readonly servedRps: number; readonly fullRps: number },
): Stage {
  const { partitions, nodes, hasMethods } = data;
  const shape = `${counted(partitions, "partition")} on ${counted(nodes, "data pod")}`;
  const each = hasMethods ? PARTITION_METHOD_RPS : PARTITION_RPS;
  const rps = each * Math.min(partitions, nodes);
  const byCpu = fullRps * CPU_UTILIZATION;
  if (servedRps > Math.max(rps, byCpu)) {
    return { stage: "Data", basis: "Measured", rps: servedRps, message: shape };
  }
  if (byCpu > rps) return { stage: "Data", basis: "Estimated", rps: byCpu, message: shape };
  const advice = rps < goalRps ? `; the goal needs ${Math.ceil(goalRps / each)} of each` : "";
  return { stage: "Data", basis: "Assumed", rps, message: shape + advice };
}
