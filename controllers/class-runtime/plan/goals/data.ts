// Proposes changes to a class's data that meet its goals: more replicas for availability, more
// partitions for load. Neither is ever lowered, so a step is proposed only if the figures show that
// it helps.

import { DATA_REPLICAS_MAX, PARTITION_RPS } from "#api/workload/oaas/programs/odgm-sizing.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import { counted } from "#controllers/objects/index.ts";

import type { PartitionFigures } from "./figures.ts";
import { formatFigure, percent } from "./judge.ts";
import { decimal } from "./memory.ts";
import { DATA_NAME } from "./raised.ts";
import type { Proposal } from "./steps.ts";

/** An upper bound, and the phrase that names it in status. */
export interface Bound {
  readonly max: number;
  readonly why: string;
}

/** The current layout of the class's data. */
export interface DataShape {
  readonly replicas: number;
  readonly partitions: number;
  /** The number of data pods. */
  readonly nodes: number;
}

/** Input of {@link proposeReplicas}. */
export interface ReplicasInput extends DataShape {
  /** True if the shard type allows more than one replica, as Raft and Mst do. */
  readonly isReplicated: boolean;
  /** The class's availability goal. */
  readonly availability: number;
  /** Share of the time that a single node of the environment is up. */
  readonly nodeAvailability: number;
  /** Bounds of the replica count; each replica needs a data pod and a node of its own. */
  readonly bounds: readonly Bound[];
}

/** Input of {@link proposePartitions}. */
export interface PartitionsInput extends DataShape {
  readonly figures: ReadonlyMap<number, PartitionFigures>;
  /** CPU usage of the busiest data pod; undefined if unknown, or if other classes share it. */
  readonly cpuMillicores: number | undefined;
  /** The goal that is missed, in words; undefined if none is. */
  readonly missed: string | undefined;
  /** Calls per second that the class answers. */
  readonly servedRps: number;
  /** `servedRps` before the last step; undefined if there was none. */
  readonly servedBeforeRps: number | undefined;
  /** Largest step, in percent of the partitions. */
  readonly deltaPercent: number;
  /** Bounds of the number of data pods. */
  readonly bounds: readonly Bound[];
}

/** A data pod can use only one core, and counts as saturated from this usage on. */
const SATURATED_MILLICORES = 700;
/** Below this rate a partition has too few sampled calls to rule out a hot object. */
const PARTITION_RPS_MIN = 100;
/** If one object may get this share of a partition's calls, dividing the partition gains little. */
export const HOT_SHARE = 0.5;
/** A step has helped if the class then answers this many times the calls. */
const GAIN_MIN = 1.1;

/** Proposes the next odd replica count while a majority of the replicas misses the goal. */
export function proposeReplicas(input: ReplicasInput): Proposal {
  const { replicas, availability, nodeAvailability } = input;
  const setting = { name: DATA_NAME, dimension: "DataReplicas", current: replicas } as const;
  const basis = `availability ${availability} on nodes of ${nodeAvailability}`;
  if (nodeAvailability <= 0.5) {
    return { ...setting, wanted: replicas, basis: `${basis}; more replicas cannot help` };
  }
  const wanted = replicasFor(availability, nodeAvailability);
  if (wanted <= replicas) return { ...setting, wanted, basis };
  const target = replicas + 1 + (replicas % 2);
  const obstacle = input.isReplicated
    ? input.bounds.find(({ max }) => max < target)?.why
    : "needs shardType Raft or Mst";
  if (obstacle !== undefined) return { ...setting, wanted, basis: `${basis}; ${obstacle}` };
  return { ...setting, wanted, basis, step: { target } };
}

/**
 * Proposes more partitions, with data pods for them, if a goal is missed while the data is
 * saturated by calls to many objects. Undefined without figures of partitions.
 */
export function proposePartitions(input: PartitionsInput): Proposal | undefined {
  const { partitions, cpuMillicores, missed, servedRps, servedBeforeRps } = input;
  const [busiest] = [...input.figures]
    .filter(([partition]) => partition < partitions)
    .toSorted(([, a], [, b]) => (b.rps ?? 0) - (a.rps ?? 0));
  const { rps, sameObjectRps } = busiest?.[1] ?? {};
  if (busiest === undefined || rps === undefined || sameObjectRps === undefined) return undefined;
  const setting = { name: DATA_NAME, dimension: "Partitions", current: partitions } as const;
  const usage =
    cpuMillicores === undefined ? "" : `, a data pod uses ${formatFigure(cpuMillicores)}m`;
  const load = `partition ${busiest[0]} gets ${formatFigure(rps)} calls/s${usage}`;
  const stay = (why: string): Proposal => ({
    ...setting,
    wanted: partitions,
    basis: `${load}; ${why}`,
  });
  const isSaturated =
    cpuMillicores === undefined ? rps >= PARTITION_RPS : cpuMillicores >= SATURATED_MILLICORES;
  if (!isSaturated) return stay("the data is not saturated");
  if (missed === undefined) return stay("no goal is missed");
  if (rps < PARTITION_RPS_MIN) {
    return stay(`fewer than ${PARTITION_RPS_MIN} calls/s are too few to rule out a hot object`);
  }
  // The probability that two calls hit the same object is the sum of the objects' squared shares,
  // so its square root bounds the share of the hottest object.
  const hotShare = Math.sqrt(Math.min(1, sameObjectRps / rps));
  if (hotShare >= HOT_SHARE) {
    return stay(`up to ${percent(hotShare)} go to one hot object, which partitions cannot divide`);
  }
  if (servedBeforeRps !== undefined && servedRps < servedBeforeRps * GAIN_MIN) {
    return stay(
      `no gain over the ${formatFigure(servedBeforeRps)} calls/s before the last step is measured`,
    );
  }
  const added = Math.max(1, Math.floor((partitions * input.deltaPercent) / 100));
  const wanted = Math.min(partitions + added, ODGM_SLOTS.count);
  const { target, nodes, obstacle } = fitPartitions(input, wanted);
  const basis = `${missed}; ${load}`;
  if (target <= partitions) return { ...setting, wanted, basis: `${basis}; ${obstacle}` };
  const step = { target, nodes, throughputRps: decimal(servedRps) };
  const share = `${counted(nodes, "data pod")} will share it`;
  const limit = target < wanted ? `; only ${target} partitions, as ${obstacle}` : "";
  return { ...setting, wanted, basis: `${basis}; ${share}${limit}`, step };
}

/**
 * The partitions and pods within the bounds. Partitions help only on pods that lead none yet, so
 * idle pods are used first, and further pods are added in proportion.
 */
function fitPartitions(
  { partitions, nodes, bounds }: PartitionsInput,
  wanted: number,
): { readonly target: number; readonly nodes: number; readonly obstacle: string } {
  const [tightest] = bounds.toSorted((a, b) => a.max - b.max);
  const needed = Math.min(wanted, Math.ceil((nodes * wanted) / partitions));
  const pods = Math.max(nodes, Math.min(needed, tightest?.max ?? Infinity));
  const target = Math.min(wanted, Math.max(pods, Math.floor((partitions * pods) / nodes)));
  const isAtMost = wanted === partitions || tightest === undefined;
  return { target, nodes: pods, obstacle: isAtMost ? "there can be no more" : tightest.why };
}

/** The smallest odd number of replicas whose majority meets the availability goal; at most 9. */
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
