// The reasons why a replica of an Mst partition refuses a write.
import type { MstReplica } from "#workloads/core/grid/mst/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { Shard, WriteOptions } from "../shard.ts";
import type { MstSlots } from "./mst-slots.ts";

/** The parts of a shard that decide whether it takes a write. */
interface WrittenShard extends Pick<Shard, "partition" | "standing" | "lead"> {
  readonly places: Pick<MstSlots, "refusalOf">;
}

/** The inputs of the decision other than the shard's state. */
export interface WriteTerms extends Pick<WriteOptions, "identity"> {
  readonly skew: MstReplica["skew"];
  /** Whether version checks are allowed: no other replica writes, or the collection opts in. */
  readonly checksVersions: boolean;
}

/** The reason to refuse the write; undefined if it may be attempted. */
export function refusalOfWrite(
  shard: WrittenShard,
  write: ObjectWrite,
  { identity, skew, checksVersions }: WriteTerms,
): GrpcFailure | undefined {
  const { partition, places, standing, lead } = shard;
  const elsewhere = places.refusalOf(write.id);
  if (elsewhere !== undefined) return elsewhere;
  if (lead.kind !== "here") {
    return refuse(
      "NOT_LEADER",
      `partition ${partition} is leaving this member: other replicas accept writes`,
    );
  }
  if (standing.kind === "starting") {
    return refuse("SHARD_NOT_READY", `partition ${partition}: ${standing.message}`);
  }
  if (identity !== undefined) {
    const text = "a retry could reach another Mst replica, which could not detect the duplicate";
    return refuse("UNSUPPORTED", text);
  }
  if (skew.isSkewed()) {
    const ms = Math.round(skew.medianMs());
    return refuse("CLOCK_SKEW", `this member's clock is ${-ms} ms ahead of the other replicas'`);
  }
  if (write.expectedVersion === undefined || checksVersions) return undefined;
  const message = "Mst replicas cannot check versions together; set cas: Local";
  return refuse("CAS_NOT_LOCAL", message);
}
