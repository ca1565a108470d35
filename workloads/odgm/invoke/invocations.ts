// Routes a function call to the member that must run it, and runs it there.
//
// Recording every call on its leader would give all of them the strongest guarantee, but a read or
// a stateless function would then wait for syncs that it does not need. So a call takes the
// cheapest of these paths that keeps its contract. All but the first share the lifecycle of run.ts.
//
// - Plain (plain-call.ts): any replica of the partition calls the function at once. For a call on
//   the class, the member that received it does.
// - One commit (method-run.ts): the leader runs a writing method in its object's turn, and stores
//   its writes and, if it has a key, its result together.
// - Exclusive (exclusive-run.ts): any other exclusive function without a key writes by itself.
// - Logged (durable/): the leader records the start and the result of asynchronous calls, macros
//   and other keyed calls. Calls of durable functions are also retried until they have a final
//   result.
import { randomUUID } from "node:crypto";

import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { sealOf } from "#workloads/core/grid/call-metadata/index.ts";
import { withFunction } from "#workloads/core/net/rest/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import { checkedId, wellFormed, type NameSettings } from "../base/request-checks.ts";
import { invocationIdOf } from "../base/request-identity.ts";
import { nodeTime } from "../base/timers.ts";
import { calledCollection } from "../member/called-collection.ts";
import type { ServedCollection } from "../member/collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import { isProtected } from "../meta/class-settings.ts";
import { checkNotErased } from "../shards/erasure.ts";
import { storageFull } from "../shards/invocations.ts";
import type { StoredObject } from "../shards/shard.ts";
import type { DurableHost, NewDurableCall } from "./durable/durable-call.ts";
import { answering, findStored, newDurableCall } from "./durable/durable-call.ts";
import { DurableInvocations } from "./durable/durable-invocations.ts";
import { DurableMethods } from "./durable/durable-methods.ts";
import { METHOD_HEADERS, methodResponder } from "./durable/method-answers.ts";
import { serveNotices } from "./durable/notices.ts";
import { InvocationQueue, type QueueHost } from "./durable/queue.ts";
import { Stages } from "./durable/stages.ts";
import { checkWorkflowCaller } from "./durable/workflow-rules.ts";
import { needsObjectLock, refuseUnmet, type CallingHost, type Job } from "./function-call.ts";
import { IndexMigrations } from "./index-migrations.ts";
import { objectForFlow, withRun } from "./inner/macro.ts";
import { commitsOnce, MethodRun } from "./method-run.ts";
import { isPrimaryOnly, replicaFor, runnerAmong } from "./placement.ts";
import { answerSeal } from "./seal.ts";
import { findActive } from "./standby.ts";
import {
  checkAccess,
  checkCallable,
  checkProtectedRequest,
  isDurableCall,
  runsOnAnyReplica,
  timeLimitMsOf,
} from "./call-checks.ts";
import { prepareQueued } from "./durable/queued-call.ts";
import { ExclusiveRun } from "./exclusive-run.ts";
import { runPlain, type LocalPartition, type PlacedJob } from "./plain-call.ts";
import { pythonRefusalOf, type ZenohSettings } from "./python-sdk.ts";
import { chained } from "./turns/chain.ts";
import { inheritedTurn, runReentrant } from "./turns/reentry.ts";

/** The member's settings for function calls. */
export interface InvokeSettings extends NameSettings, ZenohSettings {
  /** The timeout of a call whose function declares none. */
  readonly invokeTimeoutMs: number;
}

/** The entry point for all function calls that reach this member. */
export class Invocations {
  readonly #host: DurableHost;
  readonly #settings: InvokeSettings;
  readonly durable: DurableInvocations;
  readonly #methods: DurableMethods;
  readonly queue: InvocationQueue;
  readonly #migrations: IndexMigrations;

  constructor(
    parts: CallingHost &
      Pick<QueueHost, "failures" | "isHeld" | "leaders"> &
      Pick<DurableHost, "turns">,
    settings: InvokeSettings,
    log: Logger,
  ) {
    const queue: DurableHost["queue"] = {
      checkOwner: (call, done) => this.queue.checkOwner(call, done),
      take: (call) => this.queue.take(call),
    };
    const prepare: QueueHost["prepare"] = (at, stored) =>
      prepareQueued(parts, settings, at, stored);
    const host = {
      ...parts,
      log,
      queue,
      prepare,
      time: nodeTime,
      activeMs: () => performance.eventLoopUtilization().active,
      stages: new Stages(parts.member),
    };
    this.#host = host;
    this.#settings = settings;
    this.durable = new DurableInvocations(host);
    this.#methods = new DurableMethods({ ...host, durable: this.durable });
    this.queue = new InvocationQueue({ ...host, durable: this.durable, methods: this.#methods });
    serveNotices(host.leaders, host.stages);
    const { invokeTimeoutMs } = settings;
    this.#migrations = new IndexMigrations(host, { led: () => this.queue.led(), invokeTimeoutMs });
  }

  /** Stops the periodic polling for queued invocations. Running calls continue. */
  drain(): void {
    this.queue.close();
    this.#methods.drain();
    this.#migrations.close();
  }

  /** Stops checking durable calls for a lost leadership. Call it after {@link drain}. */
  close(): void {
    this.#methods.close();
  }

  /** Whether a function is running whose writes are staged on this member. */
  get isStaging(): boolean {
    return !this.#host.stages.isEmpty;
  }

  /**
   * Handles an invocation request: checks it, then runs the function or forwards the request to the
   * responsible member. Throws a GrpcFailure if the request is rejected at once.
   */
  answer(received: DataCall, respond: Responder): Cancel {
    const { member } = this.#host;
    const request = wellFormed(decodeInvokeRequest(received.request));
    const collection = calledCollection(member, received, request.cls);
    const seal = sealOf(received.headers);
    if (seal !== undefined) {
      const onObject = received.method === Method.INVOKE_OBJ;
      const object = onObject
        ? checkedId(request.id, collection.objectIds, this.#settings)
        : undefined;
      return answerSeal(
        this.#host,
        this.durable,
        { call: received, seal, collection, request, object },
        respond,
      );
    }
    const fn = collection.functionOf(request.fn);
    const isNamed = request.fn !== "";
    const call = isNamed
      ? received
      : { ...received, request: withFunction(received.request, fn.name) };
    checkCallable(collection, fn, call);
    if (isProtected(collection.spec)) checkProtectedRequest(fn, call, request.id);
    checkAccess(this.#host, collection, fn, call);
    checkWorkflowCaller(fn, call);
    refuseUnmet(fn, call);
    const refusal = pythonRefusalOf(member, this.#settings, { collection, fn, object: request.id });
    if (refusal !== undefined) throw refusal;
    const decoded = { collection, fn, request };
    if (fn.durable) {
      const id = invocationIdOf(call) ?? randomUUID();
      const answer = methodResponder(call, { id, fn: fn.name }, respond);
      return this.#route(methodCallOf(call, id), decoded, answer);
    }
    // A forwarded call is not routed to the active replica again: its sender has chosen this one.
    if (!fn.standby || !runsOnAnyReplica(call, fn, collection) || call.forwarded) {
      return this.#route(call, decoded, respond);
    }
    return this.#routeToActiveReplica(call, decoded, respond);
  }

  /**
   * Routes the call of a standby function. Such a function is active on one replica of the
   * partition, the first reachable one in order of preference, and the call must run there.
   */
  #routeToActiveReplica(call: DataCall, decoded: DecodedCall, respond: Responder): Cancel {
    const { member } = this.#host;
    const { collection, fn, request } = decoded;
    const partition =
      call.method === Method.INVOKE_OBJ
        ? collection.partitionOf(
            checkedId(request.id, collection.objectIds, this.#settings),
            request.partition,
          )
        : request.partition;
    let cancel: Cancel;
    let isCancelled = false;
    findActive(member.peers, collection, { fn, partition }, (active) => {
      if (isCancelled) return;
      try {
        if (active === undefined) {
          cancel = this.#route(call, decoded, respond);
          return;
        }
        const owner = { kind: "remote" as const, member: active, others: [], partition };
        cancel = forward(member, { call, collection, owner }, respond);
      } catch (cause: unknown) {
        respond.fail(toFailure(cause));
      }
    });
    return () => {
      isCancelled = true;
      cancel?.();
    };
  }

  /**
   * Forwards the call to the partition's owner or leader if necessary. Otherwise runs it on this
   * member as a plain, exclusive or durable call.
   */
  #route(call: DataCall, { collection, fn, request }: DecodedCall, respond: Responder): Cancel {
    const { member } = this.#host;
    const { spec } = collection;
    const classTarget = { collection, partition: request.partition, object: undefined };
    const job = { call, fn, timeLimitMs: timeLimitMsOf(fn, this.#settings), at: classTarget, spec };
    const onObject = call.method === Method.INVOKE_OBJ;
    const isDurable = isDurableCall(call, fn, collection);
    if (!onObject && !isDurable && fn.disabled) {
      const owner = runnerAmong({ ...classTarget, call, fn }, collection.members);
      return forward(member, { call, collection, owner }, respond);
    }
    if (!onObject && !isDurable) {
      return runPlain(
        this.#host,
        { ...job, call: withFlow(job, collection, () => undefined) },
        answering(respond),
      );
    }
    const object = onObject
      ? checkedId(request.id, collection.objectIds, this.#settings)
      : undefined;
    const id = isDurable ? (invocationIdOf(call) ?? randomUUID()) : "";
    const identified = isDurable ? { ...call, identity: call.identity ?? keyIdentity(id) } : call;
    const partition = collection.partitionOf(object ?? id, request.partition);
    const owner = replicaFor({ call, collection, fn, partition });
    if (owner.kind === "remote") {
      return forward(member, { call: identified, collection, owner }, respond);
    }
    const { shard } = owner;
    const objectJob = bindToShard(job, { collection, shard, object });
    const isLeaderRequired = isPrimaryOnly(collection, fn) && shard.lead.kind === "elsewhere";
    if (runsOnAnyReplica(call, fn, collection) && !isLeaderRequired) {
      const refusal = object === undefined ? undefined : collection.refusalAt(shard, object);
      if (refusal === undefined) checkNotErased(shard, object);
      if (refusal === undefined) return runPlain(this.#host, objectJob, answering(respond));
      // A follower may lag behind a move or a restore, so it asks a leader that may run the call.
      if (shard.lead.kind === "here" || fn.standby || collection.functions.isPartial(fn.name)) {
        respond.fail(refusal);
        return undefined;
      }
    }
    if (shard.lead.kind !== "here") {
      const { lead } = shard;
      return toLeader(member, { call: identified, collection, partition, lead }, respond);
    }
    return this.#lead(objectJob, { collection, shard, object, key: id }, respond);
  }

  /** Runs an exclusive or recorded call on the leader. `key` is empty if it is not recorded. */
  #lead(given: PlacedJob & { readonly call: DataCall }, at: LedPlace, respond: Responder): Cancel {
    const host = this.#host;
    const { call, fn, timeLimitMs } = given;
    // An asynchronous call never shares its caller's turn: it runs later and takes one itself.
    const needsTurn = needsObjectLock(fn) && call.respondAsync !== true;
    const turn = needsTurn ? inheritedTurn(host.turns, call, at) : undefined;
    // A call that has committed in an earlier run of its caller gets its stored result instead of
    // CALL_CYCLE.
    if (turn !== undefined && !hasResult(given, at, this.durable))
      return runReentrant(host, given, turn, answering(respond));
    // The destination of a slot move cannot detect by itself that it lacks the object, its holder
    // and its receipts.
    const elsewhere = at.collection.refusalAt(at.shard, at.object ?? at.key);
    if (elsewhere !== undefined) {
      // A thrown refusal would reach a direct caller at once, without waiting for the slot.
      respond.fail(elsewhere);
      return undefined;
    }
    if (!needsTurn) return this.#runDurable(given, at, respond);
    const headers = chained(call.headers);
    const job = { ...given, call: { ...call, headers } };
    if (at.key !== "") return this.#runDurable(job, at, respond);
    const { collection, shard, object = "" } = at;
    checkNotErased(shard, object);
    const { invocations } = shard;
    const { request, timeoutMs: waitMs } = call;
    const led = { collection, shard, fn, object, request, headers, timeLimitMs, waitMs };
    const run =
      invocations !== undefined && commitsOnce(host, { fn, invocations })
        ? new MethodRun(host, { ...led, invocations }, undefined, answering(respond))
        : new ExclusiveRun(host, led, job, answering(respond));
    run.start();
    return () => run.abandon();
  }

  /**
   * Hands a call to {@link DurableInvocations}. Throws UNSUPPORTED on an Mst shard, which keeps no
   * invocation records, and STORAGE_FULL on a Basic shard whose disk is full.
   */
  #runDurable(job: Job & { readonly call: DataCall }, at: LedPlace, respond: Responder): Cancel {
    const { call, fn } = job;
    const { collection, shard } = at;
    const { invocations } = shard;
    if (invocations === undefined) {
      const text = fn.durable
        ? `it records no calls, which the durable function "${fn.name}" needs`
        : "a retry could reach another replica, which could not detect the duplicate";
      throw refuse(
        "UNSUPPORTED",
        `class ${collection.name} is ${collection.spec.shardType}: ${text}`,
      );
    }
    const { object, key } = at;
    const place = { collection, shard, invocations, object, key };
    const durable = newDurableCall(job, place, this.durable);
    checkNotErased(shard, at.object, durable.id);
    const isFull = collection.spec.shardType === "Basic" && !this.#host.member.mayGrow;
    // A caller may compensate after this refusal, so a call that has already begun must not get it.
    if (isFull && (findStored(durable) ?? this.durable.runningFingerprint(durable)) === undefined)
      throw storageFull();
    if (this.queue.deliver(durable, call.timeoutMs, respond)) return undefined;
    if (call.respondAsync === true) {
      this.#accept(durable, respond);
      return undefined;
    }
    // A pending durable call stays durable, even if its function is no longer declared durable.
    const stored = fn.durable ? undefined : findStored(durable);
    if (fn.durable || stored?.durable !== undefined) return this.#methods.answer(durable, respond);
    return fn.macro === ""
      ? this.durable.answer(durable, stored, respond)
      : this.#queueThenRun(durable, respond);
  }

  /** Queues a call, unless it is a late duplicate whose owner has ended. */
  #accept(call: NewDurableCall, respond: Responder): void {
    const accept = (failure?: GrpcFailure): void =>
      failure ? respond.fail(failure) : this.durable.accept(call, respond);
    if (findStored(call) === undefined) this.queue.checkOwner(call, accept);
    else accept();
  }

  /**
   * Stores a macro call in the queue, then runs it and waits for the result. Because it is queued,
   * the macro runs to its end even if the caller disconnects or this member crashes.
   */
  #queueThenRun(call: NewDurableCall, respond: Responder): Cancel {
    let cancel: Cancel;
    let isCancelled = false;
    const accepted: Responder = {
      ok: () => {
        if (!isCancelled) cancel = this.durable.answer(call, findStored(call), respond);
      },
      fail: (failure) => respond.fail(failure),
    };
    this.#accept(call, accepted);
    return () => {
      isCancelled = true;
      cancel?.();
    };
  }
}

function hasResult(
  job: Job & { readonly call: DataCall },
  at: LedPlace,
  runs: DurableInvocations,
): boolean {
  const { invocations } = at.shard;
  if (invocations === undefined || at.key === "") return false;
  return findStored(newDurableCall(job, { ...at, invocations }, runs))?.result !== undefined;
}

/** Where a call runs on its leader, and its key. */
interface LedPlace extends LocalPartition {
  readonly object: string | undefined;
  readonly key: string;
}

/** The parts of an invocation request that are needed to route it. */
interface DecodedCall {
  readonly collection: ServedCollection;
  readonly fn: CollectionFunction;
  readonly request: { readonly id: string | undefined; readonly partition: number };
}

/** Returns the call with the local partition that it runs on. */
function bindToShard(
  job: PlacedJob & { readonly call: DataCall },
  { collection, shard, object }: LocalPartition & { readonly object: string | undefined },
): PlacedJob & { readonly call: DataCall } {
  const at = { collection, partition: shard.partition, object };
  const call = withFlow(job, collection, () => objectForFlow(shard, object ?? ""));
  return { ...job, call, at };
}

/**
 * For a macro, copies the current flow definition, and the object's state if the flow reads it,
 * into the request, so that a resumed run sees the same input. Every macro call must pass through
 * here, because this also overrides a flow that the caller has put into the request.
 */
function withFlow(
  { call, fn }: Pick<PlacedJob, "fn"> & { readonly call: DataCall },
  collection: ServedCollection,
  state: () => StoredObject | undefined,
): DataCall {
  if (fn.macro === "") return call;
  return { ...call, request: withRun(call.request, fn.macro, collection, state) };
}

/**
 * Returns the call of a durable function under its id. Only the principal and the trace context go
 * on to the function: it trusts the member's headers, and a retry would not have others.
 */
function methodCallOf(call: DataCall, id: string): DataCall {
  const headers = Object.entries(call.headers).filter(([name]) => METHOD_HEADERS.has(name));
  return {
    ...call,
    headers: Object.fromEntries(headers),
    identity: call.identity ?? keyIdentity(id),
    respondAsync: call.respondAsync === true || call.isAsyncIfDurable === true,
  };
}

function keyIdentity(key: string) {
  return { kind: "key" as const, key };
}
