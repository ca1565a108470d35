// A gRPC server on our own HTTP/2, with plaintext or mutual TLS by URI SAN, and with a bounded
// shutdown. The server of grpc-js takes several times as long for each call, and leaves garbage
// that outlives the call (`docs/design/protocols.md`).
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, TLSSocket } from "node:tls";

import { hostToBind } from "#api/base/index.ts";
import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";
import { encodeFields } from "#workloads/core/net/http2/index.ts";

import { Http2Connections, NO_ONE, UnreadAnswers, type UnreadOptions } from "../http2/index.ts";
import { processIncoming, type Inbound, type IncomingLimits } from "../incoming/index.ts";
import type { TlsFolder } from "../tls/index.ts";
import { Admissions, type Admit } from "./admissions.ts";
import { GrpcServices, isGrpc, responseHeadOf, ServerCall, type CallOptions } from "./call.ts";
import type { GrpcFailure } from "./failure.ts";

/** An address, the path of a Unix socket that must not exist, or the handle of a bound socket. */
export type GrpcListen =
  | { readonly host: string; readonly port: number }
  | { readonly path: string }
  | { readonly handle: object };

/** Where to listen, and which clients to admit. */
export interface GrpcServerOptions {
  readonly listen: GrpcListen;
  /** Mutual TLS; `admit` decides by the URI SAN of a client. Absent = plaintext. */
  readonly tls?: {
    readonly folder: TlsFolder;
    readonly admit: Admit;
    /** If true, plaintext clients of older versions are served on the same port. */
    readonly allowsPlaintext?: boolean;
  };
  /** The maximum size of a received message. The default is 16 MiB. */
  readonly maxMessageBytes?: number;
  /** For external clients: a connection that does not read its responses is closed. */
  readonly unread?: UnreadOptions;
  /** The limits for clients without a verified certificate; by default those of the process. */
  readonly incoming?: IncomingLimits;
  /** Headers of every response, which describe this server. */
  readonly headers?: FieldList | undefined;
}

/** A listening gRPC server. */
export interface GrpcServer {
  /** The TCP port, or 0 if the server listens on a Unix socket. */
  readonly port: number;
  /** Closes each connection that has made a call which `admit` would refuse now. */
  readmit(): void;
  /** Replaces {@link GrpcServerOptions.headers} for the calls that arrive from now on. */
  setHeaders(headers: FieldList): void;
  /**
   * For a process that is about to end: fails all open calls, and tells the clients that no later
   * call was read. It writes at once, without the event loop.
   */
  abandon(failure: GrpcFailure): void;
  /** Ends long streams, gives other calls `graceMs` to finish, and then aborts them. */
  close(graceMs: number): Promise<void>;
}

/** Default of {@link GrpcServerOptions.maxMessageBytes}. */
export const GRPC_MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/** Matches the number of calls that our own clients have in flight to one address. */
const CALLS_PER_CONNECTION_MAX = 4096;
/** A client that has not completed the handshake within this time is disconnected. */
const HANDSHAKE_MS = 10_000;
const NOT_GRPC = encodeFields([":status", "415"]);

/** Registers services by `register`, then listens. Throws if the address cannot be bound. */
export async function startGrpcServer(
  options: GrpcServerOptions,
  register: (services: GrpcServices) => void,
): Promise<GrpcServer> {
  const services = new GrpcServices();
  register(services);
  const connections = new Http2Connections(CALLS_PER_CONNECTION_MAX);
  const calls = {
    services,
    maxMessageBytes: options.maxMessageBytes ?? GRPC_MESSAGE_BYTES_MAX,
    head: options.headers && responseHeadOf(options.headers),
  };
  const admissions = new Admissions(options.tls?.admit ?? [], calls);
  const { incoming = processIncoming } = options;
  incoming.makeRoomFor(calls.maxMessageBytes);
  const server = listener(options, (socket) => {
    const optionsOf = socket instanceof TLSSocket ? admissions.add(socket) : () => calls;
    const found = incoming.find(socket);
    if (socket instanceof TLSSocket) found?.forget();
    const inbound = socket instanceof TLSSocket ? undefined : found;
    connections.serve(
      socket,
      (stream, fields) => serveCall(stream, fields, optionsOf(fields), inbound),
      inbound,
    );
  });
  const isTls = options.tls !== undefined;
  server.prependListener("connection", (socket) => void incoming.add(socket, isTls));
  const forget = options.tls?.folder.onRenewed(() => admissions.review());
  server.on("close", () => forget?.());
  const sockets = socketsOf(server);
  const unread = options.unread && new UnreadAnswers(() => connections.all, options.unread);
  const port = await bind(server, options.listen);
  return {
    port,
    readmit: () => admissions.review(),
    setHeaders: (headers) => void (calls.head = responseHeadOf(headers)),
    abandon: (failure) =>
      connections.abandon((call) => {
        if (call instanceof ServerCall) call.fail(failure);
      }),
    close: (graceMs) =>
      new Promise((resolve) => {
        const cut = setTimeout(() => {
          for (const socket of sockets) socket.destroy();
        }, graceMs);
        server.close(() => {
          clearTimeout(cut);
          unread?.stop();
          resolve();
        });
        connections.close();
      }),
  };
}

/** The open sockets, including those that are still in the handshake. */
function socketsOf(server: Server): ReadonlySet<Socket> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
  });
  return sockets;
}

/** Serves a stream, and refuses it if its request is not gRPC. */
function serveCall(
  stream: Stream,
  fields: FieldList,
  options: CallOptions,
  inbound: Inbound | undefined,
): StreamListener {
  if (isGrpc(fields)) return new ServerCall(stream, fields, options, inbound);
  stream.sendFields(NOT_GRPC, true);
  return NO_ONE;
}

type OnSocket = (socket: Socket) => void;

function listener({ tls }: GrpcServerOptions, serve: OnSocket): Server {
  if (tls === undefined) return createServer(serve);
  const { folder } = tls;
  const server = createTlsServer(
    {
      ...contextOf(folder),
      requestCert: true,
      rejectUnauthorized: true,
      ALPNProtocols: ["h2"],
      handshakeTimeout: HANDSHAKE_MS,
    },
    (socket) => {
      if (folder.vouchFor(socket)) serve(socket);
    },
  );
  const forget = folder.onRenewed(() => server.setSecureContext(contextOf(folder)));
  // A failed handshake is not logged here, because the client reports the reason.
  server.on("tlsClientError", (_error, socket) => socket.destroy());
  const outer = tls.allowsPlaintext === true ? eitherServer(server, serve) : server;
  outer.on("close", forget);
  return outer;
}

/** The first byte of a TLS connection: a record of the handshake. */
const TLS_HANDSHAKE = 22;

/**
 * Passes each connection to the TLS server or serves it as plaintext, depending on its first byte.
 */
function eitherServer(server: Server, serve: OnSocket): Server {
  return createServer((socket) => {
    const silent = setTimeout(() => socket.destroy(), HANDSHAKE_MS);
    socket.once("close", () => clearTimeout(silent));
    socket.on("error", () => socket.destroy());
    socket.once("readable", () => {
      clearTimeout(silent);
      const head = socket.read() as Buffer | null;
      if (head === null) return;
      socket.unshift(head);
      // Streams flow again only after this event is over.
      setImmediate(() => {
        if (socket.destroyed) return;
        if (head[0] === TLS_HANDSHAKE) server.emit("connection", socket);
        else serve(socket);
      });
    });
  });
}

function contextOf(folder: TlsFolder) {
  const { ca, certificate, privateKey } = folder.current();
  return { ca: folder.trust()?.bundle ?? ca, cert: certificate, key: privateKey };
}

function bind(server: Server, listen: GrpcServerOptions["listen"]): Promise<number> {
  return new Promise((resolve, reject) => {
    // The listener stays installed, so that a failed accept does not end the process.
    server.on("error", reject);
    server.listen(
      "port" in listen ? { port: listen.port, host: hostToBind(listen.host) } : listen,
      () => {
        const address = server.address();
        resolve(typeof address === "object" && address !== null ? address.port : 0);
      },
    );
  });
}
