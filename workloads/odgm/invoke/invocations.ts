// Invocations: the owner of the object calls the function. Calls from outside are checked by the
// gateway; callers of this port need the credential that functions are given. A call with an id,
// by its idempotency key or because its caller does not wait, is remembered by the partition
// (durable/).
import { randomUUID } from "node:crypto";

import { create } from "@bufbuild/protobuf";

import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { CollectionFunctionSchema } from "#api/gen/oaas-admin_pb.ts";
import {
  EXCLUSIVE_HEADER,
  mayCall,
  renderExclusiveToken,
} from "#workloads/core/grid/demand/index.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import { SEND_FUNCTION } from "#workloads/core/grid/invocations/index.ts";
import { withFunction } from "#workloads/core/net/rest/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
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
import type { Owner, ServedCollection } from "../member/collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import { replicasOf } from "../meta/replicas.ts";
import type { Shard, StoredObject } from "../shards/shard.ts";
import type { NewDurableCall } from "./durable/durable-invocations.ts";
import { DurableInvocations, RESULT_TTL_MS } from "./durable/durable-invocations.ts";
import type { QueuedAt } from "./durable/queue.ts";
import { InvocationQueue } from "./durable/queue.ts";
import type { CallingHost, Job } from "./function-call.ts";
import { callerIn, callFunction, isInner, needsObjectLock, refuseUnmet } from "./function-call.ts";
import { withRun } from "./inner/macro.ts";
import { chained, isLockConflict, lockConflict, runUnconflicted } from "./lock-conflicts.ts";
import type { ObjectLock, ReleaseLock } from "./object-locks.ts";
import { lockNameOf, ObjectLocks } from "./object-locks.ts";
import { findActive } from "./standby.ts";

/** How invocations are treated. */
export interface InvokeSettings extends NameSettings {
  /** Bound of an invocation if the function says nothing. */
  readonly invokeTimeoutMs: number;
}

/** Calls functions for one member. */
export class Invocations {
  readonly #host: CallingHost;
  readonly #settings: InvokeSettings;
  /** Of exclusive calls. */
  readonly #locks = new ObjectLocks();
  readonly durable: DurableInvocations;
  readonly #queue: InvocationQueue;

  constructor(host: CallingHost, settings: InvokeSettings, log: Logger) {
    this.#host = host;
    this.#settings = settings;
    this.durable = new DurableInvocations({
      ...host,
      locks: this.#locks,
      queued: () => this.wake(),
    });
    this.#queue = new InvocationQueue({
      member: host.member,
      durable: this.durable,
      time: nodeTime,
      log,
      prepare: (at, invocation) => this.#prepare(at, invocation),
    });
  }

  /** Calls may have been queued that are due. */
  wake(): void {
    this.#queue.wake();
  }

  /** Begins nothing more by itself. */
  close(): void {
    this.#queue.close();
  }

  /** Calls the function, or hands the call to the owner of the object. Throws the refusal. */
  answer(given: DataCall, respond: Responder): Cancel {
    const { member } = this.#host;
    const request = wellFormed(decodeInvokeRequest(given.request));
    const collection = calledCollection(member, given, request.cls);
    const fn = collection.functionOf(request.fn);
    const isNamed = request.fn !== "";
    const call = isNamed ? given : { ...given, request: withFunction(given.request, fn.name) };
    refuseUnserved(collection, fn, call);
    this.#refuseStrangers(collection, fn, call);
    refuseUnmet(fn, call);
    const asked = { collection, fn, request };
    // What was handed on has found the replica that calls.
    if (!fn.standby || !isForAnyReplica(call, fn, collection) || call.forwarded) {
      return this.#place(call, asked, respond);
    }
    return this.#atActive(call, asked, respond);
  }

  /** The function stands by at all replicas but one: the call is made there. */
  #atActive(call: DataCall, asked: Asked, respond: Responder): Cancel {
    const { member } = this.#host;
    const { collection, fn, request } = asked;
    const partition =
      call.method === Method.INVOKE_OBJ
        ? collection.partitionOf(
            checkedId(request.id, collection.objectIds, this.#settings),
            request.partition,
          )
        : request.partition;
    let cancel: Cancel;
    let isGone = false;
    findActive(member.peers, collection, { fn, partition }, (active) => {
      if (isGone) return;
      try {
        if (active === undefined) {
          cancel = this.#place(call, asked, respond);
          return;
        }
        const owner = { kind: "remote" as const, member: active, others: [], partition };
        cancel = forward(member, { call, collection, owner }, respond);
      } catch (cause: unknown) {
        respond.fail(toFailure(cause));
      }
    });
    return () => {
      isGone = true;
      cancel?.();
    };
  }

  /** Finds out where it belongs, and calls the function if that is here. */
  #place(call: DataCall, { collection, fn, request }: Asked, respond: Responder): Cancel {
    const { member } = this.#host;
    const { spec } = collection;
    const ofClass = { collection, partition: request.partition, object: undefined };
    const job = { call, fn, bound: this.#boundOf(fn), at: ofClass, spec };
    const onObject = call.method === Method.INVOKE_OBJ;
    const isDurable = isDurableCall(call, fn, collection);
    if (!onObject && !isDurable) return this.#run(job, respond);
    const object = onObject
      ? checkedId(request.id, collection.objectIds, this.#settings)
      : undefined;
    const id = isDurable ? (invocationIdOf(call) ?? randomUUID()) : "";
    const named = isDurable ? { ...call, identity: call.identity ?? keyOf(id) } : call;
    const partition = collection.partitionOf(object ?? id, request.partition);
    const owner = onlyPrimary(collection, fn, partition) ?? collection.ownerOf(partition);
    if (owner.kind === "remote") {
      return forward(member, { call: named, collection, owner }, respond);
    }
    const { shard } = owner;
    const ofObject = { ...job, ...asAccepted(job, { collection, shard, object }) };
    const isElsewhere = isPrimaryOnly(collection, fn) && shard.lead.kind === "elsewhere";
    if (isForAnyReplica(call, fn, collection) && !isElsewhere) return this.#run(ofObject, respond);
    if (shard.lead.kind !== "here") {
      const { lead } = shard;
      return toLeader(member, { call: named, collection, partition, lead }, respond);
    }
    const at = { collection, shard, object };
    // What is carried out later waits for the lock like any other.
    const lock =
      needsObjectLock(fn) && call.respondAsync !== true ? this.#ownLock(call, at) : undefined;
    if (lock !== undefined) return this.#comeBack(ofObject, lock, respond);
    const run = (now: DataCall, answer: Responder): Cancel => {
      const made = { ...ofObject, call: now };
      if (isDurable) return this.#remembered(made, { ...at, id }, answer);
      return this.#runAlone(made, { ...at, object: object ?? "" }, answer);
    };
    if (!needsObjectLock(fn) || call.respondAsync === true) return run(ofObject.call, respond);
    return runUnconflicted(ofObject.call, respond, run);
  }

  /** Gateways and members have already checked access; other callers need a credential. */
  #refuseStrangers(collection: ServedCollection, fn: CollectionFunction, call: DataCall): void {
    const { callers } = this.#host;
    if (callers === undefined || call.isFromMember || call.isOwn === true) return;
    const caller = callerIn(callers, call.headers);
    if (mayCall(fn.access, collection.name, caller)) return;
    const from = caller === undefined ? "outside" : `functions of ${caller}`;
    throw refuse("ACCESS_DENIED", `function "${fn.name}" is ${fn.access}, not for ${from}`);
  }

  #boundOf(fn: CollectionFunction): number {
    return (fn.timeoutMs === 0 ? this.#settings.invokeTimeoutMs : fn.timeoutMs) + fn.wakeTimeoutMs;
  }

  #run(job: PlacedJob, respond: Responder): () => void {
    const { at, fn, call } = job;
    return callFunction(this.#host, job, (result) => {
      if (isLockConflict(result)) {
        respond.fail(result);
        return;
      }
      this.#host.events.ended({ ...at, fn: fn.name, call, result }, (unsure) => {
        if (unsure !== undefined) respond.fail(unsure);
        else if (result instanceof GrpcFailure) respond.fail(result);
        else respond.ok([result]);
      });
    });
  }

  #remembered(
    { call, fn, bound }: Job & { readonly call: DataCall },
    at: Place & { readonly object: string | undefined; readonly id: string },
    respond: Responder,
  ): Cancel {
    const { collection, shard } = at;
    const { invocations } = shard;
    if (invocations === undefined) {
      const text = "a retry could reach another replica, which could not detect the duplicate";
      throw refuse(
        "UNSUPPORTED",
        `class ${collection.name} is ${collection.spec.shardType}: ${text}`,
      );
    }
    if (collection.spec.shardType === "Basic" && !this.#host.member.mayGrow) {
      throw refuse("STORAGE_FULL", "the disk of this partition is full: only deletes are accepted");
    }
    const { method, request, headers } = call;
    const ttlMs = fn.resultTtlSeconds === 0 ? RESULT_TTL_MS : fn.resultTtlSeconds * 1000;
    const durable = { ...at, invocations, fn, bound, method, request, headers, ttlMs };
    if (call.respondAsync === true) this.durable.accept(durable, respond, () => this.#queue.wake());
    else if (fn.macro !== "") return this.#acceptedFirst(durable, respond);
    else return this.durable.answer(durable, respond);
    return undefined;
  }

  /** A flow ends even if its caller and this member go before. */
  #acceptedFirst(call: NewDurableCall, respond: Responder): Cancel {
    let cancel: Cancel;
    let isGone = false;
    const accepted: Responder = {
      ok: () => {
        if (!isGone) cancel = this.durable.answer(call, respond);
      },
      fail: (failure) => respond.fail(failure),
    };
    this.durable.accept(call, accepted, () => this.#queue.wake());
    return () => {
      isGone = true;
      cancel?.();
    };
  }

  /** What was queued, as it is called now. Throws while the function is switched off. */
  #prepare({ collection }: QueuedAt, { fn: name, object, work, atMs }: Invocation) {
    const known = collection.spec.functions.find((fn) => fn.name === name);
    const fn =
      name === SEND_FUNCTION ? SEND : (known ?? create(CollectionFunctionSchema, { name }));
    if (fn.disabled) throw refuse("FUNCTION_DISABLED", `function "${name}" is disabled`);
    const text = `class ${collection.name} has no workload for function "${name}"`;
    const refusal = hasWorkload(fn) ? undefined : refuse("NO_FUNCTION", text);
    return {
      collection,
      fn,
      object: object === "" ? undefined : object,
      request: work?.request ?? new Uint8Array(0),
      // Among others that wait it is as old as it is.
      headers: chained({}, atMs),
      bound: this.#boundOf(fn),
      refusal,
      // What an exclusive call has written is nowhere yet, so it may as well begin again.
      endsUnknown: !fn.immutable && !needsObjectLock(fn),
    };
  }

  /** The lock that the call was made under, if it is of its own object. Throws TOKEN_STALE. */
  #ownLock(
    call: DataCall,
    at: Place & { readonly object: string | undefined },
  ): ObjectLock | undefined {
    const { collection, object = "" } = at;
    const lock = this.#locks.current(lockNameOf(at));
    if (lock?.isOf(call.headers) === true) return lock;
    if (tokenOf(call, collection.name, object) === undefined) return undefined;
    const text = `the call of "${object}" that this one is part of has ended`;
    throw refuse("TOKEN_STALE", `${text}, or did not forward its tracestate`);
  }

  /** Calls the function beside the call that it comes back from, as a part of it. */
  #comeBack(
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
    if (isDurableCall(call, fn, at.collection)) {
      throw refuse("UNSUPPORTED", `${text}, and is recorded with it: omit the idempotency key`);
    }
    const end = lock.enter();
    const headers = { ...call.headers, [EXCLUSIVE_HEADER]: token };
    const cancel = this.#run({ ...job, call: { ...call, headers } }, releasing(respond, end));
    return () => {
      cancel();
      end();
    };
  }

  /**
   * Calls the function when no other exclusive call of the object runs, with a token that is later
   * than all before: what a call writes that was given up, and runs on somewhere, is TOKEN_STALE.
   */
  #runAlone(job: PlacedJob, at: Place & { readonly object: string }, respond: Responder): Cancel {
    const { collection, shard, object } = at;
    const { call } = job;
    const cls = collection.name;
    const cameAt = performance.now();
    let cancel: Cancel;
    let release: ReleaseLock | undefined;
    let isGone = false;
    const refuseLock = (): void => respond.fail(lockConflict(object));
    const begin = (end: ReleaseLock, lock: ObjectLock): void => {
      release = end;
      const ending = releasing(respond, end);
      shard.issueToken(object, (token) => {
        const timeoutMs = call.timeoutMs - (performance.now() - cameAt);
        if (token instanceof GrpcFailure) {
          ending.fail(token);
          return;
        }
        if (isGone || timeoutMs < 1) {
          const text = "the call was cancelled while it waited for the object lock";
          ending.fail(new GrpcFailure(status.DEADLINE_EXCEEDED, "DEADLINE_EXCEEDED", text));
          return;
        }
        const held = renderExclusiveToken({ ...token, cls, object });
        const headers = lock.begin({ headers: call.headers, token: held, fn: job.fn });
        cancel = this.#run({ ...job, call: { ...call, timeoutMs, headers } }, ending);
      });
    };
    const by = { headers: call.headers, refuse: refuseLock };
    const leave = this.#locks.take(lockNameOf(at), begin, by);
    if (leave === undefined) throw refuse("OVERLOADED", `too many calls wait for "${object}"`);
    return () => {
      isGone = true;
      leave();
      // A cancelled call does not report its end.
      cancel?.();
      release?.();
    };
  }
}

/** Hands a call to its target; made again, it is still one. */
const SEND = create(CollectionFunctionSchema, {
  name: SEND_FUNCTION,
  builtin: "Send",
  immutable: true,
});

/** A call of a function, and what it is called on. */
interface PlacedJob extends Job {
  readonly at: Pick<EndedCall, "collection" | "partition" | "object">;
}

/** A call, decoded as far as needed. */
interface Asked {
  readonly collection: ServedCollection;
  readonly fn: CollectionFunction;
  readonly request: { readonly id: string | undefined; readonly partition: number };
}

/**
 * Upstream's option: functions are called by the primary of a partition alone. One that stands by
 * is called by one replica anyway.
 */
function isPrimaryOnly({ spec }: ServedCollection, fn: CollectionFunction): boolean {
  return spec.options["invoke_only_primary"] === "true" && !fn.standby;
}

/** The primary, if it is another member and none of the replicas leads. */
function onlyPrimary(
  collection: ServedCollection,
  fn: CollectionFunction,
  partition: number,
): Owner | undefined {
  if (!isPrimaryOnly(collection, fn) || collection.spec.shardType !== "Mst") return undefined;
  const [primary] = replicasOf(collection.spec, partition);
  const member = collection.members.find(({ id }) => id === primary?.id);
  return member && { kind: "remote", member, others: [], partition };
}

/** The call and where it is; a macro with its flow and object as they are now. */
function asAccepted(
  { call, fn }: Pick<PlacedJob, "fn"> & { readonly call: DataCall },
  { collection, shard, object }: Place & { readonly object: string | undefined },
): Pick<PlacedJob, "at"> & { readonly call: DataCall } {
  const at = { collection, partition: shard.partition, object };
  if (fn.macro === "") return { call, at };
  const state = (): StoredObject | undefined => shard.get(object ?? "");
  return { call: { ...call, request: withRun(call.request, fn.macro, collection, state) }, at };
}

/** Whether the partition remembers it. */
function isDurableCall(
  call: DataCall,
  fn: CollectionFunction,
  { spec }: Pick<ServedCollection, "spec">,
): boolean {
  // The runs of a macro are remembered wherever anything is.
  const isRun = fn.macro !== "" && spec.shardType !== "Mst";
  if (call.respondAsync === true || isRun) return true;
  return call.identity !== undefined && !fn.immutable;
}

/** Whether it needs no leader: nothing of it is remembered, and it waits for no lock. */
function isForAnyReplica(
  call: DataCall,
  fn: CollectionFunction,
  collection: Pick<ServedCollection, "spec">,
): boolean {
  return !isDurableCall(call, fn, collection) && !needsObjectLock(fn);
}

/** Where the owner of a call is. */
interface Place {
  readonly collection: ServedCollection;
  readonly shard: Shard;
}

function releasing(respond: Responder, end: () => void): Responder {
  return {
    ok: (responses) => {
      end();
      respond.ok(responses);
    },
    fail: (failure) => {
      end();
      respond.fail(failure);
    },
  };
}

function keyOf(key: string) {
  return { kind: "key" as const, key };
}

function refuseUnserved(
  collection: ServedCollection,
  fn: CollectionFunction,
  call: DataCall,
): void {
  const name = `function "${fn.name}" of class ${collection.name}`;
  if (fn.disabled) throw refuse("FUNCTION_DISABLED", `${name} is disabled`);
  if (needsObjectLock(fn) && call.method !== Method.INVOKE_OBJ) {
    const text = `${name}: concurrency ${fn.concurrency} applies only to calls on an object`;
    throw refuse("UNSUPPORTED", text);
  }
  if (!hasWorkload(fn)) throw refuse("NO_FUNCTION", `${name} has no workload`);
}

function hasWorkload(fn: CollectionFunction): boolean {
  return fn.url !== "" || isInner(fn);
}
