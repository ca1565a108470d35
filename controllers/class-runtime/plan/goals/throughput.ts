// Judges the throughput goals of a class. An estimate never meets a goal: this version must have
// served it for a minute within the other goals. If the same pods did, that is a proof, which
// outlasts the load. The class's goal counts all its calls, and a function's own goal only its own.

import type { ClassRuntimeSpec, NfrCapacity } from "#api/oaas/v1alpha1/index.ts";
import type { NfrEstimate, NfrProof } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import type { ObservedRuntime } from "../observed.ts";
import { dataStage, type Stage } from "./capacity.ts";
import { learn } from "./estimate.ts";
import { sumCalls, type ClassFigures } from "./figures.ts";
import { formatFigure, judgeGoals } from "./judge.ts";
import type { Measurement } from "./measurement.ts";
import { decimal } from "./memory.ts";
import { DATA_NAME } from "./raised.ts";
import { amountOf } from "./requests.ts";
import { BUSY_MILLICORES, servedRpsOf } from "./sample.ts";
import { fingerprint, otherGoalsOf } from "./sizing.ts";

/** The state of the throughput goals. Each text is a part of the message of NfrMet. */
export interface Throughput {
  readonly capacity: NfrCapacity | undefined;
  readonly estimates: readonly NfrEstimate[];
  /** The proof of the class's goal. */
  readonly served: NfrProof | undefined;
  readonly proven: readonly string[];
  readonly unproven: readonly string[];
  readonly outOfReach: readonly string[];
}

interface Evaluation {
  readonly functions: readonly Measurement[];
  readonly data: Measurement | undefined;
  readonly figures: ClassFigures | undefined;
}

/** A stage with its subject, and the calls per second that its goals ask of it. */
interface Loaded extends Stage {
  readonly name: string;
  readonly goalRps: number;
}

/** True if calls of the class may run code on its objects. */
export function hasMethods({ resolvedClass, functions = [] }: ClassRuntimeSpec): boolean {
  if (functions.some(({ provision }) => provision?.code !== undefined)) return true;
  if (resolvedClass === undefined) return functions.length > 0;
  return (resolvedClass.functions ?? []).some(({ stateless }) => stateless !== true);
}

/** Judges the goals of the class and of its functions, and updates their proofs. */
export function judgeThroughput(observed: ObservedRuntime, evaluation: Evaluation): Throughput {
  const { spec } = observed.runtime;
  const classRps =
    spec.enforcement?.mode === "Disabled" ? 0 : (spec.requirements?.throughputRps ?? 0);
  const seenRps = servedRpsOf(sumCalls([...(evaluation.figures?.calls.values() ?? [])]));
  const { served, servedRps } = proveClass(observed, evaluation, { goalRps: classRps, seenRps });
  const functions = evaluation.functions.flatMap((one) => proveFunction(one) ?? []);
  const ofData = classRps > 0 ? dataEstimate(observed, evaluation, seenRps) : undefined;
  const stages = [
    ...functions.flatMap((fn) => fn.stages),
    ...dataStages(observed, classRps, {
      servedRps: Number(servedRps ?? 0),
      fullRps: ofData === undefined ? 0 : dataMillicoresOf(observed) / Number(ofData.cpuMs),
    }),
  ];
  // A function's stage limits the class in proportion to the function's share of the calls.
  const shares = new Map(functions.map(({ estimate }) => [estimate.name, estimate.share]));
  const ofClass = stages.map((one) => ({
    ...one,
    rps: one.rps / Number(shares.get(one.name) ?? 1),
    goalRps: classRps,
  }));
  const goals = [
    { prefix: "", goalRps: classRps, seenRps, servedRps, stages: ofClass },
    ...functions.map((fn) => fn.goal),
  ].filter(({ goalRps }) => goalRps > 0);
  const isClassProven = classRps <= 0 || servedRps !== undefined;
  return {
    capacity: capacityOf(stages),
    estimates: [...functions.map((fn) => fn.estimate), ...(ofData ? [ofData] : [])],
    served,
    proven: goals.filter((goal) => goal.servedRps !== undefined).map(describe),
    unproven: goals.filter((goal) => goal.servedRps === undefined).map(describe),
    outOfReach: functions.flatMap(({ goal, sizing }) => {
      const isProven = isClassProven && (goal.goalRps <= 0 || goal.servedRps !== undefined);
      const found = [...(isProven ? [] : sizing.limits), ...sizing.obstacles];
      return found.map((text) => goal.prefix + text);
    }),
  };
}

interface Rates {
  readonly goalRps: number;
  readonly seenRps: number;
}

interface Judgement {
  /** The rate that meets the goal: that of the proof, or else that of the last minute. */
  readonly servedRps?: string;
  readonly served?: NfrProof;
}

interface Goal extends Rates {
  readonly prefix: string;
  readonly servedRps: string | undefined;
  readonly stages: readonly Loaded[];
}

function describe({ prefix, goalRps, seenRps, servedRps, stages }: Goal): string {
  const goal = `goal ${goalRps}`;
  if (servedRps !== undefined) return `${prefix}served ${servedRps} calls/s, ${goal}`;
  const seen = `seen ${formatFigure(seenRps)}`;
  const lowest = lowestOf(stages);
  if (lowest === undefined) return `${prefix}no estimate yet, ${seen} calls/s, ${goal}`;
  const figure = `${lowest.basis.toLowerCase()} ${formatFigure(lowest.rps)} calls/s`;
  const cause = lowest.rps < goalRps ? ` (${lowest.name}: ${lowest.message})` : "";
  return `${prefix}${figure}, ${seen}, ${goal}${cause}`;
}

function proveFunction(measured: Measurement) {
  const { name, sizing, seen } = measured;
  if (sizing === undefined) return undefined;
  const rates = { goalRps: sizing.ownRps, seenRps: servedRpsOf(seen) };
  const now = { pods: sizing.pods, version: sizing.version };
  const { served, servedRps } = prove(sizing.estimate.served, now, rates, [measured]);
  const stages = sizing.stages.map((stage) => ({ ...stage, name, goalRps: sizing.goalRps }));
  const goal: Goal = { ...rates, prefix: `${name}: `, servedRps, stages };
  const estimate: NfrEstimate = present({ ...sizing.estimate, served });
  return { sizing, stages, goal, estimate };
}

function proveClass(
  { runtime }: ObservedRuntime,
  { functions, data }: Evaluation,
  rates: Rates,
): Judgement {
  const versions = functions.map(({ name, sizing }) => `${name} ${sizing?.version}`).join();
  const now = {
    pods: functions.reduce((sum, { sizing }) => sum + (sizing?.pods ?? 0), data?.readyPods ?? 0),
    version: fingerprint([versions, otherGoalsOf(runtime.spec.requirements)]),
  };
  const called = [...functions, ...(data ? [data] : [])].filter(
    ({ seen }) => servedRpsOf(seen) + (seen?.failedRps ?? 0) > 0,
  );
  return prove(runtime.status?.nfr?.served, now, rates, called);
}

/** True if the last minute's rate was served by the present version, within the other goals. */
function isSound({ goals, seen = {}, sizing }: Measurement): boolean {
  const verdicts = judgeGoals({ ...goals, throughputRps: undefined }, seen, 1);
  return (
    (sizing?.isCurrent ?? true) && verdicts.every(({ kind }) => kind === "Met" || kind === "Easy")
  );
}

/**
 * Keeps a proof while it holds, or else judges the last minute. That minute can meet the goal
 * without giving a proof, since a scaler may change the pods every minute under a steady load.
 */
function prove(
  before: NfrProof | undefined,
  now: Omit<NfrProof, "throughputRps">,
  { goalRps, seenRps }: Rates,
  called: readonly Measurement[],
): Judgement {
  if (goalRps <= 0) return {};
  const holds = before?.version === now.version && before.pods <= now.pods;
  if (holds && Number(before.throughputRps) >= goalRps)
    return { served: before, servedRps: before.throughputRps };
  const servedRps = decimal(seenRps);
  if (Number(servedRps) < goalRps || !called.every(isSound)) return {};
  const isSettled = called.every(({ sizing }) => sizing?.isSettled ?? true);
  return isSettled ? { served: { throughputRps: servedRps, ...now }, servedRps } : { servedRps };
}

/** The CPU of a call in the busiest data pod. The pods of a grid also serve other classes. */
function dataEstimate(
  { runtime, collection, grid }: ObservedRuntime,
  { data, figures }: Evaluation,
  seenRps: number,
): NfrEstimate | undefined {
  if (collection === undefined || grid !== undefined) return undefined;
  const { partitions, replicas, nodes } = effectiveOdgmCollection(collection.spec);
  const version = fingerprint([partitions, replicas, nodes]);
  const before = runtime.status?.nfr?.estimates?.find(
    (one) => one.name === DATA_NAME && one.version === version,
  );
  const millicores = data?.busiestMillicores ?? 0;
  if (figures === undefined || millicores < BUSY_MILLICORES || seenRps === 0) return before;
  const unknown = { runMs: undefined, share: undefined, isCpuBound: false };
  const sample = { ...unknown, atMs: figures.atMs, cpuMs: millicores / seenRps };
  return learn(before ?? { name: DATA_NAME }, sample, version);
}

/** A data pod works on one thread. Kubernetes takes a limit of 0 for none. */
function dataMillicoresOf({ collection }: ObservedRuntime): number {
  const limit = amountOf("cpu", collection?.spec.resources?.limits?.["cpu"] ?? 0);
  return limit > 0 ? Math.min(limit, 1_000) : 1_000;
}

function dataStages(
  { runtime: { spec }, collection, grid }: ObservedRuntime,
  goalRps: number,
  known: Parameters<typeof dataStage>[2],
): readonly Loaded[] {
  if (collection === undefined || goalRps <= 0) return [];
  const { partitions } = effectiveOdgmCollection(collection.spec);
  const { nodes } = effectiveOdgmCollection((grid ?? collection).spec);
  const shape = { partitions, nodes, hasMethods: hasMethods(spec) };
  return [{ ...dataStage(shape, goalRps, known), name: DATA_NAME, goalRps }];
}

function lowestOf(stages: readonly Loaded[]): Loaded | undefined {
  const asked = stages.filter(({ goalRps, rps }) => goalRps > 0 && Number.isFinite(rps));
  return asked.toSorted((a, b) => a.rps / a.goalRps - b.rps / b.goalRps)[0];
}

function capacityOf(stages: readonly Loaded[]): NfrCapacity | undefined {
  const write = ({ name, stage, rps, basis, message }: Loaded) =>
    ({ name, stage, throughputRps: decimal(rps), basis, message }) as const;
  const lowest = lowestOf(stages);
  return lowest && { bottleneck: write(lowest), stages: stages.map(write) };
}
