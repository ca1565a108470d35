// The limits of a process, applied to connections of node:http. Its parser reads the socket
// directly, so the memory of unfinished headers is estimated from the bytes that were read.
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Server as HttpsServer } from "node:https";
import type { Socket } from "node:net";
import { Server as TlsServer } from "node:tls";

import { ConnectionLimit } from "./connection-limit.ts";
import type { Occupant } from "./inbound.ts";
import { processIncoming, type IncomingLimits } from "./limits.ts";

/** Node takes 16 KiB of names and values, which are up to 64 KiB on the wire. */
const HEAD_WIRE_BYTES_MAX = 64 * 1024;
/** Memory for each byte of a head that consists of many short fields. */
const HEAD_EXPANSION = 4;
/** Estimated memory of a request and its response, besides the head. */
const REQUEST_BYTES = 4 * 1024;
/** Maximum pipelined requests, for servers that run them all at once. */
const PIPELINED_MAX = 32;
/** Estimated memory of a name or value besides its text. */
const TEXT_BYTES = 32;

/** A connection that speaks HTTP/1.1. */
export class Http1Occupant implements Occupant {
  readonly #socket: Socket;
  readonly #isBusy: () => boolean;
  /**
   * Estimated memory of each request whose response has not been sent, oldest first, and their sum.
   */
  readonly #requests: number[] = [];
  #requestBytes = 0;
  /** Bytes of the socket that belong to earlier requests; set by `answered`. */
  #pastBytes = 0;

  /** `isBusy`: whether the oldest request is being carried out. */
  constructor(socket: Socket, isBusy: () => boolean) {
    this.#socket = socket;
    this.#isBusy = isBusy;
  }

  get isBusy(): boolean {
    return this.#isBusy();
  }

  get keptBytes(): number {
    const [first] = this.#requests;
    if (first !== undefined) return this.#requestBytes - (this.isBusy ? first : 0);
    return Math.min(this.#socket.bytesRead - this.#pastBytes, HEAD_WIRE_BYTES_MAX) * HEAD_EXPANSION;
  }

  /** The server calls it for each request. */
  asked({ rawHeaders, url = "" }: IncomingMessage): void {
    const bytes = rawHeaders.reduce(
      (sum, text) => sum + text.length + TEXT_BYTES,
      REQUEST_BYTES + url.length,
    );
    this.#requests.push(bytes);
    this.#requestBytes += bytes;
  }

  /** The server calls this when a response has been sent. */
  answered(): void {
    this.#requestBytes -= this.#requests.shift() ?? 0;
    this.#pastBytes = this.#socket.bytesRead;
  }

  shed(): void {
    this.#socket.destroy();
  }
}

/** How a server of node:http is limited. */
export interface HttpLimits {
  readonly connectionsMax: number;
  /**
   * True if anonymous clients can start long requests. A running request then does not protect its
   * connection.
   */
  readonly isOpen: boolean;
  /** The events on which the server takes requests; by default "request". */
  readonly events?: readonly string[];
  /** Defaults to the limits of the process. */
  readonly limits?: IncomingLimits;
}

/**
 * Applies the limits to a server whose handler buffers no body before authentication. Call it
 * before adding the handler, which must skip a request whose socket is destroyed.
 */
export function limitHttpServer(server: Server | HttpsServer, options: HttpLimits): void {
  const { connectionsMax, isOpen, events = ["request"], limits = processIncoming } = options;
  const isTls = server instanceof TlsServer;
  const limit = new ConnectionLimit(limits, connectionsMax);
  const trackers = new WeakMap<Socket, (response: ServerResponse) => void>();
  server.prependListener("connection", (socket: Socket) => void limit.admit(socket, isTls));
  server.on(isTls ? "secureConnection" : "connection", (socket: Socket) => {
    const inbound = limits.find(socket);
    if (inbound === undefined) {
      socket.destroy();
      return;
    }
    const responses: ServerResponse[] = [];
    const occupant = new Http1Occupant(
      socket,
      () => !isOpen && responses[0]?.writableEnded === false,
    );
    inbound.occupant = occupant;
    trackers.set(socket, (response) => {
      occupant.asked(response.req);
      if (responses.push(response) > PIPELINED_MAX) socket.destroy();
      response.once("finish", () => {
        responses.shift();
        occupant.answered();
      });
    });
  });
  for (const event of events) {
    server.on(event, ({ socket }: IncomingMessage, response: ServerResponse) =>
      trackers.get(socket)?.(response),
    );
  }
}
