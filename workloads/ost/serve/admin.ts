// The admin port: /closed over mutual TLS, for the operator alone.
//
// Serving data never depends on this port. It listens without certificates and fails handshakes
// until they appear, and a port that cannot be bound is only logged.
import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { createServer, type Server } from "node:https";
import type { Socket } from "node:net";
import { join } from "node:path";
import { TLSSocket } from "node:tls";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { ostHealthPaths, ostTls, type OstEndpoint } from "#api/workload/rawstor/ost.ts";
import type { HealthServer, Page } from "#workloads/platform/http/index.ts";
import { servePages, textPage } from "#workloads/platform/http/index.ts";
import type { TlsMaterial } from "#workloads/platform/tls/index.ts";
import { isAdmitted, readMaterial, sameMaterial } from "#workloads/platform/tls/index.ts";

import { closedPage, type HealthOptions } from "./health.ts";
import { PendingConnections } from "./pending-connections.ts";

/** Maximum admin connections. A further one replaces an existing one. */
export const ADMIN_CONNECTIONS_MAX = 64;
const RELOAD_MS = 5_000;
const HANDSHAKE_MS = 5_000;
const MIN_VERSION = "TLSv1.3";

/** The address of the admin server, and the parts of the target that it controls. */
export interface AdminOptions extends Pick<HealthOptions, "allocationGate" | "logger"> {
  readonly listen: OstEndpoint;
  readonly tlsDir: string;
}

/** Listens, and follows the folder of certificates. Never throws. */
export async function startAdmin(options: AdminOptions): Promise<HealthServer> {
  const { listen, tlsDir, logger: log } = options;
  const server = createServer({
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: MIN_VERSION,
    handshakeTimeout: HANDSHAKE_MS,
  });
  limitConnections(server);
  const certificates = new Certificates(tlsDir, server, log);
  await certificates.reload();
  try {
    const answer = (request: IncomingMessage) => pageOf(options, certificates.admitted, request);
    const pages = await servePages({ listen, log }, answer, server);
    const timer = setInterval(() => void certificates.reload(), RELOAD_MS).unref();
    log.info("serving admin", { port: pages.port });
    const close = (): Promise<void> => {
      clearInterval(timer);
      return pages.close();
    };
    return { port: pages.port, close };
  } catch (cause: unknown) {
    log.error("the admin port is not served", { error: errorMessage(cause) });
    return { port: listen.port, close: () => Promise.resolve() };
  }
}

/** The operator makes one short request per connection, so every connection counts as pending. */
function limitConnections(server: Server): void {
  const pending = new PendingConnections();
  server.on("connection", (socket: Socket) => {
    if (pending.size >= ADMIN_CONNECTIONS_MAX) pending.evict();
    pending.add(socket);
    socket.once("close", () => pending.delete(socket));
  });
}

async function pageOf(
  options: AdminOptions,
  admitted: ReadonlySet<string>,
  { socket, method = "", url = "" }: IncomingMessage,
): Promise<Page> {
  const peer = socket instanceof TLSSocket ? socket.getPeerCertificate() : undefined;
  if (!isAdmitted(peer, admitted)) return textPage(403, "only the operator is admitted\n");
  const [path = "", query = ""] = url.split("?", 2);
  if (path !== ostHealthPaths.closed) return textPage(404, "not found\n");
  return await closedPage(options, method, new URLSearchParams(query));
}

/** Gives a server the certificates of a folder. The last good set stays while it is unreadable. */
class Certificates {
  /** The identity in the folder; empty until the first good set. */
  admitted: ReadonlySet<string> = new Set();
  readonly #folder: string;
  readonly #server: Server;
  readonly #log: Logger;
  #material: TlsMaterial | undefined;
  /** The last failure of `reload`, so that each is logged once; reset by a success. */
  #problem: string | undefined;

  constructor(folder: string, server: Server, log: Logger) {
    this.#folder = folder;
    this.#server = server;
    this.#log = log;
  }

  async reload(): Promise<void> {
    try {
      const material = await readMaterial(this.#folder);
      const peer = await readFile(join(this.#folder, ostTls.peer), "utf8");
      if (this.#material === undefined || !sameMaterial(material, this.#material)) {
        const { ca, certificate: cert, privateKey: key, expiresAtMs } = material;
        this.#server.setSecureContext({ ca, cert, key, minVersion: MIN_VERSION });
        this.#material = material;
        this.#log.info("certificates loaded", { expiresAt: new Date(expiresAtMs).toISOString() });
      }
      this.admitted = new Set([peer.trim()]);
      this.#problem = undefined;
    } catch (cause: unknown) {
      const error = errorMessage(cause);
      if (error !== this.#problem) this.#log.warn("certificates not loaded", { error });
      this.#problem = error;
    }
  }
}
