// Routes a function call to the member that must run it, and runs it there. A call takes one of
// three paths:
//
// - Plain: any replica of the partition calls the function at once. For a call on the class, the
//   member that received it does.
// - Exclusive (concurrency Exclusive or Reentrant): the leader calls the function while it holds
//   the lock of the object.
// - Durable (asynchronous calls, macros, and calls with an idempotency key): the leader records the
//   call and its result in the partition, and takes the lock if needed; see durable/.
//   Calls of a function that is declared durable are also retried until they have a final result.
import { randomUUID } from "node:crypto";

import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { findInvocation } from "#workloads/core/grid/invocations/index.ts";
import { withFunction } from "#workloads/core/net/rest/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import type { NameSettings } from "../base/request-checks.ts";
import { checkedId, wellFormed } from "../base/request-checks.ts";
import { invocationIdOf } from "../base/request-identity.ts";
import { nodeTime } from "../base/timers.ts";
import { calledCollection } from "../member/called-collection.ts";
import type { ServedCollection } from "../member/collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import { isProtected } from "../meta/protection.ts";
import type { StoredObject } from "../shards/shard.ts";
import type { NewDurableCall } from "./durable/durable-invocations.ts";
import { DurableInvocations } from "./durable/durable-invocations.ts";
import { DurableMethods } from "./durable/durable-methods.ts";
import { METHOD_HEADERS, methodResponder } from "./durable/method-answers.ts";
import type { QueueHost } from "./durable/queue.ts";
import { InvocationQueue } from "./durable/queue.ts";
import { resultTtlMsOf } from "./durable/result-ttl.ts";
import type { CallingHost, Job } from "./function-call.ts";
import { needsObjectLock, refuseUnmet } from "./function-call.ts";
import { objectForFlow, withRun } from "./inner/macro.ts";
import { runUnconflicted } from "./lock-conflicts.ts";
import { ObjectLocks } from "./object-locks.ts";
import { isPrimaryOnly, replicaFor, runnerAmong } from "./placement.ts";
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
import { runExclusive } from "./exclusive-call.ts";
import type { LocalPartition, PlacedJob } from "./plain-call.ts";
import { runPlain } from "./plain-call.ts";
import { inheritedLock, runReentrant } from "./turns/reentry.ts";

/** The member's settings for function calls. */
export interface InvokeSettings extends NameSettings {
  /** The timeout of a call whose function declares none. */
  readonly invokeTimeoutMs: number;
}

/** The entry point for all function calls that reach this member. */
export class Invocations {
  readonly #host: CallingHost & { readonly locks: ObjectLocks };
  readonly #settings: InvokeSettings;
  /** The object locks, shared by durable and non-durable exclusive calls. */
  readonly #locks = new ObjectLocks();
  readonly durable: DurableInvocations;
  readonly #methods: DurableMethods;
  readonly queue: InvocationQueue;

  constructor(
    host: CallingHost & Pick<QueueHost, "failures" | "isHeld" | "leaders">,
    settings: InvokeSettings,
    log: Logger,
  ) {
    this.#host = { ...host, locks: this.#locks };
    this.#settings = settings;
    this.durable = new DurableInvocations({
      ...host,
      locks: this.#locks,
      log,
      wakeQueue: () => this.wake(),
    });
    this.#methods = new DurableMethods({
      durable: this.durable,
      locks: this.#locks,
      time: nodeTime,
    });
    this.queue = new InvocationQueue({
      member: host.member,
      durable: this.durable,
      methods: this.#methods,
      failures: host.failures,
      isHeld: host.isHeld,
      leaders: host.leaders,
      callers: host.callers,
      time: nodeTime,
      log,
      prepare: (at, invocation) => prepareQueued(host, settings, at, invocation),
    });
  }

  /** Makes the queue look for due invocations at once. Called after a write has queued calls. */
  wake(): void {
    this.queue.wake();
  }

  /** Stops the periodic polling for queued invocations. Running calls continue. */
  close(): void {
    this.queue.close();
    this.#methods.close();
  }

  /**
   * Handles an invocation request: checks it, then runs the function or forwards the request to the
   * responsible member. Throws a GrpcFailure if the request is rejected at once.
   */
  answer(received: DataCall, respond: Responder): Cancel {
    const { member } = this.#host;
    const request = wellFormed(decodeInvokeRequest(received.request));
    const collection = calledCollection(member, received, request.cls);
    const fn = collection.functionOf(request.fn);
    const isNamed = request.fn !== "";
    const call = isNamed
      ? received
      : { ...received, request: withFunction(received.request, fn.name) };
    checkCallable(collection, fn, call);
    if (isProtected(collection.spec)) checkProtectedRequest(fn, call, request.id);
    checkAccess(this.#host, collection, fn, call);
    refuseUnmet(fn, call);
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
        respond,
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
    const objectJob = { ...job, ...bindToShard(job, { collection, shard, object }) };
    const isLeaderRequired = isPrimaryOnly(collection, fn) && shard.lead.kind === "elsewhere";
    if (runsOnAnyReplica(call, fn, collection) && !isLeaderRequired) {
      return runPlain(this.#host, objectJob, respond);
    }
    if (shard.lead.kind !== "here") {
      const { lead } = shard;
      return toLeader(member, { call: identified, collection, partition, lead }, respond);
    }
    const at = { collection, shard, object };
    // An asynchronous call never shares its caller's lock: it runs later and takes the lock itself.
    const lock =
      needsObjectLock(fn) && call.respondAsync !== true
        ? inheritedLock(this.#locks, call, at)
        : undefined;
    if (lock !== undefined) return runReentrant(this.#host, objectJob, lock, respond);
    const run = (currentCall: DataCall, answer: Responder): Cancel => {
      const currentJob = { ...objectJob, call: currentCall };
      if (isDurable) return this.#runDurable(currentJob, { ...at, id }, answer);
      return runExclusive(this.#host, currentJob, { ...at, object: object ?? "" }, answer);
    };
    if (!needsObjectLock(fn) || call.respondAsync === true) return run(objectJob.call, respond);
    return runUnconflicted(objectJob.call, respond, run);
  }

  /**
   * Hands a call to {@link DurableInvocations}. Throws UNSUPPORTED on an Mst shard, which keeps no
   * invocation records, and STORAGE_FULL on a Basic shard whose disk is full.
   */
  #runDurable(
    { call, fn, timeLimitMs }: Job & { readonly call: DataCall },
    at: LocalPartition & { readonly object: string | undefined; readonly id: string },
    respond: Responder,
  ): Cancel {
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
    if (collection.spec.shardType === "Basic" && !this.#host.member.mayGrow) {
      throw refuse("STORAGE_FULL", "the disk of this partition is full: only deletes are accepted");
    }
    const { method, request, headers } = call;
    const ttlMs = resultTtlMsOf(fn, headers);
    const durable = { ...at, invocations, fn, timeLimitMs, method, request, headers, ttlMs };
    if (call.respondAsync === true) this.durable.accept(durable, respond, () => this.queue.wake());
    else if (fn.durable || isStoredAsDurable(durable)) {
      return this.#methods.answer(durable, call.timeoutMs, respond);
    } else if (fn.macro !== "") return this.#queueThenRun(durable, respond);
    else return this.durable.answer(durable, respond);
    return undefined;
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
        if (!isCancelled) cancel = this.durable.answer(call, respond);
      },
      fail: (failure) => respond.fail(failure),
    };
    this.durable.accept(call, accepted, () => this.queue.wake());
    return () => {
      isCancelled = true;
      cancel?.();
    };
  }
}

/** The parts of an invocation request that are needed to route it. */
interface DecodedCall {
  readonly collection: ServedCollection;
  readonly fn: CollectionFunction;
  readonly request: { readonly id: string | undefined; readonly partition: number };
}

/** Returns the call with the local partition that it runs on. */
function bindToShard(
  { call, fn }: Pick<PlacedJob, "fn"> & { readonly call: DataCall },
  { collection, shard, object }: LocalPartition & { readonly object: string | undefined },
): Pick<PlacedJob, "at"> & { readonly call: DataCall } {
  const at = { collection, partition: shard.partition, object };
  return { call: withFlow({ call, fn }, collection, () => objectForFlow(shard, object ?? "")), at };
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

/** True for a pending durable call, also if its function is not declared durable any more. */
function isStoredAsDurable({ invocations, id }: NewDurableCall): boolean {
  return findInvocation(invocations.reader, id, nodeTime.clock.nowMs())?.durable !== undefined;
}

function keyIdentity(key: string) {
  return { kind: "key" as const, key };
}
