// Serves `/healthz`, `/readyz` and `/metrics` on one plaintext port, for the kubelet and
// Prometheus. Alive means that the event loop keeps up. Ready means that the caches are synced, on
// the leader and on standbys alike.

import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";

import { ANY_HOST, errorMessage, hostToBind, type Logger } from "#api/base/index.ts";

import { AnonymousConnections } from "./anonymous-connections.ts";

/**
 * @NOTE An `import` of node:http evaluates all its exports, and one of them loads WebSocket and
 * fetch: 14 MB that an operator never uses. `getBuiltinModule` avoids that.
 */
const { createServer } = process.getBuiltinModule("node:http");

/** The limit of pipelined requests per connection. Each may hold a whole page of metrics. */
const PIPELINED_MAX = 2;

/** The health server's address and the sources of its responses. */
export interface HealthOptions {
  readonly host?: string;
  readonly port: number;
  /** Returns the reason why the process should be restarted, or undefined if it is alive. */
  readonly illness: () => string | undefined;
  /** Returns the reasons why the process is not ready; empty if it is ready. */
  readonly problems: () => readonly string[];
  readonly metrics: () => Promise<{ readonly contentType: string; readonly text: string }>;
  readonly logger: Logger;
}

/** The running server. */
export interface HealthServer {
  /** The port that was bound, which differs from the requested one if that was 0. */
  readonly port: number;
  close(): Promise<void>;
}

/** Starts the health server. Rejects if the port cannot be bound. */
export async function serveHealth(options: HealthOptions): Promise<HealthServer> {
  const unanswered = new WeakMap<Socket, number>();
  const server = createServer((request, response) => {
    const { socket } = request;
    const count = (change: number): number => {
      const sum = (unanswered.get(socket) ?? 0) + change;
      unanswered.set(socket, sum);
      return sum;
    };
    if (count(1) > PIPELINED_MAX) socket.destroy();
    if (socket.destroyed) return;
    response.once("finish", () => count(-1));
    answer(options, request, response).catch((cause: unknown) => {
      options.logger.warn("health request failed", { cause: errorMessage(cause) });
      response.destroy();
    });
  });
  const anonymous = new AnonymousConnections();
  server.on("connection", (socket) => anonymous.add(socket));
  await listen(server, options);
  const address = server.address();
  return {
    port: typeof address === "object" && address !== null ? address.port : options.port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function answer(
  options: HealthOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = (request.url ?? "").split("?")[0];
  if (request.method !== "GET" && request.method !== "HEAD") {
    send(response, 405, "text/plain", "method not allowed\n");
  } else if (path === "/healthz") {
    const illness = options.illness();
    send(response, illness === undefined ? 200 : 500, "text/plain", `${illness ?? "ok"}\n`);
  } else if (path === "/readyz") {
    const problems = options.problems();
    const text = problems.length === 0 ? "ok\n" : `${problems.join("\n")}\n`;
    send(response, problems.length === 0 ? 200 : 503, "text/plain", text);
  } else if (path === "/metrics") {
    const { contentType, text } = await options.metrics();
    send(response, 200, contentType, text);
  } else {
    send(response, 404, "text/plain", "not found\n");
  }
}

function send(response: ServerResponse, status: number, contentType: string, text: string): void {
  response.writeHead(status, { "content-type": contentType, "cache-control": "no-store" });
  response.end(text);
}

function listen(server: Server, options: HealthOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(options.port, hostToBind(options.host ?? ANY_HOST), () => {
      server.off("error", reject);
      resolve();
    });
  });
}
