import { setTimeout as delay } from "node:timers/promises";

import { backoffMs } from "#api/base/index.ts";

import type { DialTarget } from "../http2/index.ts";
import { ClientCall, type AnswerListener } from "./client-call.ts";
import { ClientConnection, type ClientRequest } from "./client-connection.ts";
import { SilenceWatch } from "./silence-watch.ts";

/** The delay between connection attempts. It doubles after each failure. */
const RETRY = { baseMs: 100, maxMs: 1_000 };
/** How often a call that waits for the first connection checks it. */
const CHECK_MS = 5;

const CLOSED = { isConnected: false, problem: "the client is closed" };

/** The server of a channel. */
export interface ChannelTarget extends DialTarget {
  /**
   * How long a pod behind the address may be silent while it is in use; see {@link SilenceWatch}.
   * Set it only for our own servers, because others close a connection that pings this often.
   */
  readonly silentMs?: number | undefined;
}

/**
 * Calls one server over one connection. The first call opens it, and after a loss it is reopened
 * with a fresh lookup of the name. While the server cannot be reached, calls fail at once.
 */
export class ClientChannel {
  readonly #target: ChannelTarget;
  #watch: SilenceWatch | undefined;
  #connection: ClientConnection | undefined;
  #triedAtMs = Number.NEGATIVE_INFINITY;
  /** Connection attempts in a row that failed before the latest one. */
  #failures = 0;
  #isClosed = false;
  /** The end of the wait for the first connection. `untilConnected` clears it when that is over. */
  #waitEndsAtMs: number | undefined;

  /** For `firstConnectionMs` from now, callers can wait with {@link untilConnected}. */
  constructor(target: ChannelTarget, firstConnectionMs?: number) {
    this.#target = target;
    if (firstConnectionMs !== undefined) this.#waitEndsAtMs = performance.now() + firstConnectionMs;
  }

  /** Whether calls should still wait for the first connection. */
  get isStarting(): boolean {
    return this.#waitEndsAtMs !== undefined;
  }

  /**
   * Waits until the server has answered a connection, the time for that is over, or the request
   * ends. Returns the request with the time that it has left.
   */
  async untilConnected(request: ClientRequest): Promise<ClientRequest> {
    const endsAtMs = performance.now() + request.timeoutMs;
    while (this.#waitEndsAtMs !== undefined) {
      const nowMs = performance.now();
      if (this.#isClosed || request.signal?.aborted === true || nowMs >= endsAtMs) break;
      if (nowMs >= this.#waitEndsAtMs || this.#usable().isReady) this.#waitEndsAtMs = undefined;
      else await delay(CHECK_MS);
    }
    return { ...request, timeoutMs: endsAtMs - performance.now() };
  }

  /** Starts a call. The listener may be told of its end before this returns. */
  call(request: ClientRequest, listener: AnswerListener): ClientCall {
    if (!this.#isClosed) return this.#watched(this.#usable()).call(request, listener);
    const call = new ClientCall(CLOSED, listener);
    call.gone(undefined);
    return call;
  }

  /** Ends the connection; calls in flight and later ones fail with UNAVAILABLE. */
  close(): void {
    this.#isClosed = true;
    this.#watch?.stop();
    this.#connection?.destroy();
  }

  #watched(connection: ClientConnection): ClientConnection {
    const { silentMs } = this.#target;
    const isWatched = this.#watch?.connection === connection && !this.#watch.isOver;
    if (this.#watch !== undefined) this.#watch.calledAtMs = performance.now();
    if (silentMs === undefined || isWatched) return connection;
    this.#watch?.stop();
    this.#watch = new SilenceWatch(connection, silentMs, {
      dial: () => new ClientConnection(this.#target),
      replace: (next) => (this.#connection = next),
    });
    return connection;
  }

  /** The connection to use. During the backoff it is the failed one, so calls get its error. */
  #usable(): ClientConnection {
    const last = this.#connection;
    if (last?.isOpen === true) return last;
    const nowMs = performance.now();
    if (last === undefined || last.isReady) this.#failures = 0;
    else if (nowMs < this.#triedAtMs + backoffMs(RETRY, this.#failures)) return last;
    else this.#failures += 1;
    this.#triedAtMs = nowMs;
    // Calls in flight may still be answered.
    last?.close();
    this.#connection = new ClientConnection(this.#target);
    return this.#connection;
  }
}
