// The conversion of a Basic collection to Raft; see docs/design/collections.md. Each generation
// marks one more partition, once the owner of the previous one reports a Raft group. The collection
// stays Basic with one replica until the last partition is converted.
import type {
  CollectionMember,
  CollectionSpec,
  PartitionAssignment,
  ShardStatus,
} from "#api/gen/oaas-admin_pb.ts";
import { ConversionState } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";

import type { IdentityRecord, Observed } from "./observed.ts";
import type { PlacedPartition } from "./placement.ts";
import type { Refusal } from "./refusal.ts";
import { slotsLeft } from "./slots.ts";

/**
 * The partition that the next generation marks; "wait" marks none, and "finish" changes the type.
 */
export type ConversionStep = number | "wait" | "finish";

/** The state of a conversion, and its next step. */
export interface ConversionPlan {
  readonly step: ConversionStep;
  /** A partition is being converted now, so no pod may be restarted or evicted. */
  readonly isBusy: boolean;
  readonly reason: string;
  readonly message: string;
}

/** The fields of the collection's spec that a conversion depends on. */
export interface ConversionGoal {
  readonly shardType: string;
  readonly nodes: number;
  readonly partitions: number;
}

type Seen = Pick<Observed, "members" | "pods" | "set">;

/** Whether a partition of this generation is marked, so that the conversion cannot be undone. */
export function hasBegunConversion({ shardType, partitions }: CollectionSpec): boolean {
  return shardType === "Basic" && partitions.some(({ founders }) => founders.length > 0);
}

/** Annotation with which a user lets a new Raft collection convert retained Basic data. */
export const CONVERT_TO_RAFT = "oaas.io/convert-to-raft";

/**
 * Refuses a conversion that no edit has requested. A collection that was created as Raft over
 * retained Basic volumes may say Raft only because its class is Strong, and a conversion cannot be
 * undone. A collection that has created the Basic data, or adopted it as Basic, has been edited.
 */
export function unaskedConversionRefusal(
  { collection: { metadata, spec, status } }: Pick<Observed, "collection">,
  record: Pick<IdentityRecord, "identity"> | undefined,
  committed: CollectionSpec | undefined,
): Refusal | undefined {
  if (committed?.shardType !== "Basic" || spec.shardType !== "Raft") return undefined;
  const isEdited = record?.identity === metadata.uid || status?.adoptedAsBasic === true;
  const isConfirmed = metadata.annotations?.[CONVERT_TO_RAFT] === "true";
  if (isEdited || isConfirmed || hasBegunConversion(committed)) return undefined;
  const message =
    "the retained data is of type Basic; to convert it to Raft, which cannot be undone, set the " +
    `annotation ${CONVERT_TO_RAFT}=true`;
  return { reason: REASONS.Unsupported, path: "spec.shardType", message, needsAnnotation: true };
}

/**
 * Plans the conversion; undefined unless the committed generation is Basic and the spec asks for
 * Raft.
 */
export function planConversion(
  observed: Seen,
  committed: CollectionSpec | undefined,
  goal: ConversionGoal,
): ConversionPlan | undefined {
  if (committed?.shardType !== "Basic" || goal.shardType !== "Raft") return undefined;
  const reports = ownerReports(observed, committed);
  const left = committed.partitions.filter(
    ({ partition, founders }) => founders.length === 0 || !reports.get(partition)?.raft,
  );
  const { length: total } = committed.partitions;
  const counts = `${total - left.length} of ${total} partitions are converted to Raft`;
  const planned = (step: ConversionStep, isBusy: boolean, what: string): ConversionPlan => ({
    step,
    isBusy,
    reason: REASONS.Converting,
    message: `${counts}; ${what}`,
  });
  const current = left.find(({ partition }) => reports.get(partition)?.conversion !== undefined);
  const report = current && reports.get(current.partition)?.conversion;
  if (current !== undefined && report !== undefined) {
    const name = `partition ${current.partition}`;
    if (report.state === ConversionState.BLOCKED) {
      const blocked = planned("wait", false, `${name} cannot be converted yet: ${report.message}`);
      return { ...blocked, reason: REASONS.ConversionBlocked };
    }
    const isPaused = report.state === ConversionState.PAUSED;
    return planned("wait", true, isPaused ? `writes to ${name} wait` : `${name} is being checked`);
  }
  const obstacle =
    memberObstacle(observed, committed) ??
    (hasBegunConversion(committed) ? undefined : startObstacle(observed, committed, goal));
  if (obstacle !== undefined) return planned("wait", false, `waiting ${obstacle}`);
  const next = left.find(({ founders }) => founders.length > 0) ?? left[0];
  if (next === undefined) return planned("finish", true, "the shard type is being changed");
  return planned(next.partition, true, `partition ${next.partition} is next`);
}

/** The status of each partition, as reported by its owner. */
function ownerReports(
  { members }: Seen,
  committed: CollectionSpec,
): ReadonlyMap<number, ShardStatus> {
  const owners = new Map(
    committed.partitions.map((entry) => [entry.partition, ownerOf(entry, committed.members)]),
  );
  const reports = new Map<number, ShardStatus>();
  for (const seen of members.values()) {
    if (seen.kind !== "known") continue;
    const { incarnation, shards } = seen.status;
    for (const shard of shards) {
      if (owners.get(shard.partition) === incarnation) reports.set(shard.partition, shard);
    }
  }
  return reports;
}

/**
 * Reports a member that blocks the conversion. Every step needs all members, because each must be
 * able to hold a replica of a converted partition.
 */
function memberObstacle({ members }: Seen, committed: CollectionSpec): string | undefined {
  for (const { ordinal, incarnation } of committed.members) {
    const seen = members.get(ordinal);
    if (seen?.kind !== "known" || seen.status.incarnation !== incarnation) {
      return `for member ${ordinal} to answer`;
    }
    if (!seen.status.convertsBasic) return `for member ${ordinal} to run an image that converts`;
    if (seen.status.generation < committed.generation) {
      return `for member ${ordinal} to receive generation ${committed.generation}`;
    }
  }
  return undefined;
}

/** Other changes of the collection finish before the first partition is marked. */
function startObstacle(
  { pods, set }: Seen,
  committed: CollectionSpec,
  goal: ConversionGoal,
): string | undefined {
  const { members, partitions, moves, partitioning } = committed;
  if (members.length < goal.nodes) return `for ${goal.nodes} data pods`;
  const isMoving = moves.length > 0 || (partitioning === "Hashed" && slotsLeft(committed) > 0);
  if (isMoving || partitions.length < goal.partitions) return "for the new partitions";
  const revision = set?.updateRevision;
  if (pods.some((pod) => pod.deleting || pod.revision !== revision)) return "for pods to restart";
  return committed.disabled ? "for the change of objectIds" : undefined;
}

/**
 * The partitions of a Basic generation, with the one that `step` names marked. A mark is dropped
 * when its founder's store was lost: the partition then starts empty and is converted again.
 */
export function withConversionMarks(
  partitions: readonly PlacedPartition[],
  members: readonly CollectionMember[],
  step: ConversionStep | undefined,
): readonly PlacedPartition[] {
  return partitions.map((entry) => {
    const owner = ownerOf(entry, members);
    if (entry.partition === step && owner !== undefined) {
      // The partition owns all its slots, although its ledger may lack moves that went to a lost
      // store.
      return { ...entry, founders: [owner], unslotted: false };
    }
    return { ...entry, founders: entry.founders.filter((founder) => founder === owner) };
  });
}

/** The incarnation of the one member that holds a Basic partition. */
function ownerOf(
  partition: PartitionAssignment | PlacedPartition,
  members: readonly CollectionMember[],
): string | undefined {
  return members.find(({ id }) => id === partition.members[0])?.incarnation;
}
