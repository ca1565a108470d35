// Forwards a call over the link to the member that owns the partition. A call that came from a
// member is not forwarded again: its sender is told the right member instead.
import { assert } from "#api/base/index.ts";
import type { CollectionMember } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { withPartition } from "#workloads/core/net/rest/index.ts";
import type { LeaderHint, Responder } from "#workloads/platform/index.ts";
import { GrpcFailure, isEmptyListing, replyFailure, status } from "#workloads/platform/index.ts";

import { demandHere, type Cancel, type DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import { replicasOf } from "../meta/replicas.ts";
import type { Lead } from "../shards/shard.ts";
import type { Owner, ServedCollection } from "./collection.ts";
import type { Member } from "./member.ts";

/** A call to forward, and its destination. */
export interface Forwarding {
  readonly call: DataCall;
  readonly collection: ServedCollection;
  readonly owner: Extract<Owner, { kind: "remote" }>;
}

/** Forwards the call, and returns the answer unchanged. Throws WRONG_PARTITION. */
export function forward(member: Member, forwarding: Forwarding, respond: Responder): Cancel {
  const { call, owner, collection } = forwarding;
  if (call.forwarded) {
    const ordinal = owner.member.ordinal;
    throw collection.wrongPartition(
      `partition ${owner.partition} belongs to member ${ordinal} as of this generation`,
      owner.partition,
    );
  }
  const replicas = [owner.member, ...owner.others];
  const known = leadersOf(collection).get(owner.partition);
  const leader = replicas.find(({ id }) => id === known);
  const candidates =
    leader === undefined ? replicas : [leader, ...replicas.filter(({ id }) => id !== known)];
  // A member on an older generation would look for a moved slot in its old partition.
  const request = collection.isHashed
    ? withPartition(call.method, call.request, owner.partition)
    : call.request;
  const handed = { ...forwarding, call: { ...call, request } };
  return new ForwardedCall(member, handed, respond).start(candidates);
}

/** A call that came to a replica which does not lead the partition. */
export interface CallForLeader {
  readonly call: DataCall;
  readonly collection: ServedCollection;
  readonly partition: number;
  readonly lead: Lead;
}

/**
 * Forwards the call to the leader. A call that asked for hints, or was already forwarded, is
 * refused instead: NOT_LEADER with the leader if one is known, else NO_LEADER.
 */
export function toLeader(member: Member, wanted: CallForLeader, respond: Responder): Cancel {
  const { call, collection, partition, lead } = wanted;
  const leader =
    lead.kind === "elsewhere"
      ? collection.spec.members.find(({ incarnation }) => incarnation === lead.incarnation)
      : undefined;
  if (leader === undefined) {
    const text = `partition ${partition} of class ${collection.name} has no leader now`;
    respond.fail(refuse("NO_LEADER", text));
    return undefined;
  }
  if (call.forwarded || call.wantsHint === true) {
    const text = `member ${leader.ordinal} leads partition ${partition} of ${collection.name}`;
    const hint: LeaderHint = { member: leader.id, address: leader.linkAddress };
    respond.fail(refuse("NOT_LEADER", text, { leader: hint }));
    return undefined;
  }
  const owner = { kind: "remote" as const, member: leader, others: [], partition };
  // For Mst, any other replica can take the call as well.
  const replicas =
    collection.spec.shardType === "Mst" ? replicasOf(collection.spec, partition) : [];
  const others = replicas.filter(({ id }) => id !== leader.id);
  return new ForwardedCall(member, { call, collection, owner }, respond).start([leader, ...others]);
}

/** Caches, for each partition, the leader that has answered. */
const leaders = new WeakMap<ServedCollection, Map<number, bigint>>();

function leadersOf(collection: ServedCollection): Map<number, bigint> {
  const known = leaders.get(collection);
  if (known !== undefined) return known;
  const made = new Map<number, bigint>();
  leaders.set(collection, made);
  return made;
}

/** Maximum number of leader hints that one call follows. */
const HINTS_MAX = 2;

const READS: ReadonlySet<Method> = new Set([
  Method.AWAIT_INDEXES,
  Method.AWAIT_VERSION,
  Method.READ_STREAM,
  Method.READ_STREAMS,
  Method.READ_CHANGES,
  Method.READ_FEED,
  Method.GET,
  Method.GET_VALUE,
  Method.LIST_VALUES,
  Method.LIST_OBJECTS,
  Method.LIST_CALLS,
  Method.GET_CALL,
]);

/** One forwarded call, which tries the replicas of a partition one after the other. */
class ForwardedCall {
  readonly #member: Member;
  readonly #forwarding: Forwarding;
  readonly #respond: Responder;
  readonly #endsAtMs: number;
  #cancel: Cancel;
  #hints = 0;

  constructor(member: Member, forwarding: Forwarding, respond: Responder) {
    this.#member = member;
    this.#forwarding = forwarding;
    this.#respond = respond;
    this.#endsAtMs = performance.now() + forwarding.call.timeoutMs;
  }

  start(candidates: readonly CollectionMember[]): Cancel {
    this.#send(this.#member.peers.contacts.silentLast(candidates));
    return () => this.#cancel?.();
  }

  /** Sends to the first reachable replica. A write that may have arrived is not sent to another. */
  #send(candidates: readonly CollectionMember[]): void {
    const { call, collection, owner } = this.#forwarding;
    const [first, ...rest] = candidates;
    assert(first !== undefined, "a partition has a member");
    const responses: Uint8Array[] = [];
    this.#cancel = this.#member.peers.linkTo(first).call(
      {
        method: call.method,
        request: call.request,
        timeoutMs: Math.max(1, this.#endsAtMs - performance.now()),
        generation: collection.spec.generation,
        forwarded: true,
        headers: call.headers,
        identity: call.identity,
        demand: demandHere(call, collection.name, owner.partition),
        token: call.token,
        respondAsync: call.respondAsync,
      },
      (reply) => {
        if (reply.code !== status.OK) {
          this.#failed(replyFailure(reply), first, rest);
          return;
        }
        responses.push(reply.response);
        if (reply.more) return;
        if (collection.spec.shardType === "Raft" && !READS.has(call.method)) {
          leadersOf(collection).set(owner.partition, first.id);
        }
        const { mark, repeated } = reply;
        const placed = mark && { ...mark, cls: collection.name, partition: owner.partition };
        const none = isEmptyListing(call.method, responses);
        this.#respond.ok(none ? [] : responses, { mark: placed, repeated });
      },
    );
  }

  #failed(failure: GrpcFailure, by: CollectionMember, rest: readonly CollectionMember[]): void {
    const { call, collection, owner } = this.#forwarding;
    const known = leadersOf(collection);
    if (known.get(owner.partition) === by.id) known.delete(owner.partition);
    const leader = collection.spec.members.find(({ id }) => id === failure.leader?.member);
    if (failure.code === "NOT_LEADER" && leader !== undefined && this.#hints < HINTS_MAX) {
      this.#hints += 1;
      this.#send([leader, ...rest.filter(({ id }) => id !== leader.id)]);
      return;
    }
    const mayAsk =
      isNotDone(failure.code) || (failure.code === "LINK_LOST" && READS.has(call.method));
    if (rest.length > 0 && mayAsk) this.#send(rest);
    else this.#respond.fail(explain(failure, by.ordinal, call));
  }
}

/**
 * Names the member that could not be reached, so that the text makes sense to the caller. A write
 * that may have been carried out is not reported as UNAVAILABLE unless a retry would be
 * deduplicated.
 */
function explain(failure: GrpcFailure, ordinal: number, call: DataCall): GrpcFailure {
  if (failure.code !== "LINK_DOWN" && failure.code !== "LINK_LOST") return failure;
  const text = `member ${ordinal}, which owns the partition: ${failure.message}`;
  const isSafe = READS.has(call.method) || call.identity !== undefined;
  if (failure.code === "LINK_LOST" && !isSafe) {
    return refuse("OUTCOME_UNKNOWN", `${text}; the call may have been carried out`, {
      cause: failure,
    });
  }
  return new GrpcFailure(failure.status, failure.code, text, { cause: failure });
}
