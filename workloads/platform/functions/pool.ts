// Calls of functions at their Service. Kubernetes balances connections, not calls, so each URL gets
// up to one connection per concurrent call; fast calls share a few, which batches their writes.
// The calls of one runner share a single connection, however slow they are (places.ts).
// Connections are replaced in turn, so that new replicas and canaries get their share; no call is
// cut for it. No retries: only the caller knows which calls are safe to repeat, and it learns
// whether the call may have been sent. Only a call that waits for a first pod is sent again here.
import type { LookupFunction } from "node:net";

import { backoffMs } from "#api/base/index.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { Runner } from "#api/gen/oaas-runner_pb.ts";
import { HTTP_CONNECTION_SECONDS, REVISION_HEADER } from "#api/workload/oaas/programs/function.ts";
import { invocationWithNumber, RUNNER_TRAILER } from "#workloads/core/grid/store/index.ts";
import { fieldOf } from "#workloads/core/net/http2/index.ts";

import type { CallEnd } from "../grpc/index.ts";
import { ClientConnection, GrpcFailure, methodPath, status, UnaryAnswer } from "../grpc/index.ts";
import { LOOKUP } from "../http2/shared-lookup.ts";
import { Breaker, BREAKER_SETTINGS, type BreakerSettings } from "./breaker.ts";
import { confinedLookup, confinementKey, refusalOfHost, type Confinement } from "./confinement.ts";
import { CONNECT_TIMEOUT, connectingMsOf } from "./connect-time.ts";
import type { CallSubject } from "./crashed-call.ts";
import { functionFailure } from "./failure.ts";
import { HttpCalls } from "./http-calls.ts";
import { Line, WAITING_SHARE } from "./line.ts";
import { Liveness, PING_MS } from "./liveness.ts";
import { avoiding, leastBusy, markSpares, type Place } from "./places.ts";
import { Suspects, type WatchedCall } from "./suspects.ts";
import { FunctionUse } from "./use.ts";
import { WaitingRoom } from "./waiting-room.ts";
import { Window, type WindowRequest } from "./window.ts";

/** One call of a function. */
export interface FunctionCall extends WindowRequest {
  /** The URL http://host:port. With the protocol Http it may have any path, and may use https. */
  readonly url: string;
  /** The function's protocol: "Http" for one POST per call, and gRPC otherwise. */
  readonly protocol?: string;
  /** True if the URL is that of a gateway, and not of a user's code. */
  readonly isGateway?: boolean;
  /** Restricts where the call may connect. Without it, the call may connect anywhere. */
  readonly confinement?: Confinement | undefined;
  /** The last three are Call, Describe and Check of oaas.Runner ({@link FunctionPool.isRunner}). */
  readonly method: "invokeFn" | "invokeObj" | "runner" | "describe" | "check";
  /** Encoded request of that method. */
  readonly request: Uint8Array;
  /** The time that a method should get. One that times out with much less of it is retried. */
  readonly fullMs?: number | undefined;
  /** Headers that are passed on unchanged. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Limits on the connections to this URL, which override those of the pool. */
  readonly limits?: Partial<FunctionPoolLimits> | undefined;
  /**
   * The maximum number of concurrent calls of this URL. Further calls wait. If 0 or unset, there is
   * no limit.
   */
  readonly concurrencyMax?: number;
  /** With a wake timeout, the call waits for a first pod; it then runs for the route's timeout. */
  readonly route?: { readonly timeoutMs: number; readonly wakeTimeoutMs: number };
  /** Given if the call runs a function. It is then refused while it is marked for a crash. */
  readonly subject?: CallSubject | undefined;
  /** Revisions that have refused the call. It takes a connection to another one, or a new one. */
  readonly avoids?: ReadonlySet<string> | undefined;
}

/**
 * Called once at the end of a call, unless it was cancelled. The result is the encoded
 * oprc.InvocationResponse, the function's own status with the reason FUNCTION_STATUS, or one of
 * FUNCTION_UNAVAILABLE, FUNCTION_URL, FUNCTION_BUSY, CALL_CRASHED, OVERLOADED, DEADLINE_EXCEEDED
 * and CANCELLED.
 *
 * `maybeSent` means that the function may have run. `revision` is the unchecked revision header of
 * the pod that the call went to.
 */
export type FunctionDone = (
  result: Uint8Array | GrpcFailure,
  maybeSent: boolean,
  revision?: string,
) => void;

/** The number of connections per URL, and how long a connection accepts new calls. */
export interface FunctionPoolLimits {
  readonly connectionsMax: number;
  readonly ageMaxMs: number;
  /** How often the oldest connection of a URL in use is replaced, whatever its age. */
  readonly turnMs: number;
  readonly idleMaxMs: number;
  /** Maximum calls in flight per URL. Further ones fail with OVERLOADED. */
  readonly callsMax: number;
}

/** The default limits of a pool. */
export const FUNCTION_POOL_LIMITS: FunctionPoolLimits = {
  connectionsMax: 256,
  ageMaxMs: 60_000,
  turnMs: 1_000,
  idleMaxMs: 300_000,
  callsMax: 65_536,
};

interface Upstream {
  readonly address: string;
  /** The lookup that enforces the confinement; undefined without one. */
  readonly lookup: LookupFunction | undefined;
  /** Why its confinement allows no call, as far as that is known without a lookup. */
  readonly refusal: GrpcFailure | undefined;
  readonly breaker: Breaker;
  readonly liveness: Liveness;
  /** The queue of calls that have their own concurrency limit. */
  readonly line: Line;
  readonly window: Window;
  limits: FunctionPoolLimits;
  places: Place[];
  inflight: number;
  usedAtMs: number;
  /** When `takeTurn` last replaced a connection, or found none. */
  turnedAtMs: number;
  /** Rounds of connection attempts that have timed out since one last succeeded. */
  timeouts: number;
  /** Moving average of the duration of calls. */
  callMs: number;
  /** Whether the latest answer came from a runner. Set by `noteRunner`. */
  isRunner: boolean;
}

const PATHS = {
  invokeFn: methodPath(OprcFunction.method.invokeFn),
  invokeObj: methodPath(OprcFunction.method.invokeObj),
  runner: methodPath(Runner.method.call),
  describe: methodPath(Runner.method.describe),
  check: methodPath(Runner.method.check),
};

const NOTHING = Buffer.alloc(0);
const SOON = Promise.resolve();
const SWEEP_MS = 10_000;
/** Calls faster than this share a few connections. Overloaded pods make calls slower. */
const FAST_CALL_MS = 5;
const FAST_CONNECTIONS_MAX = 4;
/** Weight of the latest call in the moving average. */
const LATEST_WEIGHT = 1 / 16;

const HTTP_URL = /^https?:\/\/[^\s/?#@]+(\/\S*)?$/;

/** Returns host:port of a function's URL, or undefined if the URL cannot be called. */
function addressOfUrl({ url, protocol }: FunctionCall): string | undefined {
  if (protocol === "Http") return HTTP_URL.test(url) ? url : undefined;
  const match = /^(?:http|grpc):\/\/([^/:?#[\]]+|\[[0-9a-fA-F:.]+\])(?::(\d{1,5}))?\/?$/.exec(url);
  return match?.[1] === undefined ? undefined : `${match[1]}:${match[2] ?? "80"}`;
}

/** The host as the socket gets it. A URL parser turns numbers such as 0x7f.1 into an IP address. */
function hostOf({ url, protocol }: FunctionCall, address: string): string {
  const isParsed = protocol === "Http" && URL.canParse(url);
  const host = isParsed ? new URL(url).hostname : address.slice(0, address.lastIndexOf(":"));
  return host.replace(/^\[|\]$/g, "");
}

/** Calls functions over pooled connections, with a circuit breaker for each URL. */
export class FunctionPool {
  /** When each function was last called. */
  readonly use = new FunctionUse();
  readonly #room = new WaitingRoom(this.use);
  readonly #suspects = new Suspects();
  readonly #upstreams = new Map<string, Upstream>();
  readonly #limits: FunctionPoolLimits;
  readonly #breakers: BreakerSettings;
  readonly #sweeper: NodeJS.Timeout;
  readonly #http: HttpCalls;
  readonly #lookup: LookupFunction;
  /** Connections whose confinement has refused every address. Set by `#connect`. */
  readonly #refused = new WeakMap<ClientConnection, GrpcFailure>();
  #isClosed = false;

  constructor(limits = FUNCTION_POOL_LIMITS, breakers = BREAKER_SETTINGS, lookup = LOOKUP) {
    this.#lookup = lookup;
    this.#limits = limits;
    this.#breakers = breakers;
    this.#http = new HttpCalls(Math.min(limits.ageMaxMs, HTTP_CONNECTION_SECONDS * 1_000), lookup);
    this.#sweeper = setInterval(() => this.#sweep(performance.now()), SWEEP_MS);
    this.#sweeper.unref();
  }

  /**
   * Whether the function has announced oaas.Runner. During a rollout the next call may still reach
   * a pod without it, which answers UNIMPLEMENTED.
   */
  isRunner({ url, protocol }: Pick<FunctionCall, "url" | "protocol">): boolean {
    return this.#upstreams.get(upstreamName({ url, protocol }))?.isRunner === true;
  }

  /** Whether a runner of the function has stopped answering while it has calls of this pool. */
  isBlocked({ url, protocol }: Pick<FunctionCall, "url" | "protocol">): boolean {
    return this.#upstreams.get(upstreamName({ url, protocol }))?.liveness.isBlocked === true;
  }

  /** Starts a call and returns a function that cancels it. */
  call(call: FunctionCall, done: FunctionDone): () => void {
    const { route } = call;
    const confined = call.confinement && this.#upstream(call);
    if (confined?.refusal !== undefined) {
      done(confined.refusal, false);
      return () => undefined;
    }
    if (!route?.wakeTimeoutMs || !URL.canParse(call.url)) return this.#callNow(call, done);
    return this.#room.call({
      url: call.url,
      lookup: confined?.lookup,
      bytes: call.request.byteLength,
      timeoutMs: call.timeoutMs,
      send: (leftMs, ended) => {
        const timeoutMs = Math.min(leftMs, route.timeoutMs || leftMs);
        return this.#callNow({ ...call, timeoutMs }, ended);
      },
      disconnect: () => {
        for (const { connection } of this.#upstream(call)?.places ?? []) connection.close();
      },
      done,
    });
  }

  #callNow(call: FunctionCall, done: FunctionDone): () => void {
    const upstream = this.#upstream(call);
    if (upstream === undefined) {
      const text = `"${call.url}" is no URL of a function`;
      done(new GrpcFailure(status.INTERNAL, "FUNCTION_URL", text), false);
      return () => undefined;
    }
    const { concurrencyMax = 0 } = call;
    if (concurrencyMax === 0) return this.#start(upstream, call, done);
    return this.#startInTurn(upstream, { ...call, concurrencyMax }, done);
  }

  #startInTurn(
    upstream: Upstream,
    call: FunctionCall & { readonly concurrencyMax: number },
    done: FunctionDone,
  ): () => void {
    const endsAtMs = performance.now() + call.timeoutMs;
    const refuse = (): void => {
      const text = `${call.concurrencyMax} calls of this function run, and others wait`;
      done(new GrpcFailure(status.RESOURCE_EXHAUSTED, "FUNCTION_BUSY", text), false);
    };
    const timer = setTimeout(() => {
      leave?.();
      refuse();
    }, call.timeoutMs * WAITING_SHARE);
    let cancel = (): void => undefined;
    const leave = upstream.line.take(call.concurrencyMax, (end) => {
      clearTimeout(timer);
      const timeoutMs = Math.max(1, endsAtMs - performance.now());
      const cancelCall = this.#start(upstream, { ...call, timeoutMs }, (...outcome) => {
        end();
        done(...outcome);
      });
      cancel = () => {
        cancelCall();
        end();
      };
    });
    if (leave === undefined) {
      clearTimeout(timer);
      refuse();
    }
    return () => {
      clearTimeout(timer);
      leave?.();
      cancel();
    };
  }

  #start(upstream: Upstream, call: FunctionCall, done: FunctionDone): () => void {
    const { window, inflight, limits } = upstream;
    if (inflight + window.waiting >= limits.callsMax) {
      const text = "too many calls of this function are in flight";
      done(new GrpcFailure(status.RESOURCE_EXHAUSTED, "OVERLOADED", text), false);
      return () => undefined;
    }
    if (call.lane === undefined || window.isOpen(inflight))
      return this.#begin(upstream, call, done);
    const begin = (timeoutMs: number): (() => void) =>
      this.#begin(upstream, { ...call, timeoutMs }, done);
    return window.wait({ ...call, lane: call.lane }, begin, (failure) => done(failure, false));
  }

  #begin(upstream: Upstream, call: FunctionCall, done: FunctionDone): () => void {
    const { url, subject, route } = call;
    const watched = subject && this.#suspects.begin(url, subject, route?.timeoutMs ?? 0);
    if (watched?.refusal !== undefined) {
      done(watched.refusal, false);
      return () => undefined;
    }
    let isCancelled = false;
    let cancel = (): void => undefined;
    // `done` may start further calls, so it must not run inside the connection's own code.
    const ended: FunctionDone = (result, maybeSent, revision) =>
      void SOON.then(() => {
        const judged = watched?.judge(result, maybeSent, revision) ?? { result, maybeSent };
        if (!isCancelled) done(judged.result, judged.maybeSent, revision);
      });
    const admission = upstream.breaker.begin();
    if (admission instanceof GrpcFailure) ended(admission, false);
    else {
      cancel = this.#send(upstream, call, watched, (result, maybeSent, revision) => {
        upstream.breaker.end(admission, result);
        ended(result, maybeSent, revision);
      });
    }
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  /** Closes all connections; calls in flight fail. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#sweeper);
    this.#room.close();
    this.#http.close();
    for (const name of [...this.#upstreams.keys()]) this.#remove(name);
  }

  #send(
    upstream: Upstream,
    call: FunctionCall,
    watched: WatchedCall | undefined,
    done: FunctionDone,
  ): () => void {
    upstream.inflight += 1;
    this.use.begin(call.url);
    const ended: FunctionDone = (result, maybeSent, revision) => {
      upstream.inflight -= 1;
      this.use.end(call.url);
      done(result, maybeSent, revision);
    };
    const { request, headers = {}, timeoutMs, confinement } = call;
    if (call.protocol === "Http") {
      upstream.usedAtMs = performance.now();
      return this.#http.call({ url: call.url, request, timeoutMs, headers, confinement }, ended);
    }
    return this.#sendGrpc(upstream, call, watched, ended);
  }

  /**
   * Retries on another connection if one could not be established in time, because no request was
   * sent in that case. The attempts end after {@link connectingMsOf}. The call of a method also
   * leaves a connection that its runner does not accept.
   */
  #sendGrpc(
    upstream: Upstream,
    call: FunctionCall,
    watched: WatchedCall | undefined,
    done: FunctionDone,
  ): () => void {
    const path = PATHS[call.method];
    const { request, subject } = call;
    const given = call.headers ?? {};
    const headers = watched?.headers === undefined ? given : { ...given, ...watched.headers };
    const isMethod = subject !== undefined && (subject.isMethod || upstream.isRunner);
    const message = call.method === "invokeObj" ? invocationWithNumber(request) : request;
    const startedAtMs = performance.now();
    const endsAtMs = startedAtMs + call.timeoutMs;
    let cancel = (): void => undefined;
    let mayRetry = true;
    const send = (connection = this.#pick(upstream, call.avoids), sinceMs = startedAtMs): void => {
      if (isMethod) upstream.liveness.watch(connection);
      let hasMoved = false;
      const move = (): void => {
        if (connection.isReady) clearInterval(mover);
        const other =
          connection.isReady || !connection.isConnected ? connection : this.#pick(upstream);
        if (other === connection) return;
        hasMoved = true;
        cancel();
        send(other, performance.now());
      };
      const mover = isMethod && !connection.isReady ? setInterval(move, PING_MS) : undefined;
      let timer: NodeJS.Timeout | undefined;
      if (!connection.isConnected) {
        const giveUp = (): void => {
          mayRetry = false;
          connection.stopConnecting();
        };
        const leftMs = sinceMs + connectingMsOf(call.timeoutMs) - performance.now();
        timer = setTimeout(giveUp, Math.max(1, leftMs));
      }
      const answer = new UnaryAnswer((end, response = NOTHING) => {
        clearTimeout(timer);
        clearInterval(mover);
        if (hasMoved) return;
        if (isMethod && watched !== undefined) watched.end = end;
        upstream.callMs += (performance.now() - startedAtMs - upstream.callMs) * LATEST_WEIGHT;
        noteRunner(upstream, call.method, end);
        if (end.trailers !== undefined) upstream.window.noteAnswer(connection);
        const isMissed = connection.isLate && !end.maybeSent && end.code === status.UNAVAILABLE;
        const revision = fieldOf(connection.lastHead, REVISION_HEADER);
        const refusal = this.#refused.get(connection);
        if (refusal !== undefined) done(refusal, false);
        else if (isMissed && mayRetry && performance.now() < endsAtMs && !this.#isClosed)
          send(undefined, sinceMs);
        else if (end.code === status.OK) done(response, end.maybeSent, revision);
        else done(functionFailure(end, call.isGateway), end.maybeSent, revision);
      });
      const timeoutMs = Math.max(1, endsAtMs - performance.now());
      const onLate = (end: CallEnd): void =>
        watched?.judgeLate(functionFailure(end), fieldOf(connection.lastHead, REVISION_HEADER));
      const sent = connection.call(
        { path, message, headers, timeoutMs, awaitsServer: isMethod, fullMs: call.fullMs },
        answer,
      );
      if (isMethod) sent.onLate = onLate;
      cancel = () => sent.cancel();
    };
    send();
    return () => cancel();
  }

  #upstream(call: FunctionCall): Upstream | undefined {
    const { limits, confinement } = call;
    const name = upstreamName(call);
    const known = this.#upstreams.get(name);
    if (known !== undefined) {
      if (limits !== undefined) known.limits = { ...this.#limits, ...limits };
      return known;
    }
    const address = addressOfUrl(call);
    if (address === undefined) return undefined;
    const made: Upstream = {
      address,
      lookup: confinement && confinedLookup(confinement, this.#lookup),
      refusal: confinement && refusalOfHost(hostOf(call, address), confinement),
      breaker: new Breaker(this.#breakers),
      liveness: new Liveness(),
      line: new Line(),
      window: new Window(
        () => made,
        () => this.#countWait(call.url),
      ),
      limits: { ...this.#limits, ...limits },
      places: [],
      inflight: 0,
      usedAtMs: performance.now(),
      turnedAtMs: 0,
      timeouts: 0,
      // Calls count as slow until some have ended quickly.
      callMs: FAST_CALL_MS,
      isRunner: false,
    };
    this.#upstreams.set(name, made);
    return made;
  }

  /** A call that waits for a window is demand, for which an autoscaler may add pods. */
  #countWait(url: string): () => void {
    this.use.begin(url);
    return () => this.use.end(url);
  }

  /**
   * Picks the least busy connection. If all are busy and the limit allows it, opens another one.
   */
  #pick(upstream: Upstream, avoids?: FunctionCall["avoids"]): ClientConnection {
    const nowMs = performance.now();
    upstream.usedAtMs = nowMs;
    takeTurn(upstream, nowMs);
    if (avoids !== undefined) {
      retire(upstream, nowMs);
      const other = avoiding(upstream.places, avoids);
      if (other !== undefined) return other;
      if (upstream.places.length < upstream.limits.connectionsMax)
        return this.#add(upstream, nowMs);
    }
    // Looking at dozens of spares would cost more than the rest of the call.
    if (upstream.places.some((place) => !place.isSpare && isOver(place, nowMs))) {
      retire(upstream, nowMs);
    }
    const connection = this.#choose(upstream, nowMs);
    if (connection.isOpen) return connection;
    retire(upstream, nowMs);
    return this.#choose(upstream, nowMs);
  }

  #choose(upstream: Upstream, nowMs: number): ClientConnection {
    const chosen = upstream.liveness.choose(upstream.places);
    if (chosen instanceof ClientConnection) return chosen;
    const { places, limits, callMs, inflight } = upstream;
    const best = leastBusy(places);
    const isEnough = places.length >= (callMs < FAST_CALL_MS ? FAST_CONNECTIONS_MAX : inflight);
    const isNeeded = chosen === "new" || (best?.inflight !== 0 && !isEnough);
    if (best !== undefined && !(isNeeded && places.length < limits.connectionsMax)) return best;
    return this.#add(upstream, nowMs);
  }

  #add(upstream: Upstream, nowMs: number): ClientConnection {
    const connection = this.#connect(upstream);
    // Retirement is spread over a third of the maximum age, so that connections do not all close at
    // once.
    const retireAtMs = nowMs + upstream.limits.ageMaxMs * (0.67 + Math.random() / 3);
    upstream.places.push({ connection, retireAtMs, process: undefined, isSpare: false });
    return connection;
  }

  #connect({ address, lookup: confined, timeouts }: Upstream): ClientConnection {
    const lookup: LookupFunction | undefined =
      confined &&
      ((host, options, callback) =>
        confined(host, options, (error, ...found) => {
          if (error instanceof GrpcFailure) this.#refused.set(connection, error);
          callback(error, ...found);
        }));
    const connectMs = backoffMs(CONNECT_TIMEOUT, timeouts);
    const connection = new ClientConnection({ address, lookup }, undefined, connectMs);
    return connection;
  }

  #sweep(nowMs: number): void {
    this.use.sweep(nowMs);
    this.#room.sweep(nowMs);
    this.#suspects.sweep();
    for (const [name, upstream] of this.#upstreams) {
      retire(upstream, nowMs);
      const idle = nowMs - upstream.usedAtMs > upstream.limits.idleMaxMs;
      if (idle && upstream.inflight === 0) this.#remove(name);
    }
  }

  #remove(name: string): void {
    const upstream = this.#upstreams.get(name);
    this.#upstreams.delete(name);
    upstream?.window.close();
    for (const { connection } of upstream?.places ?? []) connection.destroy();
  }
}

function upstreamName(
  call: Pick<FunctionCall, "url" | "confinement"> & { readonly protocol?: string | undefined },
): string {
  return `${call.protocol ?? ""} ${call.url} ${confinementKey(call.confinement)}`;
}

function noteRunner(upstream: Upstream, method: FunctionCall["method"], end: CallEnd): void {
  if (method === "runner" && end.code === status.UNIMPLEMENTED) upstream.isRunner = false;
  if ((method !== "invokeFn" && method !== "invokeObj") || end.code !== status.OK) return;
  upstream.isRunner = fieldOf(end.trailers ?? [], RUNNER_TRAILER) !== undefined;
}

/**
 * Closes the oldest connection once per turn. Under light load that connection carries all calls,
 * which would otherwise reach a single pod. The cost is one new connection per turn at any load.
 */
function takeTurn(upstream: Upstream, nowMs: number): void {
  const oldest = upstream.places[0]?.connection;
  if (oldest !== undefined && nowMs - upstream.turnedAtMs < upstream.limits.turnMs) return;
  upstream.turnedAtMs = nowMs;
  if (oldest?.isReady === true) oldest.close();
}

function isOver({ connection, retireAtMs }: Place, nowMs: number): boolean {
  return retireAtMs <= nowMs || !connection.isOpen;
}

/** Retires connections that are old or were lost. Their calls in flight finish first. */
function retire(upstream: Upstream, nowMs: number): void {
  const over = upstream.places.filter((place) => isOver(place, nowMs));
  if (over.length === 0) return;
  if (upstream.places.some(({ connection }) => connection.isLate)) {
    upstream.timeouts += 1;
  } else if (upstream.places.some(({ connection }) => connection.isReady)) {
    upstream.timeouts = 0;
  }
  for (const { connection } of over) connection.close();
  upstream.places = upstream.places.filter((place) => !over.includes(place));
  markSpares(upstream.places);
}
