// One TCP connection to a target, which drives the client session machine. It never reconnects:
// after it has broken, every call on it fails and the owner opens another.
import type { Socket } from "node:net";

import { assert, assertNever, type Clock } from "#api/base/index.ts";
import {
  encodeRequest,
  ResponseDecoder,
  startClientSession,
  stepClient,
  type CallFailure,
  type CallToken,
  type ClientEffect,
  type ClientInput,
  type ClientState,
  type OstCall,
  type OstResponse,
} from "#workloads/core/rawstor/ost/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { corkTurn, onBytes, openSocket } from "#workloads/platform/sockets/index.ts";

/** Where a target listens. Host names and IPv6 are fine, unlike upstream. */
export interface TargetAddress {
  readonly host: string;
  readonly port: number;
}

/** Deadlines of one connection. */
export interface ConnectionTimeouts {
  readonly connectMs: number;
  /** The time limit from a call to its answer. */
  readonly requestMs: number;
}

/** A response, or why there is none. After a failure, the peer may still have run the request. */
export type CallOutcome =
  | { readonly kind: "response"; readonly response: OstResponse }
  | { readonly kind: "failed"; readonly failure: CallFailure };

/** The interval at which deadlines are checked, and thus the most by which they are late. */
const TICK_MS = 50;

/** One connection, opened by {@link Connection.open}. It is unusable once it is `broken`. */
export class Connection {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #timeouts: ConnectionTimeouts;
  readonly #decoder = new ResponseDecoder();
  readonly #state: ClientState = startClientSession(xxh3);
  readonly #waiting = new Map<CallToken, (outcome: CallOutcome) => void>();
  readonly #ticker: NodeJS.Timeout;
  #nextToken: CallToken = 0;
  #broken = false;

  private constructor(socket: Socket, clock: Clock, timeouts: ConnectionTimeouts) {
    this.#socket = socket;
    this.#clock = clock;
    this.#timeouts = timeouts;
    onBytes(socket, this.#decoder, (chunk) => {
      const { frames, reject } = this.#decoder.push(chunk);
      for (const response of frames) this.#step({ kind: "response", response });
      if (reject !== undefined) this.#step({ kind: "reject" });
    });
    socket.on("error", () => undefined); // The "close" that follows fails all calls.
    socket.on("close", () => {
      this.#step({ kind: "lost" });
    });
    this.#ticker = setInterval(() => {
      this.#step({ kind: "tick", nowMs: clock.monotonicMs() });
    }, TICK_MS).unref();
  }

  /** Connects. Returns undefined if that fails or times out. */
  static async open(
    address: TargetAddress,
    clock: Clock,
    timeouts: ConnectionTimeouts,
  ): Promise<Connection | undefined> {
    const socket = await openSocket(address, timeouts.connectMs);
    return "problem" in socket ? undefined : new Connection(socket, clock, timeouts);
  }

  /** Whether every further call fails. */
  get broken(): boolean {
    return this.#broken;
  }

  /** Sends a call and waits for the answer. Calls run concurrently. Never rejects. */
  call(call: OstCall): Promise<CallOutcome> {
    const token = this.#nextToken;
    this.#nextToken += 1;
    const deadlineAtMs = this.#clock.monotonicMs() + this.#timeouts.requestMs;
    return new Promise((resolve) => {
      this.#waiting.set(token, resolve);
      this.#step({ kind: "call", token, call, deadlineAtMs });
    });
  }

  /** Ends the connection; calls still running fail as `lost`. */
  close(): void {
    this.#step({ kind: "lost" });
  }

  #step(input: ClientInput): void {
    for (const effect of stepClient(this.#state, input).effects) this.#perform(effect);
  }

  #perform(effect: ClientEffect): void {
    switch (effect.kind) {
      case "send": {
        const { head, payload } = encodeRequest(effect.request);
        corkTurn(this.#socket);
        this.#socket.write(head);
        if (payload !== undefined) this.#socket.write(payload);
        return;
      }
      case "complete":
        this.#settle(effect.token, { kind: "response", response: effect.response });
        return;
      case "fail":
        this.#settle(effect.token, { kind: "failed", failure: effect.failure });
        return;
      case "end":
        this.#broken = true;
        clearInterval(this.#ticker);
        // Reset instead of FIN, or the kernel would keep sending writes that are retried elsewhere.
        this.#socket.resetAndDestroy();
        return;
      default:
        assertNever(effect);
    }
  }

  #settle(token: CallToken, outcome: CallOutcome): void {
    const resolve = this.#waiting.get(token);
    assert(resolve !== undefined, "a call is settled once");
    this.#waiting.delete(token);
    resolve(outcome);
  }
}
