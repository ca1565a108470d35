// What would suit a class besides the pods of its functions: cpu and memory of a pod, replicas and
// partitions of its data. These are told and never carried out.

import type { EnforcementDimension } from "#api/oaas/v1alpha1/index.ts";

import type { PodFigures } from "./figures.ts";
import { tidy } from "./judge.ts";

/** A number with its reason. */
export interface Recommendation {
  readonly dimension: EnforcementDimension;
  readonly target: number;
  readonly basis: string;
}

const CPU_ROOM = 1.3;
const CPU_STEP = 10;
const MEMORY_ROOM = 1.2;
const MEMORY_STEP = 16 * 1024 * 1024;
const MEBIBYTE = 1024 * 1024;
/** A data pod uses one core: from here on calls wait for it. */
const DATA_CORE_MILLICORES = 700;
const DATA_REPLICAS_MAX = 5;

/** Requests for one pod, by what all of them use. */
export function recommendRequests(
  { cpuMillicores, memoryBytes }: PodFigures,
  pods: number,
): readonly Recommendation[] {
  if (pods === 0) return [];
  const found: Recommendation[] = [];
  if (cpuMillicores !== undefined) {
    const each = cpuMillicores / pods;
    found.push({
      dimension: "FunctionCpu",
      target: Math.max(1, Math.ceil((each * CPU_ROOM) / CPU_STEP)) * CPU_STEP,
      basis: `a pod uses ${tidy(each)}m, and 30 % of room`,
    });
  }
  if (memoryBytes !== undefined) {
    const each = memoryBytes / pods;
    found.push({
      dimension: "FunctionMemory",
      target: Math.max(1, Math.ceil((each * MEMORY_ROOM) / MEMORY_STEP)) * MEMORY_STEP,
      basis: `a pod uses ${Math.ceil(each / MEBIBYTE)}Mi, and 20 % of room`,
    });
  }
  return found;
}

/** What is known of the data. */
export interface DataInput {
  readonly replicas: number;
  readonly partitions: number;
  readonly nodes: number;
  /** Raft and Mst may have more than one replica. */
  readonly isReplicated: boolean;
  /** What the class shall reach. */
  readonly availability: number | undefined;
  /** Share of time in which one node of the environment is there. */
  readonly nodeAvailability: number;
  readonly pods: PodFigures;
}

/** Replicas by the goal of availability, partitions by the load of the data pods. */
export function recommendData(data: DataInput): readonly Recommendation[] {
  const { availability, nodeAvailability, nodes, partitions, pods } = data;
  const found: Recommendation[] = [];
  if (availability !== undefined) {
    const target = replicasFor(availability, nodeAvailability);
    const why = `availability ${availability} on nodes of ${nodeAvailability}`;
    const how = target > 1 && !data.isReplicated ? "; needs shardType Raft or Mst" : "";
    found.push({ dimension: "DataReplicas", target, basis: why + how });
  }
  if (nodes === 0) return found;
  const each = pods.cpuMillicores === undefined ? undefined : pods.cpuMillicores / nodes;
  if (each !== undefined && each >= DATA_CORE_MILLICORES) {
    const basis = `a data pod uses ${tidy(each)}m of one core; spread them over more data pods`;
    found.push({ dimension: "Partitions", target: partitions * 2, basis });
  } else if (partitions < nodes) {
    const basis = `${nodes} data pods: one partition for each`;
    found.push({ dimension: "Partitions", target: nodes, basis });
  } else if (each !== undefined) {
    const basis = `a data pod uses ${tidy(each)}m of one core`;
    found.push({ dimension: "Partitions", target: partitions, basis });
  }
  return found;
}

/** Fewest replicas of which enough are there; a Raft group needs its majority. */
function replicasFor(goal: number, node: number): number {
  for (let replicas = 1; replicas < DATA_REPLICAS_MAX; replicas += 2) {
    if (majorityShare(replicas, node) >= goal) return replicas;
  }
  return DATA_REPLICAS_MAX;
}

/** Share of time in which a majority of so many replicas is there. */
function majorityShare(replicas: number, node: number): number {
  let share = 0;
  let ways = 1;
  for (let away = 0; away * 2 < replicas; away += 1) {
    share += ways * node ** (replicas - away) * (1 - node) ** away;
    ways = (ways * (replicas - away)) / (away + 1);
  }
  return share;
}
