// Computes the consistency that a read needs, from its class and its caller, and waits until the
// replica can provide it. Reads of Raft partitions are linearizable unless the class asks for less.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { ReadDemand } from "#workloads/core/grid/call-metadata/index.ts";
import {
  CALLER_HEADER,
  demandOf,
  isConsistency,
  NO_DEMAND,
  strongerDemand,
} from "#workloads/core/grid/call-metadata/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import { demandHere, type DataCall } from "../base/call.ts";
import { toFailure } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import { classSettings } from "../meta/class-settings.ts";
import type { ReadRequest, Shard } from "../shards/shard.ts";
import type { ObjectRead } from "./decode.ts";

/** A read of one partition. */
export interface PartitionRead {
  readonly call: DataCall;
  readonly collection: ServedCollection;
  readonly partition: number;
  /** Absent for listings. A read of an object without its rows loads the state for a method. */
  readonly read?: ObjectRead;
}

/** The consistency that a read needs: that of its class, or more if the caller asks for more. */
export function wishOf({ call, collection, partition, read }: PartitionRead): ReadRequest {
  const isOfFunction =
    (read?.kind === "object" && read.withoutRows) || CALLER_HEADER in call.headers;
  const required = classDemand(collection.spec, isOfFunction);
  const requested = demandHere(call, collection.name, partition);
  const demand = requested === NO_DEMAND ? required : strongerDemand(required, requested);
  return { ...demand, waitMs: call.timeoutMs };
}

/** Waits until the shard is readable and answers with the result of `read`, or with the failure. */
export function whenReadable(
  shard: Shard,
  wish: ReadRequest,
  respond: Responder,
  read: () => readonly Uint8Array[],
): void {
  shard.whenReadable(wish, (failure, holds) => {
    if (failure !== undefined) {
      respond.fail(failure);
      return;
    }
    try {
      const responses = read();
      if (holds?.() === false) whenReadable(shard, wish, respond, read);
      else respond.ok(responses);
    } catch (cause: unknown) {
      respond.fail(toFailure(cause));
    }
  });
}

/** The consistency that the class requires of every read by a function, or by a client. */
function classDemand(spec: CollectionSpec, isOfFunction: boolean): ReadDemand {
  const { consistency = "", stalenessBoundSeconds } = classSettings(spec);
  const isRaft = spec.shardType === "Raft";
  const fallback = isRaft ? "Strong" : undefined;
  const boundMs = stalenessBoundSeconds === undefined ? undefined : stalenessBoundSeconds * 1000;
  const demand = demandOf(isConsistency(consistency) ? consistency : fallback, boundMs);
  // A function lacks the session of its caller, so ReadYourWrites needs a strong read.
  const lacksSession = isOfFunction && isRaft && consistency === "ReadYourWrites";
  return lacksSession ? { ...demand, strong: true } : demand;
}
