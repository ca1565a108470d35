import type { DialTarget } from "../http2/index.ts";
import type { AnswerListener } from "./client-call.ts";
import { ClientCall } from "./client-call.ts";
import type { ClientRequest } from "./client-connection.ts";
import { ClientConnection } from "./client-connection.ts";

/** From one attempt to the next, twice as long each time. */
const RETRY_MS = 100;
const RETRY_MS_MAX = 1_000;

const CLOSED = { isConnected: false, problem: "the client is closed" };

/**
 * Calls of one server over one connection, which is made with the first call and again after a
 * loss, to where the name points by then. While the server cannot be reached, calls fail at once.
 */
export class ClientChannel {
  readonly #target: DialTarget;
  #connection: ClientConnection | undefined;
  #triedAtMs = Number.NEGATIVE_INFINITY;
  #retryMs = RETRY_MS;
  #isClosed = false;

  constructor(target: DialTarget) {
    this.#target = target;
  }

  /** Starts a call; the listener may hear of its end before this returns. */
  call(request: ClientRequest, listener: AnswerListener): ClientCall {
    if (!this.#isClosed) return this.#usable().call(request, listener);
    const call = new ClientCall(CLOSED, listener);
    call.gone(undefined);
    return call;
  }

  /** Ends the connection; calls in flight and later ones fail with UNAVAILABLE. */
  close(): void {
    this.#isClosed = true;
    this.#connection?.destroy();
  }

  /** While it is too early for another attempt, that is the last one: it says why it has failed. */
  #usable(): ClientConnection {
    const last = this.#connection;
    if (last?.isOpen === true) return last;
    const nowMs = performance.now();
    if (last === undefined || last.isReady) this.#retryMs = RETRY_MS;
    else if (nowMs < this.#triedAtMs + this.#retryMs) return last;
    else this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS_MAX);
    this.#triedAtMs = nowMs;
    // Calls in flight may still be answered.
    last?.close();
    this.#connection = new ClientConnection(this.#target);
    return this.#connection;
  }
}
