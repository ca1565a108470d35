// Questions to the leader of a partition of any class (api/proto/oaas-leaders.proto). Those for a
// class of this member follow the same path as every call; all others go through the gateway.
import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import type { LeaderAnswer, LeaderQuestion } from "#api/gen/oaas-leaders_pb.ts";
import {
  LeaderAnswerSchema,
  LeaderQuestionSchema,
  Leaders as Service,
} from "#api/gen/oaas-leaders_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { NAMESPACE_HEADER } from "#api/workload/oaas/classes/class-address.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";
import type { OdgmConfig } from "#api/workload/oaas/programs/odgm.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { GrpcClient, Responder } from "#workloads/platform/index.ts";
import { createGrpcClient, GrpcFailure, status } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../../base/call.ts";
import { refuse, toFailure } from "../../base/errors.ts";
import type { ServedCollection } from "../../member/collection.ts";
import { forward, toLeader } from "../../member/forward.ts";
import type { Member } from "../../member/member.ts";
import type { Shard } from "../../shards/shard.ts";

type Topic = "waiters" | "victims" | "owners" | "notice" | "erasure";

/** A question, which must be safe to repeat. */
export interface Question {
  /** The class that asks. */
  readonly from: string;
  /**
   * The destination. If it has an object id, in stored form, the question follows that object to
   * another partition.
   */
  readonly to: {
    readonly namespace: string;
    readonly cls: string;
    readonly partition: number;
    readonly object?: string | undefined;
  };
  readonly topic: Topic;
  readonly body: Uint8Array;
  readonly timeoutMs: number;
}

/**
 * `unsupported` means that the leader or the gateway is of an older release, or that no gateway is
 * known.
 */
export type Answer =
  | { readonly kind: "answered"; readonly body: Uint8Array }
  | { readonly kind: "unsupported" }
  | { readonly kind: "failed"; readonly failure: GrpcFailure };

/** A question at a replica that believes that it leads. No quorum has confirmed that. */
export interface AskedLeader extends Pick<Question, "body" | "timeoutMs"> {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  /** The object's id. It is empty if the question is for the partition. */
  readonly object: string;
}

/** Calls oaas.Leaders/Ask at the gateway. */
export type AskGateway = (
  question: LeaderQuestion,
  options: Pick<DataCall, "headers" | "timeoutMs">,
) => Promise<LeaderAnswer>;

/** The client of oaas.Leaders; undefined if no gateway address is configured. */
export function gatewayLeadersOf({ gateway }: OdgmConfig): GrpcClient<typeof Service> | undefined {
  return gateway && createGrpcClient(Service, { address: `${gateway.host}:${gateway.port}` });
}

interface LeadersHost {
  readonly member: Member;
  readonly data: (call: DataCall, respond: Responder) => Cancel;
  readonly callers: { readonly namespace: string; issue(cls: string): string } | undefined;
  readonly askGateway?: AskGateway | undefined;
}

const NOTHING = new Uint8Array(0);

/** Asks and answers the questions of one member. */
export class Leaders {
  /** The namespace of this member's classes; empty without certificates. */
  readonly namespace: string;
  readonly #host: LeadersHost;
  readonly #topics = new Map<string, (asked: AskedLeader, respond: Responder) => void>();

  constructor(host: LeadersHost) {
    this.#host = host;
    this.namespace = host.callers?.namespace ?? "";
  }

  /** Sets the handler of a topic. It responds with one body, or throws its refusal. */
  serve(topic: Topic, handler: (asked: AskedLeader, respond: Responder) => void): void {
    this.#topics.set(topic, handler);
  }

  /** Calls `done` once, possibly before this returns. */
  ask({ from, to, topic, body, timeoutMs }: Question, done: (answer: Answer) => void): void {
    const { member, callers, askGateway } = this.#host;
    const { namespace, cls: clsId, partition: partitionId, object: objectId = "" } = to;
    const question = create(LeaderQuestionSchema, { clsId, partitionId, objectId, topic, body });
    if (namespace === this.namespace && member.collections.some(({ name }) => name === clsId)) {
      this.#askOwnClass(question, timeoutMs, done);
      return;
    }
    if (askGateway === undefined) {
      done({ kind: "unsupported" });
      return;
    }
    const headers: Record<string, string> = {};
    if (namespace !== "") headers[NAMESPACE_HEADER] = namespace;
    if (callers !== undefined) headers[CALLER_HEADER] = callers.issue(from);
    askGateway(question, { headers, timeoutMs }).then(
      (answer) => done({ kind: "answered", body: answer.body }),
      (cause: unknown) => done(failed(toFailure(cause))),
    );
  }

  /** Answers a question, or forwards it to the leader. Refuses it by throwing. */
  answer(call: DataCall, respond: Responder): Cancel {
    const { member } = this.#host;
    if (!call.isFromMember && call.isOwn !== true) {
      throw refuse("UNSUPPORTED", "leaders are asked over the link only");
    }
    const question = decodeBody(LeaderQuestionSchema, call.request);
    if (question instanceof GrpcFailure) throw question;
    const { clsId, partitionId, objectId, topic, body } = question;
    const collection = member.collection(clsId);
    // A workflow names its child as its author has spelled the id.
    const parsed = parseId(collection.objectIds, objectId);
    const object = parsed.kind === "ok" ? parsed.id : objectId;
    const given = collection.isHashed && !call.isFromMember ? 0 : partitionId;
    const partition = object === "" ? partitionId : collection.partitionOf(object, given);
    const owner = collection.ownerOf(partition);
    if (owner.kind === "remote") return forward(member, { call, collection, owner }, respond);
    const { shard } = owner;
    const { lead } = shard;
    if (lead.kind !== "here")
      return toLeader(member, { call, collection, partition, lead }, respond);
    const handler = this.#topics.get(topic);
    if (handler === undefined) throw refuse("UNSUPPORTED", "the topic of the question is unknown");
    const elsewhere = object === "" ? undefined : collection.refusalAt(shard, object);
    const wrapping: Responder = {
      ok: ([answer = NOTHING]) => respond.ok([encoded(LeaderAnswerSchema, { body: answer })]),
      fail: (failure) => respond.fail(object === "" ? withoutRedirect(failure) : failure),
    };
    if (elsewhere !== undefined) respond.fail(elsewhere);
    else handler({ collection, shard, object, body, timeoutMs: call.timeoutMs }, wrapping);
    return undefined;
  }

  #askOwnClass(question: LeaderQuestion, timeoutMs: number, done: (answer: Answer) => void): void {
    const call = {
      method: Method.ASK_LEADER,
      request: toBinary(LeaderQuestionSchema, question),
      timeoutMs,
      headers: {},
      forwarded: false,
      isFromMember: false,
      isOwn: true,
    };
    this.#host.data(call, {
      ok: ([response = NOTHING]) => {
        const answer = decodeBody(LeaderAnswerSchema, response);
        done(
          answer instanceof GrpcFailure ? failed(answer) : { kind: "answered", body: answer.body },
        );
      },
      fail: (failure) => done(failed(failure)),
    });
  }
}

/**
 * No other partition can answer a question for this one. A redirect comes from a request that the
 * handler has made, and the caller must not follow it.
 */
function withoutRedirect(failure: GrpcFailure): GrpcFailure {
  if (failure.code !== "WRONG_PARTITION") return failure;
  return refuse("SHARD_NOT_READY", failure.message, { cause: failure });
}

/** An older member of a protected class answers RULES_PENDING to every method that it lacks. */
function failed(failure: GrpcFailure): Answer {
  const isOlder = failure.status === status.UNIMPLEMENTED || failure.code === "RULES_PENDING";
  return isOlder ? { kind: "unsupported" } : { kind: "failed", failure };
}

/** Decodes a question or an answer; INVALID_REQUEST if it is malformed. */
export function decodeBody<Schema extends DescMessage>(
  schema: Schema,
  bytes: Uint8Array,
): MessageShape<Schema> | GrpcFailure {
  try {
    return fromBinary(schema, bytes);
  } catch (cause: unknown) {
    return refuse("INVALID_REQUEST", `malformed ${schema.name}: ${errorMessage(cause)}`, { cause });
  }
}
