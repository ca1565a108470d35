import { Server, STATUS_CODES, type IncomingMessage, type ServerResponse } from "node:http";
import type { Socket } from "node:net";

import { GATEWAY_IDLE_TIMEOUT_MS } from "#api/workload/oaas/programs/gateway.ts";
import { renderFault, restFault } from "#workloads/core/net/rest/index.ts";
import type { Reader } from "#workloads/platform/http2/index.ts";
import { Http1Occupant, type Inbound } from "#workloads/platform/incoming/index.ts";

import { TOKEN_BYTES_MAX } from "../identity/jwt.ts";
import type { Exchange } from "./exchange.ts";
import { Http1Exchange, type ExchangeHost } from "./http1-exchange.ts";
import { Http1Message } from "./http1-message.ts";

const HEAD_MS_MAX = 60_000;
/** The time limit for receiving a whole request, including its body. */
const REQUEST_MS_MAX = 300_000;
/** Allows for the largest token, plus 8 KiB for the request line and all other headers. */
export const HEAD_BYTES_MAX = TOKEN_BYTES_MAX + 8 * 1024;
/** The interval at which connections are checked for timeouts. */
const SWEEP_MS = 1_000;
/** How long idle connections stay open at shutdown, since a request may be in flight. */
const LAST_REQUEST_MS = 500;
/** How long a refused client may keep sending; see http1-exchange.ts. */
const LINGER_MS = 5_000;

/** Takes over the connections whose request asks for another protocol. */
export interface Upgrades {
  /** The connections that it has taken. */
  readonly readers: Iterable<Reader>;
  /** If false, the request is served as if it had no Upgrade header. */
  wants(request: IncomingMessage): boolean;
  /** `head` has the bytes that were read after the request. */
  take(request: IncomingMessage, socket: Socket, head: Buffer, inbound?: Inbound): void;
}

/** The request handlers of a server. */
export interface Http1Options {
  readonly upgrades?: Upgrades | undefined;
  readonly handle: (exchange: Exchange) => void;
  /** Called with an exception of `handle` or its listeners. The client was answered with 500. */
  readonly onFault: (cause: unknown) => void;
}

type Accept = (this: Server, socket: Socket) => void;

/** The requests of one connection that have no answer yet, in the order of their arrival. */
interface Line {
  readonly exchanges: Http1Exchange[];
  /** The number of sweeps since the connection last had a request. */
  idleSweeps: number;
  readonly next: () => void;
  /** Headers that are removed from every request. */
  readonly ignored: readonly string[];
  readonly inbound: Inbound | undefined;
  readonly occupant: Http1Occupant;
}

/**
 * An HTTP/1.1 server on node:http, with three additions: pipelined requests run one after the
 * other, unreadable requests get a JSON error, and a shutdown lets every answer finish.
 *
 * The server listens itself, and `serve` is called for the sockets that speak HTTP/1.1.
 */
export class Http1Server extends Server<typeof Http1Message> {
  /** How long a connection without a request is kept open. */
  idleMsMax = GATEWAY_IDLE_TIMEOUT_MS;
  readonly #options: Http1Options;
  readonly #host: ExchangeHost;
  readonly #accept: readonly Accept[];
  readonly #lines = new Map<Socket, Line>();
  #isClosing = false;

  constructor(options: Http1Options) {
    super({
      IncomingMessage: Http1Message,
      // Stay strict even if Node was started with --insecure-http-parser.
      insecureHTTPParser: false,
      optimizeEmptyRequests: true,
      noDelay: true,
      // Node would set a timer anew for each request; see `idleMsMax`.
      keepAliveTimeout: 0,
      headersTimeout: HEAD_MS_MAX,
      requestTimeout: REQUEST_MS_MAX,
      connectionsCheckingInterval: SWEEP_MS,
      maxHeaderSize: HEAD_BYTES_MAX,
      shouldUpgradeCallback: (request) => options.upgrades?.wants(request) === true,
    });
    // No limit but the size of the head: Node silently drops headers beyond this count.
    this.maxHeadersCount = 0;
    this.#options = options;
    const isClosing = (): boolean => this.#isClosing;
    const idleMsMax = (): number => this.idleMsMax;
    this.#host = {
      get idleMsMax() {
        return idleMsMax();
      },
      get isClosing() {
        return isClosing();
      },
      onFault: options.onFault,
    };
    // Node's own listener treats every connection as HTTP/1.1.
    this.#accept = this.listeners("connection") as Accept[];
    this.removeAllListeners("connection");
    this.on("request", (request, response) => this.#take(request, response, false));
    this.on("checkContinue", (request, response) => this.#take(request, response, true));
    this.on("upgrade", (request, _socket, head) => this.#upgrade(request, head));
    this.on("clientError", refuse);
    const sweeper = setInterval(() => this.#sweep(), SWEEP_MS).unref();
    this.once("close", () => clearInterval(sweeper));
  }

  /** Connections that are open. */
  get readers(): readonly Reader[] {
    return Array.from(this.#lines.keys(), (socket) => ({
      unsentBytes: socket.writableLength,
      destroy: () => void socket.destroy(),
    }));
  }

  /** Serves a connection whose bytes are all still unread. The `ignored` headers are removed. */
  serve(socket: Socket, ignored: readonly string[] = [], inbound?: Inbound): void {
    const { exchanges } = this.#open(socket, ignored, inbound);
    for (const accept of this.#accept) accept.call(this, socket);
    // Node resumes the socket after every request, so pause it again while requests are queued.
    socket.on("resume", () => {
      if (exchanges.length > 1) socket.pause();
    });
  }

  /**
   * Called by `close`. Node's own implementation would also abort responses that are still being
   * sent.
   */
  override closeIdleConnections(): void {
    this.#isClosing = true;
    setTimeout(() => {
      for (const [socket, { exchanges }] of this.#lines) {
        if (exchanges.length === 0) socket.destroySoon();
      }
    }, LAST_REQUEST_MS);
  }

  /** Ends connections that have been idle for too long. */
  #sweep(): void {
    for (const [socket, line] of this.#lines) {
      if (line.exchanges.length > 0) continue;
      line.idleSweeps += 1;
      if (line.idleSweeps * SWEEP_MS > this.idleMsMax) socket.destroySoon();
    }
  }

  #open(socket: Socket, ignored: readonly string[], inbound: Inbound | undefined): Line {
    const exchanges: Http1Exchange[] = [];
    const occupant = new Http1Occupant(socket, () => exchanges[0]?.isWaiting === false);
    if (inbound !== undefined) inbound.occupant = occupant;
    const next = (): void => {
      exchanges.shift();
      occupant.answered();
      line.idleSweeps = 0;
      if (socket.timeout !== undefined && socket.timeout > 0) socket.setTimeout(0);
      const [first] = exchanges;
      if (first === undefined) {
        // The last request was answered before the shutdown began, so close the connection now.
        if (this.#isClosing) socket.destroySoon();
        return;
      }
      if (exchanges.length === 1) socket.resume();
      this.#begin(first);
    };
    const line: Line = { exchanges, idleSweeps: 0, next, ignored, inbound, occupant };
    this.#lines.set(socket, line);
    socket.on("close", () => {
      this.#lines.delete(socket);
      exchanges[0]?.gone();
    });
    return line;
  }

  #take(request: Http1Message, response: ServerResponse, expectsContinue: boolean): void {
    const { socket } = request;
    const line = this.#lines.get(socket);
    if (line === undefined) return;
    for (const name of line.ignored) Reflect.deleteProperty(request.headers, name);
    const { inbound } = line;
    const exchange = new Http1Exchange(request, response, {
      host: this.#host,
      expectsContinue,
      inbound,
    });
    response.on("finish", line.next);
    line.exchanges.push(exchange);
    line.occupant.asked(request);
    if (line.exchanges.length === 1) {
      this.#begin(exchange);
      return;
    }
    socket.pause();
    // One read can hold thousands of pipelined requests.
    inbound?.update();
  }

  /** Hands a connection over, so that the idle sweep and the shutdown no longer apply to it. */
  #upgrade(request: Http1Message, head: Buffer): void {
    const { socket } = request;
    const line = this.#lines.get(socket);
    // The answer to an earlier request would end up among the frames of the new protocol.
    if (line === undefined || line.exchanges.length > 0) {
      socket.destroy();
      return;
    }
    this.#lines.delete(socket);
    this.#options.upgrades?.take(request, socket, head, line.inbound);
  }

  #begin(exchange: Http1Exchange): void {
    exchange.run(() => this.#options.handle(exchange));
  }
}

const STATUS_BY_CODE: Readonly<Partial<Record<string, readonly [number, string, string]>>> = {
  HPE_HEADER_OVERFLOW: [431, "HEADERS_TOO_LARGE", `the headers are over ${HEAD_BYTES_MAX} bytes`],
  HPE_CHUNK_EXTENSIONS_OVERFLOW: [413, "PAYLOAD_TOO_LARGE", "the chunk extensions are too large"],
  ERR_HTTP_REQUEST_TIMEOUT: [408, "REQUEST_TIMEOUT", "the request timed out"],
};

/** Tells a client that its request cannot be read, and reads no more of what it sends. */
function refuse(error: NodeJS.ErrnoException, socket: Socket): void {
  // Node reports the error again for all further input.
  if (!socket.writable) return;
  const known = STATUS_BY_CODE[error.code ?? ""];
  const [status, code, text] = known ?? [400, "MALFORMED_REQUEST", "this is not an HTTP request"];
  const body = renderFault(restFault(status, code, text));
  socket.end(
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\ncontent-type: application/json\r\n` +
      `content-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n${body}`,
  );
  const cut = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once("close", () => clearTimeout(cut));
}
