// The generations that convert a Basic collection to Raft; see docs/design/collections.md.
//
// A Basic partition is marked for conversion by naming its owner as its only founder. The shard
// type of the collection changes after the last partition is marked and converted.
import type { CollectionSpec, PartitionAssignment } from "#api/gen/oaas-admin_pb.ts";

import { invalid, unsupported, type SpecProblem } from "./problem.ts";

/** Whether a Raft group serves the partition, or will once its owner has converted it. */
export function isRaftPartition(spec: CollectionSpec, partition: number): boolean {
  if (spec.shardType !== "Basic") return spec.shardType === "Raft";
  return spec.partitions.some((entry) => entry.partition === partition && isMarked(entry));
}

/** Returns a problem if a Basic generation marks a partition that cannot be converted. */
export function checkConversion(spec: CollectionSpec): SpecProblem | undefined {
  const marked = spec.shardType === "Basic" ? spec.partitions.filter(isMarked) : [];
  if (marked.length === 0) return undefined;
  if (!spec.persistent) return unsupported("converting data that is not persistent to Raft");
  if (spec.moves.length > 0) return invalid("slots move while partitions are converted to Raft");
  for (const { partition, members, founders } of marked) {
    const owner = spec.members.find(({ id }) => id === members[0]);
    if (founders.length === 1 && founders[0] === owner?.incarnation) continue;
    return invalid(`partition ${partition}: only its owner can convert it to Raft`);
  }
  return undefined;
}

/** Returns a problem if the shard type changes other than by a valid step of a conversion. */
export function checkConversionSteps(
  current: CollectionSpec,
  wanted: CollectionSpec,
): SpecProblem | undefined {
  const isLastStep = current.shardType === "Basic" && wanted.shardType === "Raft";
  if (wanted.shardType !== current.shardType && !isLastStep) {
    return unsupported(`changing the shard type from ${current.shardType} to ${wanted.shardType}`);
  }
  if (current.shardType !== "Basic") return undefined;
  const next = new Map(wanted.partitions.map((entry) => [entry.partition, entry.founders]));
  const stores = new Set(wanted.members.map(({ incarnation }) => incarnation));
  for (const { partition, founders } of current.partitions) {
    const [founder] = founders;
    if (founder === undefined && isLastStep) {
      return invalid(`partition ${partition} has not been converted to Raft`);
    }
    // The conversion mark may be removed if the founder's store has left the generation, because a
    // person has then accepted its loss.
    if (founder === undefined || !stores.has(founder)) continue;
    if (next.get(partition)?.join() === founders.join()) continue;
    return invalid(`the conversion of partition ${partition} to Raft cannot be undone`);
  }
  return undefined;
}

function isMarked({ founders }: PartitionAssignment): boolean {
  return founders.length > 0;
}
