// A listener that serves S3. When it closes, it lets running requests finish if they can.
import { once } from "node:events";
import type { RequestListener, Server } from "node:http";
import type { Server as TlsServer } from "node:https";
import type { AddressInfo } from "node:net";

import { hostToBind } from "#api/base/index.ts";

import { attachS3Handler } from "./http/index.ts";

/** An address to listen on. Port 0 picks a free port. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** A server that listens. */
export interface Listener {
  readonly port: number;
  /** Refuses new connections, and closes the others after `graceMs` at the latest. */
  close(graceMs: number): Promise<void>;
}

const IDLE_CHECK_MS = 100;

/** Throws the system's error, such as EADDRINUSE. */
export async function listen(
  server: Server | TlsServer,
  handler: RequestListener,
  { host, port }: Endpoint,
): Promise<Listener> {
  attachS3Handler(server, handler);
  await once(server.listen(port, hostToBind(host)), "listening");
  const close = async (graceMs: number): Promise<void> => {
    // `close` ends only the connections that are idle now, and busy ones stay alive afterwards.
    const idle = setInterval(() => server.closeIdleConnections(), IDLE_CHECK_MS);
    const deadline = setTimeout(() => server.closeAllConnections(), graceMs);
    await once(server.close(), "close");
    clearInterval(idle);
    clearTimeout(deadline);
  };
  return { port: (server.address() as AddressInfo).port, close };
}
