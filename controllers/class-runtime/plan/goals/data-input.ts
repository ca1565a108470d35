// Collects what the decisions in data.ts need from the observations of one reconcile pass.

import { conditions as types } from "#api/meta/index.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import {
  ASSUMED_AVAILABILITY,
  effectiveEnforcement,
  effectiveOdgmCollection,
} from "#api/oaas/v1alpha1/index.ts";
import { counted } from "#controllers/objects/index.ts";

import type { ObservedRuntime } from "../observed.ts";
import { DEFAULT_PODS_MAX } from "../scale.ts";
import { dataPodRequests, podsWithin, type Amounts } from "./budget.ts";
import { dataPods, pacesOf, type ClassGoals } from "./class-goals.ts";
import { proposePartitions, proposeReplicas, type Bound, type DataShape } from "./data.ts";
import { sumCalls } from "./figures.ts";
import { DATA_NAME, DATA_NODES_MAX, entryOf, raisedOf } from "./raised.ts";
import type { Proposal } from "./steps.ts";

/** The proposals for the class's data, whose planned shape is `planned`; replicas come first. */
export function proposeData(
  observed: ObservedRuntime,
  goals: ClassGoals,
  planned: DataShape,
  room: Amounts,
): readonly Proposal[] {
  const { runtime, collection, environment, grid } = observed;
  if (runtime.spec.collection?.group !== undefined) return [];
  const isShared = runtime.spec.collection?.grid !== undefined;
  const nodes = isShared ? (grid?.spec.nodes ?? 0) : planned.nodes;
  if (collection === undefined || planned.nodes === 0 || nodes === 0) return [];
  const shape = { ...planned, nodes };
  const { shardType, partitioning } = effectiveOdgmCollection(collection.spec);
  const { spec, status } = environment.kind === "found" ? environment.environment : {};
  const bounds = podBounds(observed, nodes, room);
  const availability = goals.data?.goals.availability;
  const replicas =
    availability === undefined
      ? undefined
      : proposeReplicas({
          ...shape,
          isReplicated: shardType !== "Basic",
          availability,
          nodeAvailability: Number(
            spec?.availability ?? status?.availability ?? ASSUMED_AVAILABILITY,
          ),
          bounds: [...bounds, nodeBound(status?.readyNodes)],
        });
  const { figures } = goals;
  const idle = unmeasuredPartitions(observed, shape.partitions, partitioning === "Hashed");
  if (figures === undefined || partitioning !== "Hashed") {
    return [replicas, idle].filter((one) => one !== undefined);
  }
  const usages = dataPods(collection, nodes).flatMap(
    (pod) => figures.pods.get(pod)?.cpuMillicores ?? [],
  );
  const { okRps = 0, refusedRps = 0 } = sumCalls([...figures.calls.values()]);
  const last = entryOf(raisedOf(observed), { name: DATA_NAME, dimension: "Partitions" });
  const partitions = proposePartitions({
    ...shape,
    figures: figures.partitions ?? new Map(),
    cpuMillicores: isShared || usages.length < nodes ? undefined : Math.max(...usages),
    missed: missedGoal(goals),
    servedRps: okRps + refusedRps,
    servedBeforeRps: last?.throughputRps === undefined ? undefined : Number(last.throughputRps),
    deltaPercent: pacesOf(runtime.spec.enforcement).up.deltaPercent,
    bounds,
  });
  return [replicas, partitions ?? idle].filter((one) => one !== undefined);
}

/** Why there are no metrics of partitions; undefined if the dimension is not enforced. */
function unmeasuredPartitions(
  { runtime }: ObservedRuntime,
  current: number,
  isHashed: boolean,
): Proposal | undefined {
  const { mode, dimensions } = effectiveEnforcement(runtime.spec.enforcement);
  if (mode !== "Enforce" || !dimensions.includes("Partitions")) return undefined;
  const basis = isHashed
    ? "Prometheus has no calls of its partitions"
    : "with partitioning Explicit, callers choose the partitions";
  return { name: DATA_NAME, dimension: "Partitions", current, wanted: current, basis };
}

function missedGoal({ functions, data }: ClassGoals): string | undefined {
  const missed = [data, ...functions].find((one) => one?.verdicts[0]?.kind === "Missed");
  return missed && `${missed.name}: ${missed.verdicts[0]?.summary ?? ""}`;
}

/** The upper bounds on the number of data pods, of which there are `nodes` now. */
export function podBounds(
  { runtime: { spec } }: ObservedRuntime,
  nodes: number,
  room: Amounts,
): readonly Bound[] {
  const { maxReplicas } = spec.constraints ?? {};
  const limit: Bound =
    maxReplicas === undefined
      ? {
          max: DEFAULT_PODS_MAX,
          why: `more than ${DEFAULT_PODS_MAX} data pods need constraints.maxReplicas`,
        }
      : {
          max: Math.min(maxReplicas, DATA_NODES_MAX),
          why: `constraints.maxReplicas is ${maxReplicas}`,
        };
  if (spec.collection?.grid !== undefined) {
    return [limit, { max: nodes, why: `its grid has ${counted(nodes, "data pod")}` }];
  }
  if (spec.collection?.nodes !== undefined) {
    return [limit, { max: nodes, why: `collection.nodes is ${nodes}` }];
  }
  const max = nodes + Math.max(0, podsWithin(room, dataPodRequests(spec)));
  return [limit, { max, why: "constraints.budget allows no more data pods" }];
}

/** The bound of data pods that need a node each. */
export function nodeBound(readyNodes: number | undefined): Bound {
  return readyNodes === undefined
    ? { max: 0, why: "replicas need a node each, and no Environment counts the nodes" }
    : { max: readyNodes, why: `the environment has ${counted(readyNodes, "ready node")}` };
}

/**
 * The time since which the collection has had the planned shape with every replica in place;
 * undefined while it has not.
 */
export function dataSteadySinceMs(
  collection: OdgmCollection | undefined,
  planned: DataShape,
): number | undefined {
  if (collection === undefined) return undefined;
  const { metadata, spec, status } = collection;
  const { partitions, replicas, nodes } = effectiveOdgmCollection(spec);
  const isCurrent =
    (status?.observedGeneration ?? -1) >= (metadata.generation ?? 0) &&
    partitions === planned.partitions &&
    replicas === planned.replicas &&
    nodes === planned.nodes;
  const find = (type: string) => status?.conditions?.find((one) => one.type === type);
  const isTrue = (type: string): boolean => find(type)?.status === "True";
  const needed = [types.READY, types.FULLY_REPLICATED];
  const busy = [types.RECONCILING, types.STALLED, types.REBALANCING];
  if (!isCurrent || !needed.every(isTrue) || busy.some(isTrue)) return undefined;
  const times = [...needed, types.REBALANCING].flatMap(
    (type) => find(type)?.lastTransitionTime ?? [],
  );
  return Math.max(...times.map((time) => Date.parse(time)));
}
