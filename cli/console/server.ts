// The console's HTTP server: the web application, the stream of resources and the gateway proxy.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

import { errorMessage } from "#api/base/index.ts";

import { Problem } from "../problem.ts";
import type { Application } from "./application.ts";
import { proxyToGateway, type Upstream } from "./gateway-proxy.ts";
import { APPLICATION_POLICY, INERT_HEADERS, requireOwnOrigin, requireToken } from "./guard.ts";
import { CONSOLE_PATHS, type ConsoleInfo } from "./protocol.ts";
import { Refusal, refuse } from "./refusal.ts";

const LOOPBACK = "127.0.0.1";
const CONNECTIONS_MAX = 256;

/** A cluster or a project, as the console shows it. */
export interface Backend {
  readonly info: ConsoleInfo;
  /** Answers with the stream of resources, until the reader disconnects. */
  readonly streamResources: (response: ServerResponse) => void | Promise<void>;
  readonly gateway: Upstream;
}

/** A running console server. */
export interface ConsoleServer {
  /** The address to open, with the token. */
  readonly url: string;
  close(): void;
}

/**
 * Listens on loopback; port 0 picks a free one. `load` is called at the first request for a file,
 * and again if it has failed. Throws Problem.
 */
export async function startConsole(
  backend: Backend,
  port: number,
  load: () => Promise<Application>,
): Promise<ConsoleServer> {
  const token = randomBytes(24).toString("hex");
  let application: Promise<Application> | undefined;
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    response.setHeaders(new Map(Object.entries(INERT_HEADERS)));
    requireOwnOrigin(request);
    if (request.url?.startsWith("/console/") === true) {
      requireToken(request, token);
      await answerRoute(backend, request, response);
      return;
    }
    const path = pathToRead(request);
    application ??= load().catch((cause: unknown) => {
      application = undefined;
      throw cause;
    });
    const file = (await application).get(path === "/" ? "/index.html" : path);
    if (file === undefined) throw notFound();
    const headers = { "content-type": file.type, "content-security-policy": APPLICATION_POLICY };
    response.writeHead(200, headers).end(file.body);
  };
  const server = createServer((request, response) => {
    answer(request, response).catch((cause: unknown) => refuse(response, cause));
  });
  server.maxConnections = CONNECTIONS_MAX;
  await once(server.listen(port, LOOPBACK), "listening").catch((cause: unknown) => {
    throw new Problem(`port ${port}: ${errorMessage(cause)}`, "choose another port", { cause });
  });
  return {
    url: `http://${LOOPBACK}:${(server.address() as AddressInfo).port}/#token=${token}`,
    close: () => server.close().closeAllConnections(),
  };
}

async function answerRoute(
  backend: Backend,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { url = "" } = request;
  if (url.startsWith(`${CONSOLE_PATHS.gateway}/`)) {
    const path = url.slice(CONSOLE_PATHS.gateway.length);
    await proxyToGateway(backend.gateway, path, request, response);
    return;
  }
  switch (pathToRead(request)) {
    case CONSOLE_PATHS.info:
      response.writeHead(200, { "content-type": "application/json" });
      response.end(JSON.stringify(backend.info));
      return;
    case CONSOLE_PATHS.resources:
      response.setHeader("content-type", "text/event-stream");
      if (request.method === "HEAD") response.end();
      else await backend.streamResources(response);
      return;
    default:
      throw notFound();
  }
}

function pathToRead({ method, url = "" }: IncomingMessage): string {
  if (method === "GET" || method === "HEAD") return url.split("?", 1)[0] ?? "";
  throw new Refusal(405, "METHOD_NOT_ALLOWED", "this path answers only GET and HEAD");
}

function notFound(): Refusal {
  return new Refusal(404, "NOT_FOUND", "the console has no such path");
}
