// The admin port: mutual TLS, for the rawstor operator alone.
import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import { join } from "node:path";
import { TLSSocket } from "node:tls";

import type { Logger } from "#api/base/index.ts";
import { s3AdminTls } from "#api/workload/s3/s3.ts";
import { servePages, type HealthServer, type Page } from "#workloads/platform/http/index.ts";
import { isAdmitted, openTlsFolder, type TlsFolder } from "#workloads/platform/tls/index.ts";

import type { Endpoint } from "../listener.ts";
import { adminError, adminPage, type Administered } from "./routes.ts";

/** `tlsFolder` also holds the identity of the operator. */
export interface AdminOptions extends Administered {
  readonly listen: Endpoint;
  readonly tlsFolder: string;
  readonly log: Logger;
}

const HANDSHAKE_MS = 5_000;
/** A bucket's settings must fit into one batch of the index. */
const BODY_BYTES_MAX = 512 * 1024;

function contextOf(folder: TlsFolder): object {
  const { ca, certificate: cert, privateKey: key } = folder.current();
  return { ca, cert, key, minVersion: "TLSv1.3" };
}

/** Follows renewed certificates. Throws if the folder cannot be read or the port is taken. */
export async function startAdmin(options: AdminOptions): Promise<HealthServer> {
  const { tlsFolder, log } = options;
  const operator = (await readFile(join(tlsFolder, s3AdminTls.peer), "utf8")).trim();
  const folder = await openTlsFolder(tlsFolder, { log });
  const server = createServer({
    ...contextOf(folder),
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: HANDSHAKE_MS,
  });
  folder.onRenewed(() => server.setSecureContext(contextOf(folder)));
  const admitted = new Set([operator]);
  const pages = await servePages(options, (request) => pageOf(options, admitted, request), server);
  const close = (): Promise<void> => {
    folder.close();
    return pages.close();
  };
  return { port: pages.port, close };
}

async function pageOf(
  target: Administered,
  admitted: ReadonlySet<string>,
  request: IncomingMessage,
): Promise<Page> {
  const { socket, method = "", url = "" } = request;
  const peer = socket instanceof TLSSocket ? socket.getPeerCertificate() : undefined;
  if (!isAdmitted(peer, admitted)) return adminError(403, "only the operator is admitted");
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX)
      return adminError(413, `a body has at most ${BODY_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return await adminPage(target, { method, url, body: Buffer.concat(chunks).toString() });
}
