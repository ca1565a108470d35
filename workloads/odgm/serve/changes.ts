// Serves the change feed of a private collection; see oaas.ReadChangesRequest.
import type { ReadChangesRequest } from "#api/gen/oaas-stream_pb.ts";
import { ReadChangesRequestSchema, ReadChangesResponseSchema } from "#api/gen/oaas-stream_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { NameSettings } from "../base/request-checks.ts";
import { checkedId, decodeRequestAs, MALFORMED } from "../base/request-checks.ts";
import { forward } from "../member/forward.ts";
import type { Member } from "../member/member.ts";
import type { ChangeFeed } from "../shards/raft/change-feed.ts";
import { RaftShard } from "../shards/raft/raft-shard.ts";
import { PAGE_BYTES_MAX } from "../shards/shard.ts";
import { whenReadable } from "./readable.ts";

/** Answers linearizably from the local replica, also on a follower. Throws a refusal. */
export function answerChanges(
  member: Member,
  settings: NameSettings,
  call: DataCall,
  respond: Responder,
): Cancel {
  const request = decodeRequestAs(ReadChangesRequestSchema, call.request, MALFORMED);
  const collection = member.collection(request.clsId);
  const objectId = checkedId(request.objectId, collection.objectIds, settings);
  const owner = collection.ownerOf(collection.partitionOf(objectId, request.partitionId));
  if (owner.kind === "remote") return forward(member, { call, collection, owner }, respond);
  const { shard } = owner;
  if (!(shard instanceof RaftShard) || shard.feed === undefined) {
    throw refuse("UNSUPPORTED", "changes are served only by private collections");
  }
  const { feed } = shard;
  const wish = { strong: true, boundMs: undefined, marks: [], waitMs: call.timeoutMs };
  whenReadable(shard, wish, respond, () => {
    const elsewhere = collection.refusalAt(shard, objectId);
    if (elsewhere !== undefined) throw elsewhere;
    return [readChanges(shard, feed, { ...request, objectId })];
  });
  return undefined;
}

function readChanges(shard: RaftShard, feed: ChangeFeed, request: ReadChangesRequest): Uint8Array {
  const { objectId, after, maxBytes } = request;
  const { reader, ledger } = shard.slots;
  // A restore arrives like a move of slots.
  const history = `${shard.mark.incarnation}-${ledger.arrivals}`;
  const from =
    after?.history === history
      ? { version: Number(after.version), digest: after.digest }
      : undefined;
  const page = from && feed.read(objectId, reader, from, Math.min(maxBytes, PAGE_BYTES_MAX));
  const { version, digest } = page?.through ?? feed.head(objectId, reader);
  return encoded(ReadChangesResponseSchema, {
    position: { history, version: BigInt(version), digest },
    gap: page === undefined,
    batches: [...(page?.batches ?? [])],
    more: page?.more === true,
  });
}
