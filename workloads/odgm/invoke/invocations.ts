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

import { create } from "@bufbuild/protobuf";

import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { CollectionFunctionSchema } from "#api/gen/oaas-admin_pb.ts";
import type { ExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import {
  EXCLUSIVE_HEADER,
  mayCall,
  renderExclusiveToken,
} from "#workloads/core/grid/demand/index.ts";
import { eventTrace } from "#workloads/core/grid/events/index.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import {
  findInvocation,
  isAlarm,
  queuedRequestOf,
  SEND_FUNCTION,
} from "#workloads/core/grid/invocations/index.ts";
import { withFunction } from "#workloads/core/net/rest/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import type { NameSettings } from "../base/request-checks.ts";
import { checkedId, wellFormed } from "../base/request-checks.ts";
import { invocationIdOf, tokenOf } from "../base/request-identity.ts";
import { nodeTime } from "../base/timers.ts";
import type { EndedCall } from "../events/events.ts";
import { calledCollection } from "../member/called-collection.ts";
import type { ServedCollection } from "../member/collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import { isProtected } from "../meta/protection.ts";
import { storedTraceOf } from "../meta/stored-trace.ts";
import type { Shard, StoredObject } from "../shards/shard.ts";
import type { NewDurableCall } from "./durable/durable-invocations.ts";
import { DurableInvocations } from "./durable/durable-invocations.ts";
import { DurableMethods } from "./durable/durable-methods.ts";
import { METHOD_HEADERS, methodResponder } from "./durable/method-answers.ts";
import type { QueuedAt, QueueHost } from "./durable/queue.ts";
import { InvocationQueue } from "./durable/queue.ts";
import { resultTtlMsOf } from "./durable/result-ttl.ts";
import type { CallingHost, Job } from "./function-call.ts";
import {
  callerIn,
  callFunction,
  carriesState,
  isInner,
  needsObjectLock,
  refuseUnmet,
} from "./function-call.ts";
import { objectForFlow, refuseOwnFlow, withRun } from "./inner/macro.ts";
import { chained, isLockConflict, lockConflict, runUnconflicted } from "./lock-conflicts.ts";
import type { ObjectLock, ReleaseLock } from "./object-locks.ts";
import { lockNameOf, ObjectLocks } from "./object-locks.ts";
import { ownPrincipal, withPrincipal } from "../meta/principals.ts";
import { isPrimaryOnly, replicaFor, runnerAmong } from "./placement.ts";
import { findActive } from "./standby.ts";

/** The member's settings for function calls. */
export interface InvokeSettings extends NameSettings {
  /** The timeout of a call whose function declares none. */
  readonly invokeTimeoutMs: number;
}

/** The entry point for all function calls that reach this member. */
export class Invocations {
  readonly #host: CallingHost;
  readonly #settings: InvokeSettings;
  /** The object locks, shared by durable and non-durable exclusive calls. */
  readonly #locks = new ObjectLocks();
  readonly durable: DurableInvocations;
  readonly #methods: DurableMethods;
  readonly queue: InvocationQueue;

  constructor(
    host: CallingHost & Pick<QueueHost, "failures" | "isHeld">,
    settings: InvokeSettings,
    log: Logger,
  ) {
    this.#host = host;
    this.#settings = settings;
    this.durable = new DurableInvocations({
      ...host,
      locks: this.#locks,
      log,
      wakeQueue: (afterMs) => (afterMs === undefined ? this.wake() : this.queue.wakeAfter(afterMs)),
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
      time: nodeTime,
      log,
      prepare: (at, invocation) => this.#prepareQueued(at, invocation),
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
    this.#checkAccess(collection, fn, call);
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
    const job = { call, fn, timeLimitMs: this.#timeLimitMs(fn), at: classTarget, spec };
    const onObject = call.method === Method.INVOKE_OBJ;
    const isDurable = isDurableCall(call, fn, collection);
    if (!onObject && !isDurable && fn.disabled) {
      const owner = runnerAmong({ ...classTarget, call, fn }, collection.members);
      return forward(member, { call, collection, owner }, respond);
    }
    if (!onObject && !isDurable) {
      return this.#run({ ...job, call: withFlow(job, collection, () => undefined) }, respond);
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
      return this.#run(objectJob, respond);
    }
    if (shard.lead.kind !== "here") {
      const { lead } = shard;
      return toLeader(member, { call: identified, collection, partition, lead }, respond);
    }
    const at = { collection, shard, object };
    // An asynchronous call never shares its caller's lock: it runs later and takes the lock itself.
    const lock =
      needsObjectLock(fn) && call.respondAsync !== true ? this.#inheritedLock(call, at) : undefined;
    if (lock !== undefined) return this.#runReentrant(objectJob, lock, respond);
    const run = (currentCall: DataCall, answer: Responder): Cancel => {
      const currentJob = { ...objectJob, call: currentCall };
      if (isDurable) return this.#runDurable(currentJob, { ...at, id }, answer);
      return this.#runExclusive(currentJob, { ...at, object: object ?? "" }, answer);
    };
    if (!needsObjectLock(fn) || call.respondAsync === true) return run(objectJob.call, respond);
    return runUnconflicted(objectJob.call, respond, run);
  }

  /**
   * Throws ACCESS_DENIED unless the caller's credential permits calling the function. Calls from
   * gateways and members were checked by their sender, and are exempt like this member's own.
   * Without certificates, callers cannot be identified and nothing is checked.
   */
  #checkAccess(collection: ServedCollection, fn: CollectionFunction, call: DataCall): void {
    const { callers } = this.#host;
    if (callers === undefined || call.isFromMember || call.isOwn === true) return;
    const caller = callerIn(callers, call.headers);
    if (mayCall(fn.access, collection.name, caller)) return;
    const from = caller === undefined ? "outside" : `functions of ${caller}`;
    throw refuse("ACCESS_DENIED", `function "${fn.name}" is ${fn.access}, not for ${from}`);
  }

  /** The longest duration of a call: the function's timeout plus the time to wake its workload. */
  #timeLimitMs(fn: CollectionFunction): number {
    return (fn.timeoutMs === 0 ? this.#settings.invokeTimeoutMs : fn.timeoutMs) + fn.wakeTimeoutMs;
  }

  /**
   * Calls the function, records its end for triggers, and then responds. A lock conflict is not
   * recorded, because the call will be restarted. Returns a function that cancels the call.
   */
  #run(job: PlacedJob, respond: Responder): () => void {
    const { at, fn, call } = job;
    return callFunction(this.#host, job, (result) => {
      if (isLockConflict(result)) {
        respond.fail(result);
        return;
      }
      this.#host.events.recordEnd({ ...at, fn: fn.name, call, result }, (recordFailure) => {
        if (recordFailure !== undefined) respond.fail(recordFailure);
        else if (result instanceof GrpcFailure) respond.fail(result);
        else respond.ok([result]);
      });
    });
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

  /**
   * Builds the call for a queued invocation from the current class definition. Throws
   * FUNCTION_DISABLED while the function is disabled, which leaves the invocation queued. A durable
   * call gets that failure as its `refusal`, and stays durable whatever the definition says.
   */
  #prepareQueued({ collection, id }: QueuedAt, invocation: Invocation) {
    const { fn: name, object, atMs, durable } = invocation;
    const queued = queuedRequestOf(invocation);
    // Only the class can set an alarm, so this holds also for one that was set while it was open.
    const principal = isAlarm(id, invocation)
      ? ownPrincipal(collection.spec, this.#host.callers?.namespace)
      : queued?.principal;
    const declared = collection.functions.find(name);
    const fn =
      name === SEND_FUNCTION
        ? SEND_BUILTIN
        : (declared ?? create(CollectionFunctionSchema, { name }));
    const disabled = fn.disabled
      ? refuse("FUNCTION_DISABLED", `function "${name}" is disabled`)
      : undefined;
    if (disabled !== undefined && durable === undefined) throw disabled;
    const text = `class ${collection.name} has no workload for function "${name}"`;
    const refusal = disabled ?? (hasWorkload(fn) ? undefined : refuse("NO_FUNCTION", text));
    const depth = durable && durable.depth > 0 ? eventTrace(id, durable.depth, xxh3) : {};
    const trace = { ...depth, ...storedTraceOf(queued?.request) };
    return {
      collection,
      fn: durable === undefined ? fn : { ...fn, durable: true },
      object: object === "" ? undefined : object,
      request: queued?.request ?? new Uint8Array(0),
      // In a lock conflict the older call wins. A queued call's age counts from its time in the
      // queue, so it keeps its priority across attempts.
      headers: chained(withPrincipal(trace, principal), durable?.acceptedAtMs ?? atMs),
      timeLimitMs: this.#timeLimitMs(fn),
      refusal,
      // A retry after an unknown outcome is safe for an immutable function, and for an exclusive
      // one, whose writes are staged until it ends. Any other function might take effect twice.
      failsOnUnknownOutcome: !fn.immutable && !needsObjectLock(fn),
    };
  }

  /**
   * Returns the object's lock if the call was made, directly or indirectly, by the call that holds
   * this lock. Throws TOKEN_STALE if the call carries a fencing token for the object but does not
   * belong to the current lock holder.
   */
  #inheritedLock(
    call: DataCall,
    at: LocalPartition & { readonly object: string | undefined },
  ): ObjectLock | undefined {
    const { collection, object = "" } = at;
    const lock = this.#locks.current(lockNameOf(at));
    if (lock?.isOf(call.headers) === true) return lock;
    if (tokenOf(call, collection.name, object) === undefined) return undefined;
    const text = `the call of "${object}" that this one is part of has ended`;
    throw refuse("TOKEN_STALE", `${text}, or did not forward its tracestate`);
  }

  /**
   * Runs a nested call on an object that one of its own callers has locked. The call shares that
   * lock and its fencing token, since waiting for the lock would deadlock. Throws CALL_CYCLE unless
   * both functions are Reentrant, or if too many calls share the lock.
   */
  #runReentrant(
    job: PlacedJob & { readonly call: DataCall },
    lock: ObjectLock,
    respond: Responder,
  ): Cancel {
    const { call, fn, at } = job;
    const text = `"${at.object ?? ""}" is in a call that waits for this one`;
    if (lock.isFull) throw refuse("CALL_CYCLE", `${text}, and for too many others`);
    const token = fn.concurrency === "Reentrant" ? lock.token : undefined;
    if (token === undefined) {
      throw refuse(
        "CALL_CYCLE",
        `${text}: set concurrency Reentrant on both functions to allow this`,
      );
    }
    if (fn.durable) throw refuse("CALL_CYCLE", `${text}: a durable function cannot share a lock`);
    if (isDurableCall(call, fn, at.collection)) {
      throw refuse("UNSUPPORTED", `${text}, and is recorded with it: omit the idempotency key`);
    }
    const releaseLock = lock.enter();
    const headers = { ...call.headers, [EXCLUSIVE_HEADER]: token };
    const cancel = this.#run(
      { ...job, call: { ...call, headers } },
      releaseBeforeResponse(respond, releaseLock),
    );
    return () => {
      cancel();
      releaseLock();
    };
  }

  /**
   * Waits for the object's lock, then calls the function with a new fencing token. The token is
   * greater than all earlier ones, so the writes of an abandoned call that is still running
   * somewhere fail with TOKEN_STALE. A call of a runner does not wait for the sync of earlier
   * writes, and may release the lock before its own is synced; see runner-call.ts.
   */
  #runExclusive(
    job: PlacedJob,
    at: LocalPartition & { readonly object: string },
    respond: Responder,
  ): Cancel {
    const { collection, shard, object } = at;
    const { call } = job;
    const cls = collection.name;
    const arrivedAtMs = performance.now();
    let cancel: Cancel;
    let release: ReleaseLock | undefined;
    let isCancelled = false;
    const refuseLock = (): void => respond.fail(lockConflict(object));
    const begin = (releaseLock: ReleaseLock, lock: ObjectLock): void => {
      release = releaseLock;
      const releasingResponder = releaseBeforeResponse(respond, releaseLock);
      const run = (token: ExclusiveToken | GrpcFailure, pipeline?: Job["pipeline"]): void => {
        const timeoutMs = call.timeoutMs - (performance.now() - arrivedAtMs);
        if (token instanceof GrpcFailure) {
          releasingResponder.fail(token);
          return;
        }
        if (isCancelled || timeoutMs < 1) {
          const text = "the call was cancelled while it waited for the object lock";
          releasingResponder.fail(
            new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", text),
          );
          return;
        }
        const tokenHeader = renderExclusiveToken({ ...token, cls, object });
        const headers = lock.begin({ headers: call.headers, token: tokenHeader, fn: job.fn });
        const lockedJob = { ...job, call: { ...call, timeoutMs, headers }, pipeline };
        cancel = this.#run(lockedJob, releasingResponder);
      };
      const unsynced = carriesState(this.#host, job) ? shard.unsynced : undefined;
      const token = unsynced?.issueToken(object);
      if (unsynced === undefined || token === undefined) shard.issueToken(object, run);
      else run(token, { unsynced, object, releaseLock });
    };
    const taker = { headers: call.headers, refuse: refuseLock };
    const leaveQueue = this.#locks.take(lockNameOf(at), begin, taker);
    if (leaveQueue === undefined) throw refuse("OVERLOADED", `too many calls wait for "${object}"`);
    return () => {
      isCancelled = true;
      leaveQueue();
      // A cancelled call never responds, so its lock must be released here.
      cancel?.();
      release?.();
    };
  }
}

/**
 * The built-in function that delivers a call which a write has queued. It is marked immutable, so
 * it may be retried: every attempt sends the same idempotency key.
 */
const SEND_BUILTIN = create(CollectionFunctionSchema, {
  name: SEND_FUNCTION,
  builtin: "Send",
  immutable: true,
});

/** A function call together with the collection, partition and object that it runs on. */
interface PlacedJob extends Job {
  readonly at: Pick<EndedCall, "collection" | "partition" | "object">;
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
 * Whether the partition must record the call and its result. True for asynchronous calls, for
 * macros, for durable functions, and for calls with a request identity unless the function is
 * immutable.
 */
function isDurableCall(
  call: DataCall,
  fn: CollectionFunction,
  { spec }: Pick<ServedCollection, "spec">,
): boolean {
  // Mst shards keep no invocation records, so macros run there without durability.
  const isMacroRun = fn.macro !== "" && spec.shardType !== "Mst";
  if (call.respondAsync === true || isMacroRun || fn.durable) return true;
  return call.identity !== undefined && !fn.immutable;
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

/** Whether a follower may run the call: true if it is neither durable nor exclusive. */
function runsOnAnyReplica(
  call: DataCall,
  fn: CollectionFunction,
  collection: Pick<ServedCollection, "spec">,
): boolean {
  return !isDurableCall(call, fn, collection) && !needsObjectLock(fn);
}

/** A partition of which this member holds a replica. */
interface LocalPartition {
  readonly collection: ServedCollection;
  readonly shard: Shard;
}

function releaseBeforeResponse(respond: Responder, releaseLock: () => void): Responder {
  return {
    ok: (responses) => {
      releaseLock();
      respond.ok(responses);
    },
    fail: (failure) => {
      releaseLock();
      respond.fail(failure);
    },
  };
}

function keyIdentity(key: string) {
  return { kind: "key" as const, key };
}

/** Throws if the function runs in no site, has no workload, or is exclusive but has no object. */
function checkCallable(collection: ServedCollection, fn: CollectionFunction, call: DataCall): void {
  const name = `function "${fn.name}" of class ${collection.name}`;
  const runsElsewhere = fn.disabled && collection.functions.isPartial(fn.name);
  if (fn.disabled && !runsElsewhere) throw refuse("FUNCTION_DISABLED", `${name} is disabled`);
  if (needsObjectLock(fn) && call.method !== Method.INVOKE_OBJ) {
    const text = `${name}: concurrency ${fn.concurrency} applies only to calls on an object`;
    throw refuse("OBJECT_REQUIRED", text);
  }
  if (!runsElsewhere && !hasWorkload(fn)) throw refuse("NO_FUNCTION", `${name} has no workload`);
}

/** Throws INVALID_REQUEST if the request could do more than what the gateway has authorized. */
function checkProtectedRequest(fn: CollectionFunction, call: DataCall, object = ""): void {
  // Built-in functions, macros and HTTP functions would act on an object that no rule has seen.
  if (call.method === Method.INVOKE_FN && object !== "") {
    throw refuse("INVALID_REQUEST", "a call on the class must not name an object");
  }
  // A stored request may run when its function has become a macro.
  const isStored = call.respondAsync === true || fn.durable;
  if (isStored && fn.macro === "") refuseOwnFlow(call.request);
}

function hasWorkload(fn: CollectionFunction): boolean {
  return fn.url !== "" || isInner(fn);
}
