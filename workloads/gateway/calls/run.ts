import { isNested } from "#workloads/core/grid/turns/index.ts";
import { assert, joined, type Rope } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { CLIENT_HEADER } from "#api/workload/oaas/programs/function.ts";
import { isNotDone, isPassing } from "#api/workload/reasons.ts";
import type { CallIdentity, ReadDemand } from "#workloads/core/grid/call-metadata/index.ts";
import {
  CALLER_HEADER,
  encodeSessionToken,
  MARKS_MAX,
  mergeMarks,
} from "#workloads/core/grid/call-metadata/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import {
  GrpcCode,
  partitionField,
  refusedBy,
  variablesProblem,
  withDefaultArgs,
} from "#workloads/core/net/rest/index.ts";
import { runOf } from "#workloads/platform/functions/index.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import type { StreamCall, WireReply } from "#workloads/platform/stream/index.ts";

import type { Guard } from "../access/guard.ts";
import { isInvocation } from "../access/operations.ts";
import type { FunctionTarget } from "../routing/class-route.ts";
import type { CallSubject, Destination, MemberDestination } from "../routing/resolve.ts";
import { callerWithin, isFromElsewhere } from "../routing/resolve.ts";
import type { CallSink, GatewayCall } from "./call.ts";
import { isFromClass, passedHeaders, passedRequest, withoutForeignKeys } from "./class-calls.ts";
import type { CallWatch, DispatcherOptions, MemberAddress } from "./options.ts";
import type { Leaders } from "./leaders.ts";
import { Retries } from "./retries.ts";
import type { ClientSessions, SessionSequence } from "./sessions.ts";
import { isFinalFault, unknownOutcome } from "./write-outcome.ts";

/** The services that a call needs from the dispatcher. */
export interface RunHost {
  readonly options: DispatcherOptions;
  readonly guard: Pick<Guard, "clientOf">;
  readonly leaders: Leaders;
  readonly sessions: ClientSessions;
  resolve(subject: CallSubject): Destination;
  isDisconnected(address: string, identity: string): boolean;
  send(member: MemberAddress, call: StreamCall, onReply: (reply: WireReply) => void): () => void;
}

const READS: ReadonlySet<number> = new Set([
  Method.GET,
  Method.LIST_OBJECTS,
  Method.GET_VALUE,
  Method.LIST_VALUES,
  Method.STATS,
  Method.CAPABILITIES,
  Method.GET_INVOCATION,
  Method.LIST_CALLS,
  Method.GET_CALL,
  Method.SIGN_UPLOAD,
  Method.SIGN_DOWNLOAD,
]);

/** Methods that are safe to repeat. Opening a session again keeps the open one. */
const IDEMPOTENT: ReadonlySet<number> = new Set([
  ...READS,
  Method.READ_FEED,
  Method.OPEN_SESSION,
  Method.AWAIT_INDEXES,
  Method.AWAIT_VERSION,
  Method.READ_STREAM,
  Method.ASK_LEADER,
]);

const WRITES: ReadonlySet<number> = new Set([
  Method.SET,
  Method.MERGE,
  Method.DELETE,
  Method.SET_VALUE,
  Method.DELETE_VALUE,
  Method.BATCH_SET_VALUES,
]);

/** Maximum number of slot moves that one call follows. */
const SLOT_MOVES_MAX = 4;
/** Maximum number of leader hints that a call follows at once. Further ones cost a retry. */
const HINTS_MAX = 4;
/** Timeout of one session request. Longer waits count against the waiting budget. */
const SESSION_MS_MAX = 5_000;
/** Rank penalty of the any-member address, which may resolve to the member that is down. */
const ANY_RANK_PENALTY = 1.5;
/**
 * How long the any-member address is avoided during an election. It knows no more than the replicas
 * do, and reaching the member that is down would cost more than a second.
 */
const ELECTION_MS = 2_000;
const NO_REFUSALS: ReadonlyMap<string, number> = new Map();
const NO_HEADERS: Readonly<Record<string, string>> = {};
const DEADLINE_FAULT: CallFault = {
  code: GrpcCode.deadlineExceeded,
  reason: "DEADLINE_EXCEEDED",
  message: "no answer in time",
};
const EMPTY_RESPONSE = new Uint8Array(0);
const NOTHING_TO_CANCEL = (): void => undefined;

/**
 * Runs one call through all its attempts. It follows the leader of a partition and goes to the new
 * owner when a slot has moved. Within the deadline it retries only when that is safe: if the call
 * was certainly not executed, changes nothing, or is a write that the partition deduplicates. Any
 * other call that may have been executed fails with OUTCOME_UNKNOWN.
 */
export class CallRun {
  readonly #host: RunHost;
  readonly #call: GatewayCall;
  readonly #sink: CallSink;
  readonly #observer: CallWatch | undefined;
  readonly #startedMs = performance.now();
  #deadlineAtMs: number;
  #cancelAttempt: () => void = NOTHING_TO_CANCEL;
  readonly #retries: Retries;
  /** The number of leader hints that the call has followed without a backoff. */
  #hints = 0;
  /** Set once a hint names a leader that the route lacks, so that members forward; never reset. */
  #needsForwarding = false;
  /** How often a member refused this call, by address. */
  #refusals: ReadonlyMap<string, number> = NO_REFUSALS;
  /** This write's sequence number in a session of the gateway. */
  #sequence: SessionSequence | undefined;
  /** The last refusal from a reachable member that guarantees the call was not executed. */
  #lastRefusal: CallFault | undefined;
  /** Set once an attempt ends with an unknown outcome; never reset. */
  #inDoubt = false;
  /** Set once a reply, or a part of one, has gone to the client. No retry may follow. */
  #delivered = false;
  /** The object's new partition, as a member reported it, if our routing table is out of date. */
  #movedPartition: number | undefined;
  #slotMoves = 0;
  #ended = false;

  constructor(host: RunHost, call: GatewayCall, sink: CallSink, observer?: CallWatch) {
    this.#host = host;
    this.#call = call;
    this.#sink = sink;
    this.#observer = observer;
    const timeoutMs = call.timeoutMs ?? host.options.requestTimeoutMs;
    this.#deadlineAtMs = this.#startedMs + timeoutMs;
    this.#retries = new Retries(host.options, call.request.byteLength);
  }

  start(): void {
    const moved = this.#movedPartition;
    const call = moved === undefined ? this.#call : { ...this.#call, moved };
    const destination = this.#host.resolve(call);
    switch (destination.kind) {
      case "fault":
        // The route can vanish between two attempts. That does not show whether the earlier attempt
        // took effect.
        this.#fail(destination.fault, false);
        return;
      case "function":
        this.#callFunction(destination);
        return;
      case "member":
        this.#startAttempt(destination);
        return;
    }
  }

  cancel(): void {
    if (this.#ended) return;
    this.#end();
    this.#observer?.left(this.#elapsedSeconds());
    this.#cancelAttempt();
  }

  #end(): void {
    this.#ended = true;
    this.#retries.end();
    this.#sequence?.end();
  }

  /** Reports the final answer to the call's observer. */
  #reportAnswer(fault: CallFault | undefined, response: Uint8Array = EMPTY_RESPONSE): void {
    this.#observer?.answered(fault, response, this.#elapsedSeconds());
  }

  #elapsedSeconds(): number {
    return (performance.now() - this.#startedMs) / 1000;
  }

  #requestFor(partition: number): Rope {
    const { method, partition: requested = 0 } = this.#call;
    const request = passedRequest(this.#call);
    return requested === partition ? [request] : [request, partitionField(method, partition)];
  }

  /**
   * Returns the time that is left for the call. A function's timeout replaces the default, and a
   * caller's deadline limits both. The timeout of a call that may wait for its object starts with
   * its turn, so the member enforces it, and the default is the time for waiting.
   */
  #remainingMs(fn: FunctionTarget | undefined): number {
    if (fn !== undefined && fn.timeoutMs > 0) {
      const ownEndAtMs = this.#startedMs + fn.timeoutMs + fn.wakeTimeoutMs;
      const hasCallerTimeout = this.#call.timeoutMs !== undefined;
      const mayWait =
        this.#call.method === Method.INVOKE_OBJ && !(fn.stateless || fn.immutable || fn.durable);
      const waitMs = mayWait ? this.#host.options.requestTimeoutMs : 0;
      if (!hasCallerTimeout) this.#deadlineAtMs = ownEndAtMs + waitMs;
      else if (!mayWait) this.#deadlineAtMs = Math.min(this.#deadlineAtMs, ownEndAtMs);
    }
    return Math.max(1, this.#deadlineAtMs - performance.now());
  }

  #callFunction({
    cls,
    partition,
    fn,
    namespace,
  }: Extract<Destination, { kind: "function" }>): void {
    const method = this.#call.method === Method.INVOKE_OBJ ? "invokeObj" : "invokeFn";
    const request = withDefaultArgs(fn.defaultArgs, joined(this.#requestFor(partition)));
    const missing = variablesProblem(fn.requiredVariables, request);
    if (missing !== undefined) {
      this.#fail({ code: GrpcCode.invalidArgument, reason: "INVALID_REQUEST", message: missing });
      return;
    }
    const message = refusedBy(fn.condition, request);
    if (message !== undefined) {
      this.#fail({ code: GrpcCode.failedPrecondition, reason: "CONDITION_FALSE", message });
      return;
    }
    const headers = this.#headersFor(fn.external ? undefined : this.#call.cls, namespace);
    const limits = { timeoutMs: this.#remainingMs(fn), concurrencyMax: fn.maxConcurrency };
    const { url, protocol, confinement } = fn;
    const sentAtMs = performance.now();
    const subject = fn.external
      ? undefined
      : { request, revision: fn.revision, isMethod: false, principal: this.#call.pass?.header };
    const caller = this.#anonymousClient() ?? subject?.principal ?? "";
    const lane = isNested(headers) ? undefined : `${fn.name} ${caller}`;
    const { shed, log } = this.#host.options;
    const terms = { ...limits, lane, onShed: () => shed?.count(namespace, cls, fn.name, log) };
    this.#cancelAttempt = this.#host.options.functions.call(
      { url, protocol, confinement, route: fn, method, request, headers, subject, ...terms },
      (result, maybeSent, revision) => {
        const milliseconds = performance.now() - sentAtMs;
        const run = runOf({ result, maybeSent, revision, milliseconds });
        if (run) this.#host.options.runs?.count({ namespace, cls, fn: fn.name }, run);
        if (!(result instanceof GrpcFailure)) {
          this.#end();
          this.#reportAnswer(undefined, result);
          this.#sink.reply(result, false);
          return;
        }
        const { status: code, code: reason, message, details } = result;
        const retriable = code === GrpcCode.unavailable && (!maybeSent || fn.immutable);
        if (!(retriable && this.#scheduleRetry(false)))
          this.#fail({ code, reason, message, details });
      },
    );
  }

  /**
   * Builds the headers: the trace, the principal of a protected class's call, and a credential that
   * names `cls`. The gateway signs the credential itself, because members do not know the members
   * of other classes.
   */
  #headersFor(cls: string | undefined, namespace: string): Readonly<Record<string, string>> {
    const { pass } = this.#call;
    const passed = passedHeaders(this.#call, isFromClass(this.#call, this.#host.options));
    const trace = passed && withoutForeignKeys(passed, this.#call, namespace);
    const headers = pass === undefined ? trace : { ...trace, [PRINCIPAL_HEADER]: pass.header };
    if (cls === undefined) return headers ?? NO_HEADERS;
    const { credentialOf } = this.#host.options;
    const credential = credentialOf?.(cls, pass?.policy.namespace ?? namespace, pass !== undefined);
    if (credential === undefined) return headers ?? NO_HEADERS;
    return { ...headers, [CALLER_HEADER]: credential };
  }

  /** The name of the client, if it calls a function and has no identity. */
  #anonymousClient(): string | undefined {
    const { method, pass, peerAddress, forwardedFor } = this.#call;
    const hasIdentity = pass !== undefined && pass.outside?.callerId !== "";
    if (hasIdentity || peerAddress === undefined || !isInvocation(method)) return undefined;
    return this.#host.guard.clientOf(peerAddress, forwardedFor);
  }

  /** The calling class to report to a member. A protected class is not told of outside callers. */
  #callingClass(namespace: string): string | undefined {
    const { pass, caller } = this.#call;
    return pass?.outside === undefined ? callerWithin(caller, namespace) : undefined;
  }

  /** Starts an attempt. A write to a leader first gets a session number, unless it has a key. */
  #startAttempt(destination: MemberDestination): void {
    const { method, cls, headers } = this.#call;
    const isWrite = WRITES.has(method);
    const { partition, name, namespace } = destination;
    const session = headers?.session ?? [];
    const hasMark = session.some((mark) => mark.cls === name && mark.partition === partition);
    if (isWrite && session.length >= MARKS_MAX && !hasMark) {
      const message = `the session has written to ${MARKS_MAX} partitions: begin a new one`;
      this.#fail({ code: GrpcCode.invalidArgument, reason: "INVALID_SESSION_TOKEN", message });
      return;
    }
    const needsSequence = isWrite && destination.hasLeader && headers?.idempotencyKey === undefined;
    if (!needsSequence || this.#sequence !== undefined) {
      this.#sendToBestMember(destination);
      return;
    }
    const timeoutMs = this.#remainingMs(destination.fn);
    // The write has not been sent yet, and only a leader can open a session: report NO_LEADER.
    const message = "no leader has answered in time";
    const timeoutFault = { code: GrpcCode.unavailable, reason: "NO_LEADER", message };
    const timer = setTimeout(() => this.#fail(timeoutFault), timeoutMs);
    const request = { cls, namespace, partition, timeoutMs: Math.min(timeoutMs, SESSION_MS_MAX) };
    this.#host.sessions.acquireSequence(request, (sequence) => {
      clearTimeout(timer);
      if ("code" in sequence) {
        // Retrying is safe, since the write is unsent. The session request may have timed out
        // before the call's own deadline.
        const isUnanswered =
          sequence.reason === "LINK_LOST" || sequence.code === GrpcCode.deadlineExceeded;
        const isRetriable = isUnanswered || isNotDone(sequence.reason);
        this.#recordRefusal(sequence);
        if (!(isRetriable && this.#scheduleRetry(true))) this.#fail(sequence);
        return;
      }
      this.#sequence = sequence;
      if (this.#ended) sequence.end();
      else this.#sendToBestMember(destination);
    });
  }

  #sendToBestMember(destination: MemberDestination): void {
    const address = this.#chooseMember(destination);
    const target = address === destination.address ? destination : { ...destination, address };
    this.#callMember(target, this.#requestFor(destination.partition));
  }

  /**
   * Chooses the member to ask: the leader if one is known, else the owner. After refusals it tries
   * the other replicas in turn, and then the any-member address, which may know further members.
   */
  #chooseMember(destination: MemberDestination): string {
    const { name, partition, address } = destination;
    const first =
      this.#localReadReplica(destination) ?? this.#host.leaders.get(name, partition) ?? address;
    const isFirst = this.#refusals.size === 0 && first !== "" && !isAnyMember(destination, first);
    // Fast path for the usual case: the first choice is connected.
    if (isFirst && !this.#isDisconnected(destination, first)) return first;
    return this.#nextCandidate(destination, first);
  }

  /**
   * The replica of our own site that answers a read instead of a distant leader. Only a caller with
   * a session gets one, because without its marks a follower could miss the caller's own write.
   */
  #localReadReplica({ replicas, siteMembers }: MemberDestination): string | undefined {
    if (this.#call.headers?.session === undefined || !READS.has(this.#call.method))
      return undefined;
    const address = replicas[0]?.address ?? "";
    return siteMembers?.get(address)?.distance === 0 ? address : undefined;
  }

  #isDisconnected(destination: MemberDestination, address: string): boolean {
    return this.#host.isDisconnected(address, identityAt(destination, address));
  }

  /**
   * Chooses the member with the fewest refusals. A disconnected member ranks after those not yet
   * asked. If the partition has a leader, it is skipped while another member is connected, since
   * that one may lead; an owner without a group has to be asked again.
   */
  #nextCandidate(destination: MemberDestination, first: string): string {
    const { address, replicas, anyAddress, hasLeader } = destination;
    const isDisconnected = (other: string): boolean => this.#isDisconnected(destination, other);
    const isAny = (other: string): boolean => isAnyMember(destination, other);
    const all = [first, address, ...replicas.map((other) => other.address), anyAddress];
    const candidates = [...new Set(all)].filter((candidate) => candidate !== "");
    const reachable = candidates.filter(
      (other) => !isDisconnected(other) && !(isAny(other) && this.#isElecting()),
    );
    const eligible = hasLeader && reachable.length > 0 ? reachable : candidates;
    const refused = (other: string): number =>
      this.#refusals.get(other) ?? (isDisconnected(other) ? 0.5 : 0);
    const rank = (other: string): number => refused(other) + (isAny(other) ? ANY_RANK_PENALTY : 0);
    const [chosen] = eligible.toSorted((one, two) => rank(one) - rank(two));
    assert(chosen !== undefined, "a member destination has an address");
    return chosen;
  }

  /** Whether a replica has reported that it has no leader, and an election may still be running. */
  #isElecting(): boolean {
    const reason = this.#lastRefusal?.reason;
    const hasNoLeader = reason === "NO_LEADER" || reason === "NOT_LEADER";
    return hasNoLeader && performance.now() - this.#startedMs < ELECTION_MS;
  }

  #callMember(destination: MemberDestination, request: Rope): void {
    const { method, headers } = this.#call;
    const { namespace } = destination;
    const identity = READS.has(method) ? undefined : this.#identity();
    const maySendAgain = identity !== undefined || this.#isIdempotent(destination);
    const passed = this.#headersFor(this.#callingClass(namespace), namespace);
    const client = this.#anonymousClient();
    const call = {
      method,
      request,
      timeoutMs: this.#remainingMs(destination.fn),
      generation: destination.generation,
      identity,
      demand: READS.has(method) ? this.#demand(destination) : undefined,
      wantsHint: destination.hasLeader && !this.#needsForwarding,
      exactIds: destination.exactIds,
      headers: client === undefined ? passed : { ...passed, [CLIENT_HEADER]: client },
      // Drop the token across namespaces, where the same name means a different object.
      token: isFromElsewhere(this.#call.caller, namespace) ? undefined : headers?.token,
      respondAsync: headers?.respondAsync,
      canFailOver: maySendAgain && hasOtherMembers(destination),
    };
    let isAnswered = false;
    const { address } = destination;
    const member = { address, identity: identityAt(destination, address) };
    const cancel = this.#host.send(member, call, (reply) => {
      isAnswered ||= !reply.more;
      if (this.#ended) return;
      if (reply.code === GrpcCode.ok) this.#deliver(destination, reply);
      else if (!this.#followSlotMove(destination, reply)) this.#onRefusal(destination, reply);
    });
    // After a synchronous reply, the next attempt may already have set its own cancel function.
    if (!isAnswered) this.#cancelAttempt = cancel;
  }

  #isIdempotent({ fn }: MemberDestination): boolean {
    return IDEMPOTENT.has(this.#call.method) || fn?.immutable === true;
  }

  #identity(): CallIdentity | undefined {
    const key = this.#call.headers?.idempotencyKey;
    return key === undefined ? this.#sequence?.identity() : { kind: "key", key };
  }

  #demand({ name, partition }: MemberDestination): ReadDemand | undefined {
    const { headers } = this.#call;
    if (headers === undefined) return undefined;
    const marks = (headers.session ?? []).filter(
      (mark) => mark.cls === name && mark.partition === partition,
    );
    const { strong, boundMs } = headers.demand;
    if (!strong && boundMs === undefined && marks.length === 0) return undefined;
    return { strong, boundMs, marks };
  }

  #deliver(destination: MemberDestination, reply: WireReply): void {
    this.#delivered = true;
    const { method, headers } = this.#call;
    const { name, partition, address, hasLeader, replicas } = destination;
    // Cache only replicas as leaders: a member behind the any-member address forwards the call.
    const isReplica = replicas.some((replica) => replica.address === address);
    if (hasLeader && isReplica && !READS.has(method)) {
      this.#host.leaders.remember(name, partition, address);
    }
    if (!reply.more) {
      this.#end();
      this.#reportAnswer(undefined, reply.response);
    }
    const { mark, repeated } = reply;
    const keepsSession = headers?.session !== undefined || replicas.length > 1;
    if (mark === undefined || !keepsSession) {
      this.#sink.reply(reply.response, reply.more, repeated === true ? { repeated } : undefined);
      return;
    }
    const { incarnation, index } = mark;
    const newMark = { cls: name, partition, incarnation, index };
    const sessionToken = encodeSessionToken(mergeMarks(headers?.session ?? [], newMark));
    this.#sink.reply(reply.response, reply.more, { sessionToken, repeated });
  }

  /**
   * Follows a WRONG_PARTITION reply to the slot's new partition, which is safe because the call was
   * not executed. Returns false if the reply is not followed.
   */
  #followSlotMove(destination: MemberDestination, reply: WireReply): boolean {
    const { reroute } = destination;
    const { reason, rightPartition: target } = reply;
    if (reason !== "WRONG_PARTITION" || reroute === undefined) return false;
    const isMoved = target !== destination.partition && this.#call.object !== "";
    if (this.#delivered || !isMoved || this.#slotMoves >= SLOT_MOVES_MAX) return false;
    this.#slotMoves += 1;
    this.#countRefusal(destination.address);
    // The session moved with the slot, so a write with an unknown outcome keeps its number.
    if (!this.#inDoubt) {
      this.#sequence?.end();
      this.#sequence = undefined;
    }
    this.#movedPartition = target;
    const rerouted = this.#host.resolve({ ...this.#call, moved: target });
    if (rerouted.kind === "member" && rerouted.partition === target) {
      this.#startAttempt(rerouted);
      return true;
    }
    // The routing table does not have the new partition yet, so use the reroute address.
    this.#movedPartition = undefined;
    const request = this.#requestFor(target);
    const noRoute = { replicas: [], generation: 0n, reroute: undefined };
    this.#callMember({ ...destination, ...noRoute, address: reroute, partition: target }, request);
    return true;
  }

  #onRefusal(destination: MemberDestination, reply: WireReply): void {
    const { reason } = reply;
    const { name, partition, address } = destination;
    if (this.#followHint(destination, reply)) return;
    // A moving slot is no fault of the member, so the retry goes to the same member.
    if (reason !== "SLOT_MOVING") {
      this.#host.leaders.forget(name, partition, address);
      this.#countRefusal(address);
    }
    const mayHaveRun = reason === "LINK_LOST" || reason === "OUTCOME_UNKNOWN";
    const isIdempotent = this.#isIdempotent(destination);
    if (mayHaveRun && !isIdempotent) this.#inDoubt = true;
    this.#recordRefusal(reply);
    if (reason === "SESSION_EXPIRED" && this.#sequence !== undefined) {
      this.#sequence.expire();
      this.#sequence.end();
      this.#sequence = undefined;
      // Retry in a new session only if no earlier attempt may have been executed, because the
      // partition can no longer deduplicate it.
      if (!this.#inDoubt && this.#scheduleRetry(true)) return;
    }
    const isDeduplicated = this.#identity() !== undefined && reason !== "SESSION_EXPIRED";
    const isSafe = isNotDone(reason) || (mayHaveRun && (isIdempotent || isDeduplicated));
    const isTransient = destination.hasLeader || this.#inDoubt || mayHaveRun || isPassing(reason);
    if (!(isSafe && this.#scheduleRetry(isTransient))) this.#fail(reply);
  }

  #countRefusal(address: string): void {
    const refusals = new Map(this.#refusals);
    this.#refusals = refusals.set(address, (refusals.get(address) ?? 0) + 1);
  }

  /** Resends the call at once to the leader that a NOT_LEADER reply names, if there is one. */
  #followHint(destination: MemberDestination, reply: WireReply): boolean {
    const { leader, reason } = reply;
    if (reason !== "NOT_LEADER" || leader === undefined || this.#hints >= HINTS_MAX) return false;
    const listed = destination.replicas.find(({ member }) => member === leader.member);
    const address = listed?.address ?? leader.address;
    if (address === "" || address === destination.address) return false;
    if (isUnlisted(destination, address)) {
      if (this.#needsForwarding) return false;
      this.#needsForwarding = true;
      this.#callMember(destination, this.#requestFor(destination.partition));
      return true;
    }
    // Ignore a stale hint to a disconnected leader; another member will be elected.
    if (this.#isDisconnected(destination, address)) return false;
    this.#hints += 1;
    this.#host.leaders.remember(destination.name, destination.partition, address);
    this.#callMember({ ...destination, address }, this.#requestFor(destination.partition));
    return true;
  }

  /** Schedules another attempt; see {@link Retries.schedule}. */
  #scheduleRetry(isTransient: boolean): boolean {
    if (this.#ended) return true;
    if (this.#delivered) return false;
    const mayWait = isTransient && this.#call.isImpatient !== true;
    return this.#retries.schedule(this.#deadlineAtMs, mayWait, () => this.#retry());
  }

  /** A stalled process can get here long after the deadline, when stored results have expired. */
  #retry(): void {
    if (performance.now() < this.#deadlineAtMs) this.start();
    else this.#fail(this.#lastRefusal ?? DEADLINE_FAULT);
  }

  #recordRefusal({ code, reason, message }: CallFault): void {
    if (isNotDone(reason) && reason !== "LINK_DOWN") this.#lastRefusal = { code, reason, message };
  }

  /** Turns one member's fault into a fault of the partition, which is what the client sees. */
  #clientFaultOf(fault: CallFault): CallFault {
    // An earlier refusal by another member explains more than a connection failure does.
    const isLink = fault.reason === "LINK_DOWN" || fault.reason === "LINK_LOST";
    const { code, reason, message, details } = isLink ? (this.#lastRefusal ?? fault) : fault;
    if (reason !== "NOT_LEADER") return { code, reason, message, details };
    return { code, reason: "NO_LEADER", message: "no leader could be reached in time" };
  }

  #fail(fault: CallFault, isFinal = isFinalFault(fault)): void {
    if (this.#ended) return;
    this.#end();
    const reported = this.#inDoubt && !isFinal ? unknownOutcome(fault) : this.#clientFaultOf(fault);
    this.#reportAnswer(reported);
    this.#sink.fail(reported);
  }
}

/** True if the class has sites and none lists this member, whose identity is thus unknown. */
function isUnlisted({ siteMembers }: MemberDestination, address: string): boolean {
  return siteMembers !== undefined && siteMembers.size > 0 && !siteMembers.has(address);
}

function identityAt({ siteMembers, identity }: MemberDestination, address: string): string {
  return siteMembers?.get(address)?.identity ?? identity;
}

/**
 * Whether the destination is an arbitrary member, which is asked only because it may know the right
 * one.
 */
function isAnyMember(destination: MemberDestination, address: string): boolean {
  const { hasLeader, replicas, anyAddress } = destination;
  return hasLeader && replicas.length > 1 && address === anyAddress;
}

function hasOtherMembers({ address, replicas, anyAddress }: MemberDestination): boolean {
  const isOther = (other: string): boolean => other !== "" && other !== address;
  return isOther(anyAddress) || replicas.some((replica) => isOther(replica.address));
}
