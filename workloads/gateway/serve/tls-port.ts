// The TLS port, for clients outside the cluster. ALPN selects HTTP/2 (REST and gRPC) or HTTP/1.1.
// A renewed certificate applies to new connections.
import { constants } from "node:crypto";
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type SecureContextOptions } from "node:tls";

import type { Registry } from "prom-client";

import type { Logger } from "#api/base/index.ts";
import type { GatewayTlsPort } from "#api/workload/oaas/programs/gateway.ts";
import type { HostPort } from "#api/workload/host-port.ts";
import { addMeasured } from "#workloads/platform/metrics/index.ts";
import { openTlsFolder, type TlsFolder } from "#workloads/platform/tls/index.ts";

/** The address and the certificate of the port. */
export interface TlsPortOptions {
  readonly listen: HostPort;
  readonly folder: TlsFolder;
  /** The timeout of a TLS handshake. The default is 10 seconds. */
  readonly handshakeTimeoutMs?: number;
}

/** The servers and the connection limit that all ports share. */
export interface SharedServers {
  /** Counts a new connection, or closes it and returns false. */
  readonly admit: (socket: Socket) => boolean;
  /** Serves a connection whose handshake is complete. */
  readonly serve: (socket: Socket, protocol: "http1" | "http2") => void;
}

const HANDSHAKE_TIMEOUT_MS = 10_000;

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
  tls.on("secureConnection", (socket) => {
    // As on the plain port, a client may close its side and still read the response.
    socket.allowHalfOpen = true;
    if (!server.listening) socket.destroy();
    else shared.serve(socket, socket.alpnProtocol === "h2" ? "http2" : "http1");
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
