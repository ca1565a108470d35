// One port for HTTP/1.1, prior-knowledge h2c and gRPC: the first bytes of a connection say which,
// and the socket goes to that protocol's server. The optional ports for outside clients, one plain
// and one with TLS (tls-port.ts), feed the same servers, so that all ports share all limits.
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";

import { errorReasons, hostToBind, type Logger } from "#api/base/index.ts";
import type { HostPort } from "#api/workload/host-port.ts";
import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";
import { PREFACE } from "#workloads/core/net/http2/index.ts";
import type { OnStream, Reader } from "#workloads/platform/http2/index.ts";
import { Http2Connections, UnreadAnswers } from "#workloads/platform/http2/index.ts";
import type { Inbound, IncomingLimits } from "#workloads/platform/incoming/index.ts";
import { ConnectionLimit, processIncoming } from "#workloads/platform/incoming/index.ts";

import type { Exchange } from "./exchange.ts";
import { Http1Server, type Upgrades } from "./http1-server.ts";
import { IDENTITY_HEADERS, withoutHeaders } from "./identity-headers.ts";
import { createTlsPort, type TlsPortOptions } from "./tls-port.ts";

/** The handlers of the two protocols. */
export interface FrontHandlers {
  http1(exchange: Exchange): void;
  http2(stream: Stream, fields: FieldList, inbound: Inbound): StreamListener;
  /** Takes the WebSockets of all ports. Its owner closes them at shutdown. */
  readonly upgrades?: Upgrades | undefined;
}

/** Limits on clients, and where violations are reported. */
export interface FrontOptions {
  readonly log: Logger;
  /** The maximum number of concurrent connections; see {@link ConnectionLimit}. */
  readonly connectionsMax: number;
  /**
   * The limit on the bytes of unsent answers, for all clients together. See {@link UnreadAnswers}.
   */
  readonly unreadBytesMax: number;
  /** The limits on incoming data. They default to the limits of the process. */
  readonly incoming?: IncomingLimits;
  /** Called when a connection is closed for exceeding one of these three limits. */
  readonly onCut: (reason: "too-many" | "unread" | "memory") => void;
  /** How long an HTTP/1.1 connection without a request is kept; 75 seconds by default. */
  readonly idleTimeoutMs?: number;
  /**
   * The address of the plaintext port that removes the identity headers. If absent, there is no
   * such port.
   */
  readonly publicListen?: HostPort | undefined;
  /** The options of the TLS port. Without them, no TLS port is opened. */
  readonly tls?: TlsPortOptions | undefined;
}

/** The gateway's listening ports. */
export interface Front {
  readonly port: number;
  /** The public port, or undefined if the gateway has none. */
  readonly publicPort: number | undefined;
  /** The TLS port, or undefined if there is none. */
  readonly tlsPort: number | undefined;
  /** The number of open connections, over all protocols and ports. */
  readonly connectionCount: number;
  /**
   * Stops accepting connections, gives running requests `graceMs` to finish, and then aborts them.
   */
  close(graceMs: number): Promise<void>;
}

const H2_PREFACE = Buffer.from(PREFACE);
/** A connection that has not shown its protocol within this time is closed. */
const FIRST_BYTES_TIMEOUT_MS = 10_000;
const STREAMS_PER_CONNECTION_MAX = 250;
/** The socket options of node:http, so that both plain ports behave alike. */
const AS_HTTP = { allowHalfOpen: true, noDelay: true };

/** Detects a connection's protocol from its first bytes; undefined if more are needed. */
export function protocolOf(bytes: Buffer): "http1" | "http2" | undefined {
  const length = Math.min(bytes.length, H2_PREFACE.length);
  if (!bytes.subarray(0, length).equals(H2_PREFACE.subarray(0, length))) return "http1";
  return length === H2_PREFACE.length ? "http2" : undefined;
}

/** Reads enough bytes to detect the protocol, and puts them back into the socket. */
function peek(socket: Socket, decide: (protocol: "http1" | "http2") => void): void {
  let seen: Buffer = Buffer.alloc(0);
  const ignore = (): void => undefined;
  const giveUp = (): void => void socket.destroy();
  const deadline = setTimeout(giveUp, FIRST_BYTES_TIMEOUT_MS);
  socket.once("close", () => clearTimeout(deadline));
  socket.on("error", ignore);
  const onData = (chunk: Buffer): void => {
    seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk]);
    const protocol = protocolOf(seen);
    if (protocol === undefined) return;
    socket.off("data", onData);
    socket.off("end", giveUp);
    clearTimeout(deadline);
    socket.pause();
    socket.unshift(seen);
    decide(protocol);
    socket.off("error", ignore);
    process.nextTick(() => socket.resume());
  };
  socket.on("data", onData);
  socket.on("end", giveUp);
}

/** Starts listening, and resolves with the port. */
function bind(server: Server, listen: HostPort): Promise<number> {
  return new Promise((resolve, reject) => {
    // The listener stays installed, so that a failed accept does not end the process.
    server.on("error", reject);
    server.listen(listen.port, hostToBind(listen.host), () => {
      resolve((server.address() as AddressInfo).port);
    });
  });
}

/** Resolves when the last connection of the server has closed. */
function closed(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

/** The servers of the two protocols, and the connections of all ports. */
class Servers {
  readonly http1: Http1Server;
  readonly http2 = new Http2Connections(STREAMS_PER_CONNECTION_MAX);
  readonly connections: ConnectionLimit;
  /** Connections whose protocol is not known yet. */
  readonly silent = new Set<Socket>();
  readonly #handlers: FrontHandlers;
  readonly #incoming: IncomingLimits;

  constructor(handlers: FrontHandlers, options: FrontOptions) {
    const { log, idleTimeoutMs, incoming = processIncoming } = options;
    this.#handlers = handlers;
    this.#incoming = incoming;
    this.connections = new ConnectionLimit(incoming, options.connectionsMax, options.onCut);
    this.http1 = new Http1Server({
      upgrades: handlers.upgrades,
      handle: (exchange) => handlers.http1(exchange),
      onFault: (cause) => log.error("a request has failed", { error: errorReasons(cause) }),
    });
    if (idleTimeoutMs !== undefined) this.http1.idleMsMax = idleTimeoutMs;
  }

  /** Takes a new connection of a plain port, which removes the `ignored` headers. */
  accept(socket: Socket, ignored: readonly string[]): void {
    if (this.connections.admit(socket, false) === undefined) return;
    this.silent.add(socket);
    socket.on("close", () => this.silent.delete(socket));
    peek(socket, (protocol) => {
      this.silent.delete(socket);
      this.serve(socket, protocol, ignored);
    });
  }

  /** Serves an admitted connection. */
  serve(socket: Socket, protocol: "http1" | "http2", ignored: readonly string[]): void {
    const inbound = this.#incoming.find(socket);
    if (inbound === undefined) socket.destroy();
    else if (protocol === "http1") this.http1.serve(socket, ignored, inbound);
    else {
      const onStream: OnStream = (stream, fields) =>
        this.#handlers.http2(stream, withoutHeaders(fields, ignored), inbound);
      this.http2.serve(socket, onStream, inbound);
    }
  }
}

/** Listens, or throws the system's error. Port 0 picks a free one. */
export async function startFront(
  listen: HostPort,
  handlers: FrontHandlers,
  options: FrontOptions,
): Promise<Front> {
  const { log, publicListen, tls } = options;
  const servers = new Servers(handlers, options);
  const { http1, http2, connections } = servers;
  const readers = (): Iterable<Reader> => [
    ...http1.readers,
    ...http2.all,
    ...(handlers.upgrades?.readers ?? []),
  ];
  const unread = new UnreadAnswers(readers, {
    bytesMax: options.unreadBytesMax,
    log,
    onCut: () => options.onCut("unread"),
  });
  http1.on("connection", (socket: Socket) => servers.accept(socket, []));
  const outside =
    publicListen && createServer(AS_HTTP, (socket) => servers.accept(socket, IDENTITY_HEADERS));
  const secure =
    tls &&
    createTlsPort(tls, {
      admit: (socket) => connections.admit(socket, true) !== undefined,
      serve: (socket, protocol) => servers.serve(socket, protocol, IDENTITY_HEADERS),
    });
  const close = async (graceMs: number): Promise<void> => {
    const cut = setTimeout(() => {
      log.warn("requests were aborted at shutdown", { connections: connections.size });
      connections.closeAll();
    }, graceMs);
    const ended = Promise.all([
      closed(http1),
      outside && closed(outside),
      secure && closed(secure),
    ]);
    http2.close();
    for (const socket of servers.silent) socket.destroy();
    await ended;
    clearTimeout(cut);
    unread.stop();
  };
  try {
    return {
      port: await bind(http1, listen),
      publicPort: publicListen && outside && (await bind(outside, publicListen)),
      tlsPort: tls && secure && (await bind(secure, tls.listen)),
      get connectionCount() {
        return connections.size;
      },
      close,
    };
  } catch (cause: unknown) {
    await close(0);
    throw cause;
  }
}
