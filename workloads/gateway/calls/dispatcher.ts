import { randomUUID } from "node:crypto";

import { Method, SessionRequestSchema } from "#api/gen/oaas-stream_pb.ts";
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { NO_CALL_HEADERS } from "#workloads/core/grid/call-metadata/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcCode, withFunction, type CallFault } from "#workloads/core/net/rest/index.ts";
import type { StreamCall, StreamClient, WireReply } from "#workloads/platform/stream/index.ts";
import { failedReply, LONG_POLLS } from "#workloads/platform/stream/index.ts";

import { Guard, type Admission } from "../access/guard.ts";
import { isInvocation } from "../access/operations.ts";
import { shownMessage } from "../access/outside-answer.ts";
import { startOutside } from "../access/outside-call.ts";
import type { ClassRoute } from "../routing/class-route.ts";
import type { Caller as CallingClass, ClassSubject } from "../routing/find-class.ts";
import { findClass } from "../routing/find-class.ts";
import type { CallSubject, Destination } from "../routing/resolve.ts";
import { resolveCall, resolveStandalone } from "../routing/resolve.ts";
import type { Caller, CallHead, CallSink, GatewayCall } from "./call.ts";
import { asClassCall, FOR_CLASSES_ONLY, isFromClass } from "./class-calls.ts";
import { Leaders } from "./leaders.ts";
import { MEMBER_CALLS_MAX } from "./member-pool.ts";
import type { DispatcherOptions, MemberAddress } from "./options.ts";
import { CallRun } from "./run.ts";
import { ClientSessions, type SessionRequest } from "./sessions.ts";

/**
 * Routes each call and sends it to a member's link or to a function. Retries are handled in run.ts.
 * This is the hot path, so it uses callbacks instead of promises.
 */
export class Dispatcher implements Caller {
  readonly options: DispatcherOptions;
  readonly leaders = new Leaders();
  readonly sessions = new ClientSessions((at, session, done) => this.#open(at, session, done));
  readonly guard: Guard;
  /** Long polls in flight on each link. The number of watches and streams bounds them. */
  readonly #polls = new WeakMap<StreamClient, number>();

  constructor(options: DispatcherOptions) {
    this.options = options;
    this.guard = new Guard(options);
  }

  admit(head: CallHead): Admission | Promise<Admission> {
    return this.options.loading?.(head.cls)?.then(() => this.#admit(head)) ?? this.#admit(head);
  }

  #admit(head: CallHead): Admission | Promise<Admission> {
    const { cls, namespace, header, peerAddress } = head;
    const caller = this.#callerOf(head.credential);
    const presented = { caller, header, peerAddress };
    return this.guard.admit(this.routeOf({ cls, namespace, caller }), head, presented);
  }

  /** The current route of the call's class; undefined if the class is unknown. */
  routeOf(subject: ClassSubject): ClassRoute | undefined {
    const { targets } = this.options;
    return targets.kind === "routed" ? findClass(targets.routes, subject) : undefined;
  }

  /** Resolves a call's destination from the current routing table. */
  resolve(subject: CallSubject): Destination {
    const { targets, hash } = this.options;
    if (targets.kind === "routed") return resolveCall(targets.routes, subject, hash);
    return resolveStandalone(targets, subject);
  }

  /** Resolves the destination of a client's call, using the credential in its headers. */
  destinationOf(call: GatewayCall): Destination {
    return this.resolve(identified(call, this.options.callerOf));
  }

  /** The fault as the caller of this call may see it. */
  shownTo({ method, pass }: GatewayCall, fault: CallFault): CallFault {
    if (pass?.outside === undefined) return fault;
    const call = { ...pass.outside, policy: pass.policy, method };
    const message = shownMessage(fault, call, this.guard.audit);
    return { code: fault.code, reason: fault.reason, message };
  }

  /** Starts a call of the gateway itself, which the call metrics leave out. */
  callForItself(call: GatewayCall, sink: CallSink): () => void {
    return this.#run(call, sink, undefined);
  }

  /** Forwards a query from a class to a partition's leader, without access rules or rate limits. */
  askLeader(call: GatewayCall, sink: CallSink): () => void {
    const known = identified(call, this.options.callerOf);
    if (isFromClass(known, this.options)) return this.callForItself(known, sink);
    sink.fail(FOR_CLASSES_ONLY);
    return () => undefined;
  }

  /** Starts a call and returns a function that cancels it. The sink is not called after that. */
  call(call: GatewayCall, sink: CallSink): () => void {
    const { callerOf, onCall } = this.options;
    const known = this.#asDurable(this.#withFunction(identified(call, callerOf)));
    const whole = isFromClass(known, this.options) ? asClassCall(known) : known;
    if (call.pass?.outside === undefined) return this.#run(whole, sink, onCall);
    return startOutside(whole, sink, this.guard.audit, (confined, filtered) =>
      this.#run(confined, filtered, onCall),
    );
  }

  /** An unknown class counts as Exact: its ids stay unchanged, and the call fails as NO_CLASS. */
  objectIdsOf(subject: ClassSubject, credential: string | undefined): ObjectIds {
    const { targets } = this.options;
    if (targets.kind === "standalone") return "Folded";
    const caller = this.#callerOf(credential);
    return findClass(targets.routes, { ...subject, caller })?.objectIds ?? "Exact";
  }

  verbsOf(subject: ClassSubject, fn: string, credential: string | undefined): readonly string[] {
    const caller = this.#callerOf(credential);
    return this.routeOf({ ...subject, caller })?.functions.get(fn)?.http ?? [];
  }

  #callerOf(credential: string | undefined): CallingClass | undefined {
    const { callerOf } = this.options;
    return credential === undefined
      ? undefined
      : callerOf && (callerOf(credential) ?? UNKNOWN_CALLER);
  }

  #run(call: GatewayCall, sink: CallSink, onCall: DispatcherOptions["onCall"]): () => void {
    const run = new CallRun(this, call, sink, onCall?.(call));
    run.start();
    return () => run.cancel();
  }

  /** Fills in the class's default function if the call names none. */
  #withFunction(call: GatewayCall): GatewayCall {
    const { targets } = this.options;
    if (call.fn !== "" || !isInvocation(call.method) || targets.kind !== "routed") return call;
    const fn = findClass(targets.routes, call)?.defaultFunction ?? "";
    return fn === "" ? call : { ...call, fn, request: withFunction(call.request, fn) };
  }

  /** Gives a durable call an idempotency key, which identifies its retries and its result. */
  #asDurable(call: GatewayCall): GatewayCall {
    const { targets } = this.options;
    if (!isInvocation(call.method) || targets.kind !== "routed") return call;
    if (findClass(targets.routes, call)?.functions.get(call.fn)?.durable !== true) return call;
    const { headers = NO_CALL_HEADERS, invocation = randomUUID() } = call;
    const respondAsync = headers.respondAsync || headers.isAsyncIfDurable === true;
    return {
      ...call,
      invocation,
      headers: { ...headers, idempotencyKey: invocation, respondAsync },
    };
  }

  /** Whether a call to this member would wait for a connection. */
  isDisconnected(address: string, identity: string): boolean {
    return this.options.members.isAway(address, identity);
  }

  /** Sends a call to one member, without routing or retry. Returns a function that cancels it. */
  send(member: MemberAddress, call: StreamCall, onReply: (reply: WireReply) => void): () => void {
    const link = this.options.members.get(member.address, member.identity);
    if (typeof link === "string") {
      onReply(failedReply(0, GrpcCode.unavailable, "INVALID_LINK", link));
      return () => undefined;
    }
    if (LONG_POLLS.has(call.method)) return this.#poll(link, call, onReply);
    if (link.inflight - (this.#polls.get(link) ?? 0) >= MEMBER_CALLS_MAX) {
      const message = "too many calls of this member are in flight";
      onReply(failedReply(0, GrpcCode.resourceExhausted, "OVERLOADED", message));
      return () => undefined;
    }
    return link.call(call, onReply);
  }

  #poll(link: StreamClient, call: StreamCall, onReply: (reply: WireReply) => void): () => void {
    const count = (change: number): void =>
      void this.#polls.set(link, (this.#polls.get(link) ?? 0) + change);
    count(1);
    return link.call(call, (reply) => {
      if (!reply.more) count(-1);
      onReply(reply);
    });
  }

  #open(
    { cls, namespace = "", partition, timeoutMs }: SessionRequest,
    session: string,
    done: (fault: CallFault | undefined) => void,
  ): void {
    const request = encoded(SessionRequestSchema, { collection: cls, partition, session });
    const subject = { method: Method.OPEN_SESSION, cls, partition, zeroIsNone: false };
    const place = namespace === "" ? subject : { ...subject, namespace };
    const call = { ...place, object: "", fn: "", request, timeoutMs };
    this.callForItself(call, { reply: () => done(undefined), fail: done });
  }

  /** Lists each member that owns a partition once; with `open`, only those of open classes. */
  members(of: "open" | "all"): readonly MemberAddress[] {
    const { targets } = this.options;
    if (targets.kind === "standalone") return [{ address: targets.address, identity: "" }];
    const found = new Map<string, MemberAddress>();
    for (const route of targets.routes.all()) {
      if (of === "open" && route.rules !== undefined) continue;
      for (const address of route.links) {
        if (address === "") continue;
        const { linkIdentity, siteMembers, namespace } = route;
        const identity = siteMembers.get(address)?.identity ?? linkIdentity;
        found.set(`${identity}@${address}`, { address, identity, namespace });
      }
    }
    return [...found.values()];
  }
}

/** Stands for a caller whose credential is expired or invalid, so its namespace is unknown. */
const UNKNOWN_CALLER = { cls: "an unknown class", namespace: "", isTrusted: false };

/**
 * Adds the caller's identity and the invocation id to a call. The id is the idempotency key; an
 * asynchronous invocation without a key gets a random one, so that it can be retried.
 */
function identified(anyCall: GatewayCall, callerOf: DispatcherOptions["callerOf"]): GatewayCall {
  const { headers } = anyCall;
  if (headers === undefined) return anyCall;
  const { respondAsync, idempotencyKey, caller } = headers;
  const hasCredential = caller !== undefined && callerOf !== undefined;
  const call = hasCredential ? { ...anyCall, caller: callerOf(caller) ?? UNKNOWN_CALLER } : anyCall;
  if (!isInvocation(call.method)) return call;
  if (idempotencyKey !== undefined) return { ...call, invocation: idempotencyKey };
  if (!respondAsync) return call;
  const invocation = randomUUID();
  return { ...call, invocation, headers: { ...headers, idempotencyKey: invocation } };
}
