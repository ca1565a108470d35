// Recommends CPU and memory requests for a function's pods, and replicas and partitions for a
// class's data. Recommendations appear in status; the operator never applies them.

import type { EnforcementDimension } from "#api/oaas/v1alpha1/index.ts";

import type { PodFigures } from "./figures.ts";
import { formatFigure } from "./judge.ts";

/** A recommended value for one setting; `basis` gives the reason. */
export interface Recommendation {
  readonly dimension: EnforcementDimension;
  readonly target: number;
  readonly basis: string;
}

const CPU_HEADROOM = 1.3;
const CPU_STEP = 10;
const MEMORY_HEADROOM = 1.2;
const MEMORY_STEP = 16 * 1024 * 1024;
const MEBIBYTE = 1024 * 1024;
/** A data pod can use only one core. From this CPU usage on, more partitions are recommended. */
const DATA_CORE_MILLICORES = 700;
const DATA_REPLICAS_MAX = 5;

/** Recommends the requests of one pod: the average usage of the function's pods plus headroom. */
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
      target: Math.max(1, Math.ceil((each * CPU_HEADROOM) / CPU_STEP)) * CPU_STEP,
      basis: `a pod uses ${formatFigure(each)}m, and 30 % of room`,
    });
  }
  if (memoryBytes !== undefined) {
    const each = memoryBytes / pods;
    found.push({
      dimension: "FunctionMemory",
      target: Math.max(1, Math.ceil((each * MEMORY_HEADROOM) / MEMORY_STEP)) * MEMORY_STEP,
      basis: `a pod uses ${Math.ceil(each / MEBIBYTE)}Mi, and 20 % of room`,
    });
  }
  return found;
}

/** The settings and resource usage of a class's data pods. */
export interface DataInput {
  readonly replicas: number;
  readonly partitions: number;
  readonly nodes: number;
  /** True if the shard type allows more than one replica, as Raft and Mst do. */
  readonly isReplicated: boolean;
  /** The class's availability goal; undefined if it has none. */
  readonly availability: number | undefined;
  /** Share of the time that a single node of the environment is up. */
  readonly nodeAvailability: number;
  readonly pods: PodFigures;
}

/** Recommends replicas from the availability goal, and partitions from the data pods' CPU usage. */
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
    const usage = `a data pod uses ${formatFigure(each)}m of one core`;
    const basis = `${usage}; spread them over more data pods`;
    found.push({ dimension: "Partitions", target: partitions * 2, basis });
  } else if (partitions < nodes) {
    const basis = `${nodes} data pods: one partition for each`;
    found.push({ dimension: "Partitions", target: nodes, basis });
  } else if (each !== undefined) {
    const basis = `a data pod uses ${formatFigure(each)}m of one core`;
    found.push({ dimension: "Partitions", target: partitions, basis });
  }
  return found;
}

/** The smallest odd number of replicas whose majority meets the availability goal; at most 5. */
function replicasFor(goal: number, node: number): number {
  for (let replicas = 1; replicas < DATA_REPLICAS_MAX; replicas += 2) {
    if (majorityShare(replicas, node) >= goal) return replicas;
  }
  return DATA_REPLICAS_MAX;
}

/** Probability that a majority of the replicas is up, if nodes fail independently. */
function majorityShare(replicas: number, node: number): number {
  let share = 0;
  let ways = 1;
  for (let down = 0; down * 2 < replicas; down += 1) {
    share += ways * node ** (replicas - down) * (1 - node) ** down;
    ways = (ways * (replicas - down)) / (down + 1);
  }
  return share;
}
