import { Agent, request as startRequest } from "node:http";
import type { ClientRequest, IncomingMessage } from "node:http";
import { Agent as TlsAgent, request as startTlsRequest } from "node:https";
import type { LookupFunction } from "node:net";

import { backoffMs, errorMessage } from "#api/base/index.ts";
import { httpFunctionAnswer, httpFunctionRequest } from "#workloads/core/net/rest/index.ts";

import { GrpcFailure, inflateInTurn, status } from "../grpc/index.ts";
import { confinedLookup, confinementKey, type Confinement } from "./confinement.ts";
import { CONNECT_TIMEOUT, connectingMsOf } from "./connect-time.ts";

/** One call of a function that speaks plain HTTP. */
export interface HttpFunctionCall {
  /** http:// or https://, with any path. */
  readonly url: string;
  /** Encoded request of either method. */
  readonly request: Uint8Array;
  readonly timeoutMs: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly confinement?: Confinement | undefined;
}

/** The same callback as `FunctionDone`. */
type Done = (result: Uint8Array | GrpcFailure, maybeSent: boolean) => void;

const IDLE_MS_MAX = 1_000;
/** The maximum size of a response, both before and after decompression. */
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Calls of functions that speak plain HTTP. An idle connection is kept for one second, which is
 * less than any server keeps it. A connection accepts new calls only for a bounded time, so that
 * new replicas get load. A redirect is the function's answer and is never followed.
 */
export class HttpCalls {
  readonly #ageMaxMs: number;
  readonly #lookup: LookupFunction;
  /** Agents by confinement, so that no call reuses a connection that only another was allowed. */
  readonly #agents = new Map<string, Agents>();
  #retireAtMs = 0;

  /** `ageMaxMs` is how long a connection accepts new calls. */
  constructor(ageMaxMs: number, lookup: LookupFunction) {
    this.#ageMaxMs = ageMaxMs;
    this.#lookup = lookup;
  }

  /** Starts a call and returns a function that cancels it. `done` is called once at its end. */
  call(call: HttpFunctionCall, done: Done): () => void {
    const running = new HttpCall(call, done);
    running.start(this.#current(call.confinement));
    return () => running.cancel();
  }

  /** Closes the client. Idle connections close by themselves, and calls in flight fail. */
  close(): void {
    for (const { plain, tls } of this.#agents.values()) {
      plain.destroy();
      tls.destroy();
    }
  }

  #current(confinement: Confinement | undefined): Agents {
    const nowMs = performance.now();
    if (nowMs >= this.#retireAtMs) {
      this.#agents.clear();
      this.#retireAtMs = nowMs + this.#ageMaxMs;
    }
    const key = confinementKey(confinement);
    const agents =
      this.#agents.get(key) ??
      newAgents(confinement ? confinedLookup(confinement, this.#lookup) : this.#lookup);
    this.#agents.set(key, agents);
    return agents;
  }
}

interface Agents {
  readonly plain: Agent;
  readonly tls: TlsAgent;
}

function newAgents(lookup: LookupFunction): Agents {
  const options = { keepAlive: true, timeout: IDLE_MS_MAX, lookup };
  return { plain: new Agent(options), tls: new TlsAgent(options) };
}

class HttpCall {
  readonly #call: HttpFunctionCall;
  readonly #done: Done;
  readonly #connectByMs: number;
  #request: ClientRequest | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Set once the request may have reached the function. */
  #maybeSent = false;
  #hasEnded = false;

  constructor(call: HttpFunctionCall, done: Done) {
    this.#call = call;
    this.#done = done;
    this.#connectByMs = performance.now() + connectingMsOf(call.timeoutMs);
  }

  start(agents: Agents): void {
    const late = new GrpcFailure(
      status.DEADLINE_EXCEEDED,
      "DEADLINE_EXCEEDED",
      "the function has not answered in time",
    );
    this.#timer = setTimeout(() => this.#end(late), this.#call.timeoutMs);
    this.#send(agents, 0);
  }

  cancel(): void {
    this.#end(new GrpcFailure(status.CANCELLED, "CANCELLED", "the call was cancelled"));
  }

  #send(agents: Agents, attempt: number): void {
    const { url, request: encoded, headers: handedOn, timeoutMs } = this.#call;
    try {
      const { headers, payload } = httpFunctionRequest(encoded, handedOn, timeoutMs);
      const length = {
        "content-length": String(payload.byteLength),
        "accept-encoding": "identity",
      };
      const options = { method: "POST", headers: { ...headers, ...length } };
      const request = url.startsWith("https:")
        ? startTlsRequest(url, { ...options, agent: agents.tls })
        : startRequest(url, { ...options, agent: agents.plain });
      this.#request = request;
      this.#listen(request);
      request.on("socket", (socket) => {
        if (!socket.connecting) return;
        const leftMs = Math.max(1, this.#connectByMs - performance.now());
        const attemptMs = Math.min(backoffMs(CONNECT_TIMEOUT, attempt), leftMs);
        // The request has not been sent yet, so it is safe to connect again.
        const again = setTimeout(() => {
          if (this.#hasEnded) return;
          this.#request = undefined;
          request.destroy();
          if (attemptMs === leftMs) this.#lost("no connection in time");
          else this.#send(agents, attempt + 1);
        }, attemptMs);
        for (const event of ["connect", "close"]) socket.once(event, () => clearTimeout(again));
      });
      request.end(payload);
    } catch (cause: unknown) {
      const text = `the function cannot be called: ${errorMessage(cause)}`;
      this.#end(new GrpcFailure(status.INTERNAL, "FUNCTION_URL", text, { cause }));
    }
  }

  #listen(request: ClientRequest): void {
    request.on("socket", (socket) => {
      const connected = (): void => void (this.#maybeSent = true);
      if (socket.connecting) socket.once("connect", connected);
      else connected();
    });
    request.on("error", (cause) => {
      if (request !== this.#request) return;
      // Only a confined lookup fails with a GrpcFailure.
      if (cause instanceof GrpcFailure) this.#end(cause);
      else this.#lost(cause);
    });
    request.on("response", (response) => this.#read(response));
  }

  #read(response: IncomingMessage): void {
    const pieces: Buffer[] = [];
    let bytes = 0;
    response.on("data", (piece: Buffer) => {
      bytes += piece.length;
      if (bytes > RESPONSE_BYTES_MAX) this.#end(tooLarge());
      else pieces.push(piece);
    });
    response.on("error", (cause) => this.#lost(cause));
    response.on("end", () => this.#answer(response, Buffer.concat(pieces)));
  }

  #answer({ statusCode = 0, headers }: IncomingMessage, bytes: Buffer): void {
    const tell = (body: Buffer): void =>
      this.#end(httpFunctionAnswer({ status: statusCode, headers, body }));
    const encoding = headers["content-encoding"]?.toLowerCase().replace(/^x-/, "") ?? "identity";
    if (encoding === "identity" || encoding === "" || bytes.length === 0) {
      tell(bytes);
      return;
    }
    const isWanted = (): boolean => !this.#hasEnded;
    inflateInTurn({ bytes, encoding, bytesMax: RESPONSE_BYTES_MAX, isWanted }, (body) => {
      if (!(body instanceof GrpcFailure)) tell(body);
      else if (body.status === status.RESOURCE_EXHAUSTED) this.#end(tooLarge());
      else {
        const text = `the function's answer cannot be read: ${body.message}`;
        this.#end(new GrpcFailure(status.INTERNAL, "FUNCTION_STATUS", text));
      }
    });
  }

  #lost(cause: unknown): void {
    const text = `the function cannot be reached: ${errorMessage(cause)}`;
    this.#end(new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", text, { cause }));
  }

  /** Ends the call. Only the first end is reported. */
  #end(result: Uint8Array | GrpcFailure): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#leave(result instanceof GrpcFailure);
    this.#done(result, this.#maybeSent);
  }

  #leave(isCut = true): void {
    clearTimeout(this.#timer);
    if (isCut) this.#request?.destroy();
  }
}

function tooLarge(): GrpcFailure {
  const text = `the function's answer is over ${RESPONSE_BYTES_MAX} bytes`;
  return new GrpcFailure(status.RESOURCE_EXHAUSTED, "MESSAGE_TOO_LARGE", text);
}
