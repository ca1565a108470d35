// One TCP connection. It passes incoming bytes through the session machine to the store, and sends
// the responses. The stream does the queueing: each response is handed to it whole and
// synchronously, so that two never interleave, and reading stops while the peer does not read.
import type { Socket } from "node:net";

import { assertNever, type Logger } from "#api/base/index.ts";
import {
  encodeHandshakeRefusal,
  errno,
  RequestDecoder,
  RESPONSE_BYTES,
  startServerSession,
  stepServer,
  writeResponseHead,
  type OstRequest,
  type OstResponse,
  type RejectReason,
  type ServerEffect,
  type ServerInput,
  type ServerLimits,
  type ServerState,
} from "#workloads/core/rawstor/ost/index.ts";
import type { BufferPool } from "#workloads/platform/bytes/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";
import { corkTurn } from "#workloads/platform/sockets/index.ts";

import { endSoon, OUTPUT_BYTES_MAX, PENDING_OUTPUT_BYTES_MAX } from "./socket-output.ts";
import type { OstMetrics } from "../metrics.ts";
import { PENDING_BYTES_MAX, type PendingConnections } from "./pending-connections.ts";
import { StallWatch } from "./stall-watch.ts";
import type { OstStore } from "../store/store.ts";
import type { Running } from "../volumes/running.ts";

/** A connection and the components that serve it. */
export interface SessionOptions {
  readonly socket: Socket;
  /**
   * Holds the socket until the client opens an object, except while the store works for the client.
   */
  readonly pending: PendingConnections;
  /** Whether the published protocol is turned on. If not, the target refuses the first request. */
  readonly isServed: boolean;
  /** Counts the work of all sessions on the store, which may outlast their connections. */
  readonly requests: Running;
  readonly store: OstStore;
  readonly buffers: BufferPool;
  readonly limits: ServerLimits;
  readonly metrics: OstMetrics;
  readonly logger: Logger;
  /** Called after every answer. */
  readonly answered: () => void;
}

/** A write callback that returns the payload to the pool, unless the write was cut off. */
export function giveBack(buffers: BufferPool, payload: Uint8Array): (error?: Error | null) => void {
  return (error) => {
    if (error === undefined || error === null) buffers.give(payload);
  };
}

/**
 * A session lives as long as its socket. A bug in the store ends the process, not just the session.
 */
export class Session {
  readonly #options: SessionOptions;
  readonly #decoder: RequestDecoder;
  readonly #state: ServerState;
  readonly #stall: StallWatch;
  #running = 0;
  #congested = false;
  #ending = false;
  /** Whether an object has been opened. `#step` sets it, and it is never reset. */
  #hasOpened = false;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#stall = new StallWatch(options.socket, options.logger);
    this.#decoder = new RequestDecoder((lengthBytes) => options.buffers.take(lengthBytes));
    this.#state = startServerSession(options.limits, xxh3Direct);
    options.socket.on("drain", () => {
      if (!this.#congested) return;
      this.#congested = false;
      this.#step({ kind: "drained" });
    });
  }

  /**
   * Takes no more requests, and ends the connection once the running ones are answered. Further
   * input is read and dropped, because a paused socket would not notice the peer's close.
   */
  end(): void {
    this.#ending = true;
    this.#options.socket.resume();
    this.#endIfIdle();
  }

  /** The buffer for the rest of the payload that is being received. */
  get rest(): Uint8Array | undefined {
    return this.#decoder.rest;
  }

  /** Processes a chunk of input from the peer. */
  receive(chunk: Uint8Array): void {
    if (this.#ending) return;
    const { frames, reject } = this.#decoder.push(chunk);
    if (!this.#options.isServed && frames[0] !== undefined) {
      this.#refuseProtocol(frames[0]);
      return;
    }
    for (const request of frames) this.#step({ kind: "request", request });
    this.#stall.heard();
    if (reject !== undefined) this.#refuse(reject);
    else if (!this.#hasOpened) this.#closeIfOverBudget();
  }

  /** A paused socket receives no data, and the waiting requests may still open an object. */
  #closeIfOverBudget(): void {
    const { socket, logger } = this.#options;
    if (socket.isPaused() || (this.rest?.byteLength ?? 0) <= PENDING_BYTES_MAX) return;
    logger.warn("a client began a large WRITE without an open object; its connection is closed");
    socket.destroy();
  }

  #refuseProtocol({ command, cid }: OstRequest): void {
    const { socket, logger } = this.#options;
    logger.warn("a client is refused, because publishedProtocol is false on this target", {
      client: socket.remoteAddress ?? "",
    });
    this.#respond({ command, cid, result: -errno.EPROTONOSUPPORT, hash: 0n });
    this.end();
  }

  #refuse(reject: RejectReason): void {
    const { socket, logger } = this.#options;
    if (reject === "versioned-handshake") {
      logger.warn("a client of Rawstor's unreleased protocol is refused; use a released one");
      this.#ending = true;
      socket.end(encodeHandshakeRefusal(this.#decoder.refusedCid));
      return;
    }
    // Close without an answer, as upstream does, even to earlier well-formed requests.
    logger.warn("connection is not Rawstor's protocol", { reject });
    socket.destroy();
  }

  /** Called periodically; see {@link StallWatch.check}. */
  cutIfStalled(checksMax: number): void {
    this.#stall.check(this.#decoder.isWithinFrame, checksMax);
  }

  #step(input: ServerInput): void {
    for (const effect of stepServer(this.#state, input).effects) this.#perform(effect);
    if (this.#hasOpened) return;
    const { socket, pending } = this.#options;
    this.#hasOpened = this.#state.bound !== undefined;
    if (this.#hasOpened || this.#running > 0) pending.delete(socket);
    else pending.add(socket);
  }

  #perform(effect: ServerEffect): void {
    switch (effect.kind) {
      case "execute":
        this.#execute(effect);
        return;
      case "respond":
        this.#respond(effect.response);
        return;
      case "pause":
        if (!this.#ending) this.#options.socket.pause();
        return;
      case "resume":
        this.#options.socket.resume();
        return;
      default:
        assertNever(effect);
    }
  }

  #execute({ ticket, operation }: Extract<ServerEffect, { kind: "execute" }>): void {
    const { store, buffers, requests } = this.#options;
    const outcome = store.execute(operation);
    if (!(outcome instanceof Promise)) {
      if (operation.kind === "write") buffers.give(operation.payload);
      this.#step({ kind: "finished", ticket, outcome });
      return;
    }
    this.#running += 1;
    // A rejection is a bug (the store turns failures into outcomes) and ends the process.
    const finished = outcome.then((value) => {
      this.#running -= 1;
      if (operation.kind === "write") buffers.give(operation.payload);
      this.#step({ kind: "finished", ticket, outcome: value });
      this.#endIfIdle();
    });
    void requests.run(() => finished);
  }

  #respond(response: OstResponse): void {
    const { socket, metrics, buffers } = this.#options;
    metrics.answered(response.command, response.result);
    this.#options.answered();
    if (!socket.writable) return;
    corkTurn(socket);
    const head = Buffer.allocUnsafe(RESPONSE_BYTES);
    writeResponseHead(head, 0, response);
    socket.write(head);
    const { payload } = response;
    if (payload !== undefined) socket.write(payload, giveBack(buffers, payload));
    const bytesMax = this.#hasOpened ? OUTPUT_BYTES_MAX : PENDING_OUTPUT_BYTES_MAX;
    if (this.#congested || socket.writableLength <= bytesMax) return;
    this.#congested = true;
    this.#step({ kind: "congested" });
  }

  #endIfIdle(): void {
    if (!this.#ending || this.#running > 0) return;
    endSoon(this.#options.socket);
  }
}
