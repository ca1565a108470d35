import { setImmediate as nextTurn } from "node:timers/promises";

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import type { ListCallsRequest } from "#api/gen/oaas-calls_pb.ts";
import {
  CallChangedSchema,
  CallRequestSchema,
  ListCallsRequestSchema,
  ListCallsResponseSchema,
  OwnCallRequestSchema,
  ResumeCallsRequestSchema,
  StoredCallSchema,
} from "#api/gen/oaas-calls_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import { checkedId, decodeRequestAs, type NameSettings } from "../base/request-checks.ts";
import { calledCollection } from "../member/called-collection.ts";
import { checkNotErased, isErasedAt } from "../shards/erasure.ts";
import { atLeader, type Inquiry } from "./at-leader.ts";
import { isAccepting, readSample, requestedFields, retryAccepting } from "./check/requests.ts";
import { ClosedCalls } from "./closed-calls.ts";
import { detailOf, summaryOf } from "./describe.ts";
import {
  findCall,
  findDurable,
  findShown,
  parseCallId,
  placeOfAddress,
  type Found,
} from "../invoke/call-ids.ts";
import { encodeCursor, parseListRequest } from "./list-request.ts";
import { FIRST_POSITION, readPage } from "./page.ts";
import type { InspectionHost, LedPartition } from "./partition.ts";
import { steer, type Action } from "./cancel-retry.ts";
import { resumeCalls } from "./resume.ts";

/** The maximum number of partitions that are queried, in sequence, for one page. */
const PARTITIONS_PER_PAGE_MAX = 32;

/** A request with its checked object, which is empty for the class. */
interface Scope extends Inquiry {
  readonly object: string;
}

/** Serves oaas.StoredCalls. The member that a caller reaches asks the leaders of the partitions. */
export class CallInspection {
  readonly #host: InspectionHost;
  readonly #settings: NameSettings;
  /**
   * The calls for which `#steer` awaits a command. This set is needed because a Basic outbox reads
   * only durable records.
   */
  readonly #changing = new Set<string>();

  constructor(host: InspectionHost, settings: NameSettings) {
    this.#host = host;
    this.#settings = settings;
  }

  /** Answers any method of the service. */
  answer(call: DataCall, respond: Responder): Cancel {
    this.#answer(call)
      .then((response) => respond.ok([response]))
      .catch((cause: unknown) => respond.fail(toFailure(cause)));
    return undefined;
  }

  #answer(call: DataCall): Promise<Uint8Array> {
    if (call.method === Method.LIST_CALLS) return this.#list(call);
    if (call.method === Method.INTERRUPT_OWN_CALL) return this.#interruptOwn(call);
    if (call.method === Method.RESUME_CALLS) return this.#resume(call);
    return this.#answerOne(call);
  }

  async #resume(call: DataCall): Promise<Uint8Array> {
    const request = decodeRequestAs(ResumeCallsRequestSchema, call.request);
    return await resumeCalls(this.#scopeOf(call, { ...request, objectId: "" }), request);
  }

  #scopeOf(
    call: DataCall,
    { clsId, objectId }: Pick<ListCallsRequest, "clsId" | "objectId">,
  ): Scope {
    const host = this.#host;
    const isOfClass = objectId === "";
    // The calls of a disabled class cannot run, but they can be read and cancelled.
    const disabled =
      call.method === Method.RETRY_CALL
        ? undefined
        : host.member.collections.find(({ name, spec }) => name === clsId && spec.disabled);
    const collection =
      disabled ??
      (isOfClass ? host.member.collection(clsId) : calledCollection(host.member, call, clsId));
    if (collection.spec.shardType === "Mst") {
      const text = "it stores no calls, and each replica delivers its own events";
      throw refuse("UNSUPPORTED", `class ${clsId} is Mst: ${text}`);
    }
    const object = isOfClass ? "" : checkedId(objectId, collection.objectIds, this.#settings);
    const endsAtMs = host.time.clock.monotonicMs() + call.timeoutMs;
    return { host, call, collection, object, endsAtMs };
  }

  async #list(call: DataCall): Promise<Uint8Array> {
    const request = decodeRequestAs(ListCallsRequestSchema, call.request);
    const scope = this.#scopeOf(call, request);
    const { collection, object } = scope;
    if (call.forwarded) return await listPartition(scope, request, request.partitionId);
    if (object === "" || !collection.isHashed) return await listPartitions(scope, request);
    return await listPartition(scope, request, collection.partitionOf(object, 0));
  }

  async #answerOne(call: DataCall): Promise<Uint8Array> {
    const request = decodeRequestAs(CallRequestSchema, call.request);
    const scope = this.#scopeOf(call, request);
    const { collection } = scope;
    const address = parseCallId(request.callId, scope.object);
    if (address === undefined) throw noCall(scope);
    const place = collection.isHashed ? placeOfAddress(address) : undefined;
    const home = place === undefined ? address.partition : collection.partitionOf(place, 0);
    if (home >= collection.owners.length) throw noCall(scope);
    const partition = call.forwarded ? request.partitionId : home;
    return await atLeader(scope, { partition, place }, async (at) => {
      checkNotErased(at, scope.object);
      const find = call.method === Method.GET_CALL ? findShown : findCall;
      const found = find(at.invocations.reader, address, at.host.time.clock.nowMs());
      if (found === undefined) throw noCall(scope);
      const closed = new ClosedCalls(scope);
      if (call.method === Method.GET_CALL) {
        const detail = { ...detailOf(at, found), ...(await requestedFields(at, found, request)) };
        closed.hideValues(detail, found);
        return toBinary(StoredCallSchema, detail);
      }
      if (found.kind === "finished") throw noCall(scope);
      if (call.method === Method.RETRY_CALL) closed.checkRetry(summaryOf(at, found));
      if (call.method === Method.RETRY_CALL && isAccepting(request)) {
        await this.#steer(at, found, "accept-code", request.decisions);
        return encoded(CallChangedSchema, { acceptsCode: true });
      }
      await this.#steer(at, found, actionOf(call.method));
      return EMPTY_RESPONSE;
    });
  }

  /**
   * The key identifies the original caller: for a protected class, the gateway has hashed it with
   * the caller's id. Its rule was that of `fnId`, so a call of another method is not found.
   */
  async #interruptOwn(call: DataCall): Promise<Uint8Array> {
    const request = decodeRequestAs(OwnCallRequestSchema, call.request);
    const { fnId, invocationId: key, partitionId } = request;
    const scope = this.#scopeOf(call, request);
    const { collection, object } = scope;
    if (collection.functions.find(fnId)?.interruptible !== true) {
      const fix = "it needs @method({ workflow: true, interruptible: true }) and call format 3";
      throw refuse("NOT_INTERRUPTIBLE", `callers cannot interrupt "${fnId}": ${fix}`);
    }
    const place = collection.isHashed ? object : undefined;
    const isRouted = call.forwarded || place === undefined;
    const partition = isRouted ? partitionId : collection.partitionOf(place, 0);
    return await atLeader(scope, { partition, place }, async (at) => {
      const found = findDurable(at.invocations.reader, { object, key }, at.host.time.clock.nowMs());
      if (found === undefined || summaryOf(at, found).fnId !== fnId) {
        throw refuse("NO_CALL", `this caller has no call of "${fnId}" with the key "${key}"`);
      }
      if (found.kind === "pending") await steer(at, found, "interrupt");
      return EMPTY_RESPONSE;
    });
  }

  async #steer(
    at: LedPartition,
    found: Found,
    action: Action | "accept-code",
    decisions: readonly string[] = [],
  ): Promise<void> {
    const { id, objectId: object, fnId: fn, kind, state } = summaryOf(at, found);
    const collection = at.collection.name;
    const name = `${collection} ${id} ${object}`;
    if (this.#changing.has(name)) {
      throw refuse("SHARD_NOT_READY", "another request is changing the call: ask again");
    }
    this.#changing.add(name);
    try {
      await (action === "accept-code"
        ? retryAccepting(at, found, decisions)
        : steer(at, found, action));
    } finally {
      this.#changing.delete(name);
    }
    at.host.log.info("a call was changed on request", {
      action,
      collection,
      object,
      fn,
      kind,
      state,
    });
  }
}

function actionOf(method: Method): Action {
  if (method === Method.INTERRUPT_CALL) return "interrupt";
  return method === Method.CANCEL_CALL ? "cancel" : "retry";
}

/** Goes through the partitions until the page is full or one of them has more. */
async function listPartitions(scope: Scope, request: ListCallsRequest): Promise<Uint8Array> {
  const { partition: first, limit } = parseListRequest(request, scope.object);
  const count = scope.collection.owners.length;
  const end = Math.min(count, first + PARTITIONS_PER_PAGE_MAX);
  const page = create(ListCallsResponseSchema);
  for (let partition = first; partition < end && page.calls.length < limit; partition += 1) {
    const cursor = partition === first ? request.cursor : "";
    const rest = { ...request, cursor, limit: limit - page.calls.length };
    const part = fromBinary(ListCallsResponseSchema, await listPartition(scope, rest, partition));
    page.calls.push(...part.calls);
    page.nextCursor = part.nextCursor;
    if (part.nextCursor !== "") break;
    if (partition + 1 < count) page.nextCursor = encodeCursor(partition + 1, FIRST_POSITION);
    await nextTurn();
  }
  return toBinary(ListCallsResponseSchema, page);
}

function listPartition(
  scope: Scope,
  request: ListCallsRequest,
  partition: number,
): Promise<Uint8Array> {
  const { collection, object } = scope;
  const query = parseListRequest(request, object);
  const call = { ...scope.call, request: toBinary(ListCallsRequestSchema, request) };
  const place = object !== "" && collection.isHashed ? object : undefined;
  return atLeader({ ...scope, call }, { partition, place }, (at) => {
    const { calls: all, next } = request.sample ? readSample(at, query.limit) : readPage(at, query);
    const calls = all.filter(({ objectId }) => !isErasedAt(at, objectId));
    const closed = new ClosedCalls(scope);
    for (const one of calls) closed.hideValues(one);
    const nextCursor = next === undefined ? "" : encodeCursor(at.shard.partition, next);
    return encoded(ListCallsResponseSchema, { calls, nextCursor });
  });
}

function noCall({ collection, object }: Scope): GrpcFailure {
  const owner = object === "" ? `class ${collection.name}` : `object "${object}"`;
  const why = "it has ended, has become a dead letter with a new id, or belongs to another object";
  return refuse("NO_CALL", `${owner} has no such call: ${why}`);
}
