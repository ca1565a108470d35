// Plans the shape of a deployment's data: partitions, replicas and shard type. The user's numbers
// come first, then the existing shape, then the requirements. The runtime's spec serves as the
// planner's memory, and the planner only ever raises counts. Every decision is explained.

import type {
  CollectionShape,
  Consistency,
  EnforcementDimension,
  NfrDecision,
  OPackageDeployment,
  ShardType,
} from "#api/oaas/v1alpha1/index.ts";
import { effectiveMembers } from "#api/oaas/v1alpha1/index.ts";
import {
  DATA_REPLICAS_MAX,
  PARTITION_METHOD_RPS,
  PARTITION_RPS,
} from "#api/workload/oaas/programs/odgm-sizing.ts";
import { counted, invalid, type Problem } from "#controllers/objects/index.ts";

import {
  nextPowerOfTwo,
  quorumAvailability,
  replicasForTarget,
  siteAvailability,
  STRONG_REPLICAS_MIN,
  strongReplicas,
  usefulReplicas,
} from "./availability.ts";

/**
 * The maximum number of partitions that are planned from a throughput. It is limited because the
 * number can never be lowered.
 */
const PLANNED_PARTITIONS_MAX = 64;

/**
 * The maximum number of sites over which a Raft partition is spread by default. Each further site
 * slows writes.
 */
export const RAFT_SITES_PLANNED = 5;

/** Input of {@link planData}. */
export interface DataInput {
  readonly deployment: OPackageDeployment;
  /** Path of the deployment in the user's document. */
  readonly path: string;
  readonly consistency: Consistency;
  /** The path of the field that sets the class's consistency. */
  readonly consistencyPath: string;
  /** Availability of one place in the environment. */
  readonly availability: number;
  /** The shape of the existing data, if any. */
  readonly memory: CollectionShape | undefined;
  /** The throughput goal with which the existing data was deployed. */
  readonly plannedRps?: number | undefined;
  /** The decisions that goals have applied to the existing data. */
  readonly applied?: readonly NfrDecision[] | undefined;
  /**
   * Observed availability of one place. It affects only the plan's `availability`, not the replica
   * count.
   */
  readonly observedAvailability?: number | undefined;
  /** The number of nodes of the environment, if it is known. */
  readonly nodes?: number | undefined;
  /**
   * Without `memory`: the most replicas that retained data can have. It is 0 for data that is known
   * to be new, and undefined if that could not be checked.
   */
  readonly retainedReplicas?: number | undefined;
  /** Without `memory`: the partitions of retained data, if its volumes tell them. */
  readonly retainedPartitions?: number | undefined;
  /** True if the class has methods that run on its objects. */
  readonly hasMethods?: boolean;
  /** True if callers choose the partition of each object. */
  readonly isExplicit?: boolean;
  /** The sites of the data; set if it is or has been spread over several sites. */
  readonly sites?: SitesInput | undefined;
  /** True while a listed site cannot join yet. */
  readonly awaitsSite?: boolean;
}

/** The sites that hold data, for {@link planData}. */
export interface SitesInput {
  /** The availability of each site, in site order. */
  readonly availabilities: readonly number[];
  /** The number of sites that must hold every partition. */
  readonly complete: number;
  /** The number of sites at the time when `memory` was planned. */
  readonly planned: number;
}

/** The planned shape, the availability that it achieves, and the explanations. */
export interface DataPlan {
  readonly partitions: number;
  readonly replicas: number;
  readonly shardType: ShardType;
  /** The type that the deployment would get without its existing data. */
  readonly freshShardType: ShardType;
  /** The counts in force: the planned ones, or more if goals have raised them. */
  readonly running: { readonly partitions: number; readonly replicas: number };
  /** Probability that a majority of the replicas in `running` is up, once they all exist. */
  readonly availability: number;
  /** The nodes, sites or field that keep the availability below its goal, if any. */
  readonly outOfReach: string | undefined;
  readonly why: readonly string[];
  /** The entry of `why` that explains `shardType`. */
  readonly whyShardType: string;
  readonly problems: readonly Problem[];
}

interface Decision<T> {
  readonly value: T;
  readonly why: string;
  /** The path of the field that led to the decision. */
  readonly path: string;
}

/** Plans the data of one deployment. */
export function planData(input: DataInput): DataPlan {
  const wanted = wantedReplicas(input);
  const shard = shardTypeOf(input, wanted);
  const asked = shard.value === "Basic" ? basicReplicas(input, wanted) : onNodes(input, wanted);
  const replicas = untilSitesJoin(input, asked);
  const partitions = partitionsOf(input);
  const fresh = { ...input, memory: undefined };
  const running = {
    partitions: withRaised(input, "Partitions", partitions),
    replicas: withRaised(input, "DataReplicas", replicas),
  };
  const availability = plannedAvailability(input, running.replicas.value, shard.value);
  const target = targetOf(input.deployment);
  const missed =
    target === undefined || availability >= target
      ? []
      : [
          `requirements.availability ${target} is not reached: ` +
            `${availabilityText(availability)} with ${counted(running.replicas.value, "replica")}`,
        ];
  return {
    partitions: partitions.value,
    replicas: replicas.value,
    shardType: shard.value,
    freshShardType: shardTypeOf(fresh, wantedReplicas(fresh)).value,
    running: { partitions: running.partitions.value, replicas: running.replicas.value },
    availability,
    outOfReach:
      target === undefined
        ? undefined
        : outOfReach(
            input,
            target,
            availability,
            limitOf(input, running.replicas.value, shard.value),
          ),
    why: [running.partitions.why, running.replicas.why, shard.why, ...missed],
    whyShardType: shard.why,
    problems: problemsOf(input, asked.value, shard),
  };
}

/**
 * Limits the replicas for an availability goal to those that the nodes can keep apart. It never
 * goes below the existing or retained data, or below the count that the class has without a goal.
 */
function onNodes(input: DataInput, wanted: Decision<number>): Decision<number> {
  const { deployment, consistency, memory, nodes, retainedReplicas } = input;
  const there = memory === undefined ? retainedReplicas : memory.replicas;
  const isForGoal = deployment.replicas === undefined && targetOf(deployment) !== undefined;
  if (!isForGoal || input.sites !== undefined) return wanted;
  if (nodes === undefined || there === undefined) return wanted;
  const isRaft = consistency === "Strong" || deployment.shardType === "Raft";
  const least = Math.max(usefulReplicas(nodes), there, isRaft ? STRONG_REPLICAS_MIN : 1);
  // Retained stores may outnumber the replicas, and Raft needs an odd count.
  const value = memory === undefined && least % 2 === 0 ? least + 1 : least;
  if (value >= wanted.value) return wanted;
  const cause = `more do not help on ${counted(nodes, "node")}`;
  return { ...wanted, value, why: `replicas ${value}: ${cause}, although ${wanted.why}` };
}

/** Names the field that allows no more than these replicas, if there is one. */
function limitOf({ deployment }: DataInput, replicas: number, type: ShardType): string | undefined {
  const limit = deployment.constraints?.maxReplicas;
  const count = counted(replicas, "replica");
  if (deployment.replicas !== undefined) return `${count}, set by replicas`;
  if (limit !== undefined && replicas >= usefulReplicas(limit))
    return `${count}, limited by constraints.maxReplicas`;
  return type === "Basic" ? `${count}, the limit of shardType Basic` : undefined;
}

function outOfReach(
  input: DataInput,
  target: number,
  planned: number,
  limit: string | undefined,
): string | undefined {
  const { nodes, sites, observedAvailability, deployment } = input;
  const siteCount = sites?.availabilities.length ?? 0;
  const miss = (places: string, best: number): string | undefined =>
    best >= target
      ? undefined
      : `availability ${deployment.requirements?.availability ?? ""} is more than the ` +
        `${availabilityText(best)} of ${places}`;
  if (siteCount > 1) return miss(`its replicas in ${siteCount} sites`, planned);
  const one = observedAvailability ?? input.availability;
  const length = usefulReplicas(Math.min(nodes ?? Infinity, DATA_REPLICAS_MAX));
  const best = Math.max(one, quorumAvailability(Array.from({ length }, () => one)));
  const isNodes = nodes !== undefined && nodes < DATA_REPLICAS_MAX;
  const places = isNodes ? counted(nodes, "node") : `${DATA_REPLICAS_MAX} replicas, the maximum,`;
  const byNodes = miss(`${places} at ${availabilityText(one)} per node`, best);
  return byNodes ?? (limit === undefined ? undefined : miss(limit, planned));
}

/** Keeps the replica count until new sites join, or the existing sites would start the new pods. */
function untilSitesJoin(
  { awaitsSite, memory }: DataInput,
  asked: Decision<number>,
): Decision<number> {
  const value = memory?.replicas ?? 1;
  if (awaitsSite !== true || memory === undefined || asked.value <= value) return asked;
  const why = `replicas ${value}: the current count until the new sites join; then ${asked.why}`;
  return { ...asked, value, why };
}

function plannedAvailability(input: DataInput, replicas: number, shardType: ShardType): number {
  const sites = input.sites?.availabilities ?? [];
  if (sites.length > 1) return siteAvailability(sites, replicas, shardType);
  const availability = input.observedAvailability ?? input.availability;
  return quorumAvailability(Array.from({ length: replicas }, () => availability));
}

function withRaised(
  { applied }: DataInput,
  dimension: EnforcementDimension,
  planned: Decision<number>,
): Decision<number> {
  const { target: value = 0, previous } = applied?.find((one) => one.dimension === dimension) ?? {};
  if (value <= planned.value) return planned;
  const name = dimension === "Partitions" ? "partitions" : "replicas";
  // Only a step made for a goal has a previous value. Other entries record what an earlier package
  // has planned.
  const cause = previous === undefined ? "kept with the retained data" : "raised for goals";
  return { ...planned, value, why: `${name} ${value}: ${cause}, although ${planned.why}` };
}

/**
 * Formats an availability with at most nine decimals, rounded down so that it is never overstated.
 */
export function availabilityText(value: number): string {
  const nines = Math.floor(value * 1e9 + 1e-3) / 1e9;
  return nines.toFixed(9).replace(/\.?0+$/, "");
}

function targetOf(deployment: OPackageDeployment): number | undefined {
  const { availability } = deployment.requirements ?? {};
  return availability === undefined ? undefined : Number(availability);
}

function wantedReplicas(input: DataInput): Decision<number> {
  const { deployment, path, memory } = input;
  if (deployment.replicas !== undefined) {
    const value = deployment.replicas;
    return { value, why: `replicas ${value}: set in the deployment`, path: `${path}.replicas` };
  }
  const owners = deployment.assignments?.[0]?.owners.length;
  if (owners !== undefined && input.sites !== undefined) {
    const why = `replicas ${owners}: the owners of each assignment`;
    return { value: owners, why, path: `${path}.assignments` };
  }
  const planned = replicasOverSites(input) ?? plannedReplicas(input);
  const limit = deployment.constraints?.maxReplicas ?? DATA_REPLICAS_MAX;
  const limited: Decision<number> =
    planned.value <= limit
      ? planned
      : {
          value: limit,
          why: `replicas ${limit}: constraints.maxReplicas, although ${planned.why}`,
          path: planned.path,
        };
  const there = memory?.replicas ?? 1;
  const wasOnePerSite = memory?.shardType === "Mst" && there === input.sites?.planned;
  if (there <= limited.value || wasOnePerSite) return limited;
  const why = `replicas ${there}: the current count; set replicas explicitly to lower it`;
  return { value: there, why, path: limited.path };
}

/** The replica count for several sites. Undefined for one site, where the requirements decide. */
function replicasOverSites(input: DataInput): Decision<number> | undefined {
  const { deployment, memory, consistency, sites } = input;
  const count = sites?.availabilities.length ?? 0;
  if (sites === undefined || count < 2) return undefined;
  const path = `${input.path}.${deployment.members === undefined ? "environments" : "members"}`;
  if ((deployment.shardType ?? memory?.shardType ?? shardTypeFor(consistency, count)) !== "Raft") {
    const value = Math.min(count, DATA_REPLICAS_MAX);
    const rule = value === count ? "one in each of" : "the most that are planned, for";
    return { value, why: `replicas ${value}: ${rule} ${count} sites`, path };
  }
  const spread = count >= RAFT_SITES_PLANNED ? RAFT_SITES_PLANNED : 1;
  const value = Math.min(strongReplicas(Math.max(spread, sites.complete)), DATA_REPLICAS_MAX);
  return { value, why: `replicas ${value}: a Raft majority over ${count} sites`, path };
}

function plannedReplicas(input: DataInput): Decision<number> {
  const { deployment, path, availability, consistency } = input;
  const target = targetOf(deployment);
  const places = Array.from({ length: DATA_REPLICAS_MAX }, () => availability);
  const base: Decision<number> =
    target === undefined
      ? { value: 1, why: "replicas 1: no requirement needs more", path: `${path}.replicas` }
      : {
          value: replicasForTarget(places, target).replicas,
          why:
            `replicas ${replicasForTarget(places, target).replicas}: requirements.availability ` +
            `${target} at ${availabilityText(availability)} per place`,
          path: `${path}.requirements.availability`,
        };
  const chosen = deployment.shardType ?? input.memory?.shardType;
  const type = chosen ?? shardTypeFor(consistency, base.value);
  if (type !== "Raft") return base;
  const value = Math.min(strongReplicas(base.value), DATA_REPLICAS_MAX);
  if (value === base.value) return base;
  const cause = consistency === "Strong" ? "consistency Strong" : "shardType Raft";
  const why = `replicas ${value}: ${cause} needs an odd count of at least 3`;
  return { value, why, path: input.consistencyPath };
}

/** Limits a Basic shard to one replica, even if the requirements would give it more. */
function basicReplicas(input: DataInput, wanted: Decision<number>): Decision<number> {
  if (wanted.value === 1 || input.deployment.replicas !== undefined) return wanted;
  const why = `replicas 1: shardType Basic has one; another type would get ${wanted.why}`;
  return { value: 1, why, path: wanted.path };
}

function shardTypeOf(input: DataInput, replicas: Decision<number>): Decision<ShardType> {
  const { deployment, memory, consistency, consistencyPath, path } = input;
  if (deployment.shardType !== undefined) {
    const value = deployment.shardType;
    return { value, why: `shardType ${value}: set in the deployment`, path: `${path}.shardType` };
  }
  const planned = shardTypeFor(consistency, replicas.value);
  const cause = consistency === "Strong" ? consistencyPath : replicas.path;
  const given = `consistency ${consistency}, ${counted(replicas.value, "replica")}`;
  const why = `shardType ${planned}: ${given}`;
  const there = memory?.shardType;
  if (there === undefined || there === planned) return { value: planned, why, path: cause };
  const change = isConversion(there, "Raft")
    ? "set shardType Raft to convert it"
    : `it cannot be changed, but new data would be ${planned}`;
  return { value: there, why: `shardType ${there}: of the existing data; ${change}`, path: cause };
}

/** The only change of type that existing data can make, and only if the deployment names it. */
function isConversion(from: ShardType, to: ShardType): boolean {
  return from === "Basic" && to === "Raft";
}

/** Why the existing data cannot get this type; undefined if it can, or if there is none. */
function changeProblem(there: ShardType | undefined, wanted: ShardType): string | undefined {
  if (there === undefined || there === wanted || isConversion(there, wanted)) return undefined;
  const fix =
    there === "Raft" && wanted === "Basic"
      ? "set Raft, with replicas 1 if one replica is enough"
      : `set ${there}, or copy the objects into a new class`;
  return `the existing data is ${there}, and only Basic can be converted, to Raft; ${fix}`;
}

/** Which type gives this consistency with this many replicas. */
export function shardTypeFor(consistency: Consistency, replicas: number): ShardType {
  switch (consistency) {
    case "Strong":
      return "Raft";
    case "ReadYourWrites":
      return replicas === 1 ? "Basic" : "Raft";
    case "BoundedStaleness":
    case "None":
      return replicas === 1 ? "Basic" : "Mst";
  }
}

function partitionsOf(input: DataInput): Decision<number> {
  const { deployment, path, memory } = input;
  if (deployment.partitions !== undefined) {
    const value = deployment.partitions;
    const why = `partitions ${value}: set in the deployment`;
    return { value, why, path: `${path}.partitions` };
  }
  const there = memory?.partitions ?? 1;
  const asked = deployment.requirements?.throughputRps;
  const decide = (value: number, why: string): Decision<number> => ({
    value,
    why: `partitions ${value}: ${why}`,
    path: `${path}.requirements.throughputRps`,
  });
  const partitionRps = input.hasMethods === true ? PARTITION_METHOD_RPS : PARTITION_RPS;
  const needed = nextPowerOfTwo((asked ?? 0) / partitionRps);
  if (asked === undefined || needed < there || needed === 1) {
    return decide(
      there,
      there > 1 ? "the current count, which cannot be lowered" : "no requirement needs more",
    );
  }
  const rate = `requirements.throughputRps ${asked} at an assumed ${partitionRps} per partition`;
  if (needed === there) return decide(there, rate);
  if (input.isExplicit === true) {
    return decide(there, `callers choose them; set partitions to ${needed} for ${rate}`);
  }
  const advice = `set partitions to ${needed} for ${rate}`;
  // Existing objects are moved only after an edit, not because a new operator assumes another rate.
  if (memory !== undefined && asked <= (input.plannedRps ?? 0)) {
    return decide(there, `the current count; ${advice}`);
  }
  const planned = isFreeToSplit(input) ? needed : nextPowerOfTwo(asked / PARTITION_RPS);
  // More than `needed` stay refused: goals may have raised them, and the replicas with them.
  const { retainedPartitions = 0 } = memory === undefined ? input : {};
  const kept = retainedPartitions <= needed ? retainedPartitions : 0;
  const value = Math.max(there, kept, Math.min(planned, PLANNED_PARTITIONS_MAX));
  if (value === needed) return decide(value, rate);
  if (value === kept) return decide(value, `those of the retained data; ${advice}`);
  if (value < planned) return decide(value, `the most that is planned; ${advice}`);
  return decide(value, `enough for plain reads and writes; ${advice}`);
}

/** True for new data, unless a limit on its shards could make the package invalid. */
function isFreeToSplit({ deployment, memory, retainedReplicas }: DataInput): boolean {
  const isLimited = effectiveMembers(deployment).some(({ maxShards }) => maxShards !== undefined);
  return memory === undefined && retainedReplicas === 0 && !isLimited;
}

/** Names the user's field, or the existing data, that made the shard type Raft. */
function raftCause({ deployment, path, consistency, consistencyPath }: DataInput): string {
  if (deployment.shardType !== undefined) return `Raft of ${path}.shardType`;
  if (shardTypeFor(consistency, 2) !== "Raft") return "the existing Raft data";
  return `consistency ${consistency} of ${consistencyPath} (a Raft majority)`;
}

function problemsOf(
  input: DataInput,
  replicas: number,
  shard: Decision<ShardType>,
): readonly Problem[] {
  const { deployment, path, consistency, consistencyPath } = input;
  const found: Problem[] = [];
  if (shard.value === "Basic" && replicas > 1) {
    const message =
      "shardType Basic has one replica; set shardType Raft, which also converts existing data";
    found.push(invalid(`${path}.replicas`, message));
  }
  const change = changeProblem(input.memory?.shardType, shard.value);
  if (change !== undefined) found.push(invalid(`${path}.shardType`, change));
  if (shard.value === "Mst" && (consistency === "Strong" || consistency === "ReadYourWrites")) {
    const message = `Mst cannot give consistency ${consistency} of ${consistencyPath}; use Raft`;
    found.push(invalid(`${path}.shardType`, message));
  }
  if (shard.value === "Raft" && deployment.replicas !== undefined && replicas % 2 === 0) {
    const message = `${raftCause(input)} needs an odd count of replicas; use ${replicas + 1}`;
    found.push(invalid(`${path}.replicas`, message));
  }
  const limit = deployment.constraints?.maxReplicas;
  if (limit !== undefined && (deployment.replicas ?? 1) > limit) {
    const message = `${deployment.replicas} is above constraints.maxReplicas ${limit}`;
    found.push(invalid(`${path}.replicas`, message));
  }
  return found;
}
