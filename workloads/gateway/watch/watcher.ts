// One client's watch: its permission, and its stream. The watcher never buffers a result. If the
// client cannot take one, the watcher notes the miss and asks for a new run once the client can.
import {
  GrpcCode,
  restFault,
  restFromCall,
  type CallFault,
} from "#workloads/core/net/rest/index.ts";

import type { Admission } from "../access/guard.ts";
import { TOKEN_EXPIRED } from "../access/outside-call.ts";
import type { CallHead, GatewayCall } from "../calls/call.ts";
import type { ResponseStream } from "../serve/exchange.ts";
import { GrantLease, type Outlet, type StartDelivery } from "./grant-lease.ts";
import type { Result, RunOutcome } from "./outcomes.ts";
import { errorEvent, failureOf, HEARTBEAT, mayPass } from "./outcomes.ts";
import type { EndReason, Failure, WatchClient, WatchHost, WatchRequest } from "./parts.ts";
import { findTarget, type WatchTarget } from "./target.ts";

/** A stream that was silent for this long gets a heartbeat comment. */
export const HEARTBEAT_MS = 15_000;
/** A stream whose last event is still unsent after this time is closed. */
export const UNREAD_MS_MAX = 60_000;
/** The credential is verified again this often, because its issuer or signing key may be gone. */
export const RECHECK_MS = 15_000;
/** The delay before a check is repeated that ended in a transient fault. */
const RECHECK_AGAIN_MS = 1_000;

const LATE = failureOf(restFault(504, "TIMEOUT", "no first result in time"));
const OTHER_GRANT: CallFault = {
  code: GrpcCode.unavailable,
  reason: "SHARD_NOT_READY",
  message: "the method has granted something else meanwhile",
};

/** The operations that a watcher needs from the hub. */
export interface WatcherOwner {
  /** Requests a run for the watcher that starts no earlier than now. */
  want(watcher: Watcher): void;
  /** Reports that the watcher was readmitted, so its pass may name another caller. */
  readmitted(watcher: Watcher): void;
  ended(watcher: Watcher): void;
}

/** The version of the object at its leader, as the gateway knew it before and after a run. */
export interface LeaderVersions {
  readonly before: number;
  readonly after: number;
}

/** One watch, from its request to the end of its stream. */
export class Watcher {
  /** Present if the client gets what the method grants, and not its results. */
  readonly lease: GrantLease | undefined;
  readonly #host: WatchHost;
  readonly #owner: WatcherOwner;
  readonly #client: WatchClient;
  readonly #head: CallHead;
  readonly #opensByMs: number;
  #call: GatewayCall;
  /** The entry of the routing table under which the last check has passed. */
  #target: WatchTarget;
  /** When the next periodic check is due. */
  #checkAtMs: number;
  /** No check starts before this time; Infinity while one is running. */
  #mayCheckAtMs = 0;
  /** The response stream, which is opened when the first result arrives. */
  #stream: ResponseStream | undefined;
  #writtenAtMs = 0;
  #digest = "";
  /** The newest version that the client has seen, or that the leader had at the first run. */
  #seenVersion: number | undefined;
  /** Set when a result or a run is skipped; reset when the watcher has asked for a new run. */
  #hasMissed = false;
  /** Whether the client was last told that the method cannot run. */
  #isPaused = false;
  #isEnded = false;

  constructor(
    parts: { readonly host: WatchHost; readonly owner: WatcherOwner; readonly client: WatchClient },
    request: WatchRequest,
    target: WatchTarget,
    startDelivery?: StartDelivery,
  ) {
    this.#host = parts.host;
    this.#owner = parts.owner;
    this.#client = parts.client;
    this.#target = target;
    // The stream stays with this class, even if another namespace takes over the short address.
    const namespace = target.route.namespace || undefined;
    this.#head = { ...request.head, namespace };
    this.#call = { ...request.call, namespace };
    const nowMs = parts.host.clock.monotonicMs();
    const callMs = target.fn === undefined ? 0 : target.fn.timeoutMs + target.fn.wakeTimeoutMs;
    const defaultMs = parts.host.calls.options.requestTimeoutMs + callMs;
    this.#opensByMs = nowMs + (request.timeoutMs ?? defaultMs);
    this.#checkAtMs = nowMs + RECHECK_MS;
    const { clock, calls } = parts.host;
    const random = calls.options.random ?? Math.random;
    this.lease = startDelivery && new GrantLease(this.#outlet(), clock, startDelivery, random);
  }

  /** The call of the method as this caller. */
  get call(): GatewayCall {
    return this.#call;
  }

  get target(): WatchTarget {
    return this.#target;
  }

  get isOpen(): boolean {
    return this.#stream !== undefined;
  }

  /**
   * Whether the client can take a result now. If not, the watcher asks for a run as soon as the
   * client can.
   */
  checkReady(): boolean {
    const isReady = this.#isReady();
    if (!isReady) this.#hasMissed = true;
    return isReady;
  }

  /** Sends the outcome of a run, unless the client already has it or a newer one. */
  offer({ answer, version, isPassing }: RunOutcome, leader: LeaderVersions, startedAtMs = 0): void {
    if (this.#isEnded) return;
    this.#tellPause(isPassing && answer.kind === "failure" ? answer.fault.code : undefined);
    if (isPassing && this.isOpen) return;
    if (this.lease !== undefined && answer.kind === "result") {
      this.lease.renew(answer.grant, startedAtMs);
      return;
    }
    this.#seenVersion ??= leader.before;
    if (version !== undefined && isBehind(version, this.#seenVersion, leader.after)) return;
    const isRepeated = answer.kind === "result" && answer.digest === this.#digest;
    if (!isRepeated && !this.checkReady()) return;
    if (version !== undefined && version > 0) this.#seenVersion = version;
    if (answer.kind === "failure") this.#fail(answer);
    else if (!isRepeated) this.#send(answer);
  }

  /** Ends the watch with a fault that no run has filtered for this caller. */
  refuse(fault: CallFault): void {
    this.#fail(failureOf(restFromCall(this.#host.calls.shownTo(this.#call, fault))));
  }

  /** Applies the timeouts, and checks the permission if that is due or the table has changed. */
  tick(nowMs: number): void {
    const stream = this.#stream;
    const quietMs = nowMs - this.#writtenAtMs;
    if (this.#hasExpired()) this.refuse(TOKEN_EXPIRED);
    else if (stream === undefined && nowMs >= this.#opensByMs) this.#fail(LATE);
    else if (stream?.isBusy === true && quietMs >= UNREAD_MS_MAX) this.#abort("unread");
    else if (stream?.isBusy === false && quietMs >= HEARTBEAT_MS) this.#write(stream, HEARTBEAT);
    if (this.#isEnded) return;
    this.lease?.tick(nowMs);
    if (nowMs < this.#mayCheckAtMs) return;
    if (nowMs >= this.#checkAtMs || !this.#isPermitted()) this.#check();
  }

  /** Signals that the client has disconnected. */
  leave(): void {
    this.#end("client");
  }

  /** Ends an open stream without an error event, so that the client reconnects. */
  shutDown(refusal: CallFault): void {
    const stream = this.#stream;
    if (stream === undefined) this.refuse(refusal);
    else if (stream.isBusy) this.#abort("shutdown");
    else if (this.#end("shutdown")) stream.end();
  }

  #outlet(): Outlet {
    return {
      isReady: () => !this.#isEnded && this.#isReady(),
      write: (event) => this.#send({ event, digest: "" }),
      want: () => this.#owner.want(this),
      fail: (fault) => this.#fail(failureOf(fault)),
      refuse: (fault) => this.refuse(fault),
      restart: () => this.shutDown(OTHER_GRANT),
    };
  }

  #isReady(): boolean {
    return this.#stream?.isBusy !== true && this.#isPermitted();
  }

  #hasExpired(): boolean {
    return this.#host.clock.nowMs() >= (this.#call.pass?.outside?.expiresAtMs ?? Infinity);
  }

  #isPermitted(): boolean {
    return !this.#hasExpired() && this.#host.calls.routeOf(this.#call) === this.#target.route;
  }

  #check(): void {
    this.#mayCheckAtMs = Infinity;
    const admission = this.#host.calls.admit({ ...this.#head, isRecheck: true });
    if ("then" in admission) void admission.then((decided) => this.#checked(decided));
    else this.#checked(admission);
  }

  #checked(admission: Admission): void {
    if (this.#isEnded) return;
    if (admission.kind === "refused") {
      this.#checkFailed(admission.fault);
      return;
    }
    const call = { ...this.#call, pass: admission.kind === "passed" ? admission : undefined };
    const target = findTarget(this.#host.calls, call);
    if (target.kind === "fault") {
      this.#checkFailed(target.fault);
      return;
    }
    if (target.fn?.revision !== this.#target.fn?.revision) this.#hasMissed = true;
    this.#call = call;
    this.#target = target;
    this.#mayCheckAtMs = 0;
    this.#checkAtMs = this.#host.clock.monotonicMs() + RECHECK_MS;
    this.#owner.readmitted(this);
    this.#catchUp();
  }

  #checkFailed(fault: CallFault): void {
    if (mayPass(fault)) this.#mayCheckAtMs = this.#host.clock.monotonicMs() + RECHECK_AGAIN_MS;
    else this.refuse(fault);
  }

  #catchUp(): void {
    if (!this.#isEnded) this.lease?.resume();
    if (this.#isEnded || !this.#hasMissed) return;
    this.#hasMissed = false;
    this.#owner.want(this);
  }

  #send({ event, digest }: Pick<Result, "event" | "digest">): void {
    this.#stream ??= this.#client.open(() => this.#catchUp());
    if (this.#stream === undefined) {
      this.leave();
      return;
    }
    this.#digest = digest;
    this.#write(this.#stream, event);
    this.#host.observer.sent();
  }

  /** A comment, because a client of an earlier release could take an event for a result. */
  #tellPause(code: string | undefined): void {
    if (this.#stream === undefined || this.#isPaused === (code !== undefined)) return;
    this.#isPaused = code !== undefined;
    this.#write(
      this.#stream,
      Buffer.from(this.#isPaused ? `: paused ${code}\n\n` : ": resumed\n\n"),
    );
  }

  #write(stream: ResponseStream, bytes: Uint8Array): void {
    this.#writtenAtMs = this.#host.clock.monotonicMs();
    stream.write(bytes);
  }

  #fail(failure: Failure): void {
    if (!this.#end("error")) return;
    if (this.#stream === undefined) this.#client.refuse(failure);
    else this.#stream.end(errorEvent(failure.fault));
  }

  #abort(reason: EndReason): void {
    if (this.#end(reason)) this.#stream?.abort();
  }

  /** Ends the watch. Returns false if it had already ended. */
  #end(reason: EndReason): boolean {
    if (this.#isEnded) return false;
    this.#isEnded = true;
    if (this.isOpen) this.#host.observer.ended(reason);
    this.lease?.close();
    this.#owner.ended(this);
    return true;
  }
}

/**
 * Whether a run has read a lagging replica. A deleted object has version 0, and a restore can lower
 * the version, so the leader's version always counts as current.
 */
function isBehind(version: number, seenVersion: number, leaderVersion: number): boolean {
  if (version === leaderVersion) return false;
  if (leaderVersion === 0) return version <= seenVersion;
  return version < Math.min(seenVersion, leaderVersion);
}
