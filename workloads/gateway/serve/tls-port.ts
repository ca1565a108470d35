// The TLS port, for clients outside the cluster. ALPN selects HTTP/2 (REST and gRPC) or HTTP/1.1.
// A renewed certificate applies to new connections.
//
// The credential of a class can impersonate any user, so this port removes it and the principal
// from every request: a leaked credential is useless from outside.
import { constants } from "node:crypto";
import type { Server, Socket } from "node:net";
import { createServer } from "node:net";
import type { SecureContextOptions } from "node:tls";
import { createServer as createTlsServer } from "node:tls";

import type { Registry } from "prom-client";

import type { Logger } from "#api/base/index.ts";
import type { GatewayTlsPort, HostPort } from "#api/workload/gateway.ts";
import { PRINCIPAL_HEADER } from "#api/workload/principal.ts";
import { CALLER_HEADER } from "#workloads/core/grid/demand/index.ts";
import type { FieldList } from "#workloads/core/net/http2/index.ts";
import type { Http2Connections, OnStream } from "#workloads/platform/http2/index.ts";
import { addMeasured } from "#workloads/platform/metrics/index.ts";
import type { TlsFolder } from "#workloads/platform/tls/index.ts";
import { openTlsFolder } from "#workloads/platform/tls/index.ts";

import type { Http1Server } from "./http1-server.ts";

/** The address and the certificate of the port. */
export interface TlsPortOptions {
  readonly listen: HostPort;
  readonly folder: TlsFolder;
  /** 10 seconds by default. */
  readonly handshakeTimeoutMs?: number;
}

/** The servers and the connection limit that both ports share. */
export interface SharedServers {
  /** Counts a new connection, or closes it and returns false. */
  readonly admit: (socket: Socket) => boolean;
  readonly http1: Http1Server;
  readonly http2: Http2Connections;
  readonly onStream: OnStream;
}

const HANDSHAKE_TIMEOUT_MS = 10_000;
const IGNORED_HEADERS: readonly string[] = [CALLER_HEADER, PRINCIPAL_HEADER];

/** Reads and watches the certificate, and exports its expiry. Throws if it is unusable. */
export async function openTlsPort(
  config: GatewayTlsPort | undefined,
  registry: Registry,
  log: Logger,
): Promise<TlsPortOptions | undefined> {
  if (config === undefined) return undefined;
  const folder = await openTlsFolder(config.certDir, { log, isServerOnly: true });
  const name = "oaas_gateway_server_certificate_expiry_timestamp_seconds";
  const help = "Expiry time of the certificate of the TLS port";
  addMeasured(registry, { name, help, type: "gauge" }, () => [
    { labels: {}, value: folder.current().expiresAtMs / 1000 },
  ]);
  return { listen: config.listen, folder };
}

/** The port's server, not yet listening. Connections count from before their handshake. */
export function createTlsPort(options: TlsPortOptions, shared: SharedServers): Server {
  const { folder, handshakeTimeoutMs = HANDSHAKE_TIMEOUT_MS } = options;
  const tls = createTlsServer({
    ...contextOf(folder),
    ALPNProtocols: ["h2", "http/1.1"],
    handshakeTimeout: handshakeTimeoutMs,
  });
  const server = createServer({ noDelay: true }, (socket) => {
    if (shared.admit(socket)) tls.emit("connection", socket);
  });
  const stopRenewing = folder.onRenewed(() => tls.setSecureContext(contextOf(folder)));
  server.once("close", stopRenewing);
  // Node reports a handshake timeout, but leaves the socket open.
  tls.on("tlsClientError", (_error, socket) => socket.destroy());
  const onStream: OnStream = (stream, fields) => shared.onStream(stream, withoutIgnored(fields));
  tls.on("secureConnection", (socket) => {
    // As on the plain port, a client may close its side and still read the response.
    socket.allowHalfOpen = true;
    if (!server.listening) socket.destroy();
    else if (socket.alpnProtocol === "h2") shared.http2.serve(socket, onStream);
    else shared.http1.serve(socket, IGNORED_HEADERS);
  });
  return server;
}

function contextOf(folder: TlsFolder): SecureContextOptions {
  const { certificate, privateKey } = folder.current();
  return {
    cert: certificate,
    key: privateKey,
    minVersion: "TLSv1.2",
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  };
}

/** A field list alternates names and values. */
function withoutIgnored(fields: FieldList): FieldList {
  return fields.filter((_, at) => !IGNORED_HEADERS.includes(fields[at - (at % 2)] ?? ""));
}
