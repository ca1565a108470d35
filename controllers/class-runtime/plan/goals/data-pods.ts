// The data pods for a throughput goal. A class with methods gets more partitions than one without,
// but pods for them only with `enforcement.reserve`.

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { PARTITION_METHOD_RPS, PARTITION_RPS } from "#api/workload/oaas/programs/odgm-sizing.ts";

import type { FunctionPlan, ObservedRuntime } from "../observed.ts";
import { roomOf } from "./budget.ts";
import { nodeBound, podBounds } from "./data-input.ts";
import type { DataShape } from "./data.ts";
import { isReserved } from "./reserve.ts";
import { hasMethods } from "./throughput.ts";

/**
 * How many of the `partitions` a template spreads: not those that were planned for methods. Those
 * beyond the spec come from the record of an earlier package's plan.
 */
export function partitionsWithPods({ metadata, spec }: ClassRuntime, partitions: number): number {
  const goalRps = spec.requirements?.throughputRps ?? 0;
  const isPlanned = metadata.annotations?.[ANNOTATIONS.plannedPartitions] === "true";
  const isRecorded = partitions > (spec.collection?.partitions ?? 1);
  if (!isPlanned && !isRecorded) return partitions;
  return Math.min(partitions, Math.max(1, Math.ceil(goalRps / PARTITION_RPS)));
}

/**
 * The data pods with the reserve, within the bounds and the ready nodes. Only new data gets one,
 * because further pods would move existing or retained data.
 */
export function reserveDataPods(
  observed: ObservedRuntime,
  functions: readonly FunctionPlan[],
  { partitions, nodes }: DataShape,
): number {
  const { runtime, collection, environment } = observed;
  const { spec } = runtime;
  const hasData = collection !== undefined || observed.hasIdentity === true;
  const isNew = !hasData && spec.collection?.group === undefined && nodes > 0;
  if (!isNew || !isReserved(spec) || !hasMethods(spec)) return nodes;
  const needed = Math.ceil((spec.requirements?.throughputRps ?? 0) / PARTITION_METHOD_RPS);
  const { status } = environment.kind === "found" ? environment.environment : {};
  const bounds = [
    ...podBounds(observed, nodes, roomOf(observed, { functions, nodes })),
    nodeBound(status?.readyNodes),
  ];
  return Math.max(nodes, Math.min(needed, partitions, ...bounds.map(({ max }) => max)));
}
