// When a partition may be read: what the read has to see, as class and caller say, and the wait
// until the replica has it. A partition of several Raft replicas is read as one object store unless
// the class says less: that is what the type is for.
import { assert } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { Consistency, ReadDemand } from "#workloads/core/grid/call-metadata/index.ts";
import {
  CALLER_HEADER,
  demandOf,
  isConsistency,
  NO_DEMAND,
  strongerDemand,
} from "#workloads/core/grid/call-metadata/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { DataCall } from "../base/call.ts";
import { demandHere } from "../base/call.ts";
import { toFailure } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { ReadWish, Shard } from "../shards/shard.ts";
import type { ObjectRead } from "./decode.ts";

/** A read of one partition. */
export interface PartitionRead {
  readonly call: DataCall;
  readonly collection: ServedCollection;
  readonly partition: number;
  /** What is read. An object without its rows is the state of a method. */
  readonly read?: ObjectRead;
}

/** What a read has to see: what the class says, and what the caller asks for beyond. */
export function wishOf({ call, collection, partition, read }: PartitionRead): ReadWish {
  const { ofClient, ofFunction } = classDemands(collection.spec);
  const isOfFunction =
    (read?.kind === "object" && read.withoutRows) || CALLER_HEADER in call.headers;
  const said = isOfFunction ? ofFunction : ofClient;
  const asked = demandHere(call, collection.name, partition);
  const demand = asked === NO_DEMAND ? said : strongerDemand(said, asked);
  return { ...demand, waitMs: call.timeoutMs };
}

/** Answers with what `read` says once the shard may be read, or with why not. */
export function whenReadable(
  shard: Shard,
  wish: ReadWish,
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

/** What of the resolved class matters here; the operator writes it, a newer one may write more. */
interface ClassPart {
  readonly consistency?: string;
  readonly stalenessBoundSeconds?: number;
}

/** What every read of a class has to see. */
interface ClassDemands {
  readonly ofClient: ReadDemand;
  /** A function lacks the session of its caller, so ReadYourWrites needs a strong read. */
  readonly ofFunction: ReadDemand;
}

const demands = new WeakMap<CollectionSpec, ClassDemands>();

function classDemands(spec: CollectionSpec): ClassDemands {
  const known = demands.get(spec);
  if (known !== undefined) return known;
  const demand = parseDemands(spec);
  demands.set(spec, demand);
  return demand;
}

function parseDemands(spec: CollectionSpec): ClassDemands {
  const json = spec.resolvedClassJson === "" ? "{}" : spec.resolvedClassJson;
  const parsed: unknown = JSON.parse(json);
  assert(typeof parsed === "object" && parsed !== null, "the operator sends a class");
  const { consistency = "", stalenessBoundSeconds } = parsed as ClassPart;
  const said: Consistency | undefined = isConsistency(consistency) ? consistency : undefined;
  const otherwise = spec.shardType === "Raft" ? "Strong" : undefined;
  const boundMs = stalenessBoundSeconds === undefined ? undefined : stalenessBoundSeconds * 1000;
  const ofClient = demandOf(said ?? otherwise, boundMs);
  const needsSession = said === "ReadYourWrites" && spec.shardType === "Raft";
  return { ofClient, ofFunction: needsSession ? { ...ofClient, strong: true } : ofClient };
}
