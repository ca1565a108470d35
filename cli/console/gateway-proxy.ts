// Passes the page's requests to the gateway's REST API, with the user's credential. Headers cross
// only by allowlist: the gateway never sees the console's token or the browser's cookies, and a
// function cannot make its answer a page or a script of the console's origin.
import type {
  Agent,
  ClientRequest,
  IncomingHttpHeaders,
  IncomingMessage,
  ServerResponse,
} from "node:http";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { pipeline } from "node:stream/promises";

import { isNamespace, NAMESPACE_HEADER } from "#api/workload/oaas/classes/class-address.ts";
import { STATUS_HEADER } from "#workloads/core/net/rest/headers.ts";

import { explanationOf, Refusal } from "./refusal.ts";

/** A request body is held in memory, so that it can be sent again with a new token. */
const BODY_BYTES_MAX = 16 * 2 ** 20;
/**
 * Timeout of reads, because a connection to a dead node hangs without an error. Writes have no
 * timeout, as methods may run long.
 */
const READ_TIMEOUT_MS = 45_000;
const REQUEST_HEADER = /^(accept|content-type|idempotency-key|if-(none-)?match|x-oprc-.+)$/;
const RESPONSE_HEADER = /^(etag|retry-after|idempotent-replayed|x-oprc-.+)$/;
/**
 * Content types that a browser does not execute. Commas are excluded, because a browser uses the
 * last type of a list.
 */
const INERT_TYPE = /^(application\/([\w.-]+\+)?json|text\/(plain|event-stream))(;[^,]*)?$/i;
/**
 * Matches ".." segments, which a proxy in front of the gateway might resolve to a path outside
 * `/api/`.
 */
const DOT_SEGMENT = /^[^?]*[/\\](\.|%2e){2}([/\\?;]|$)/i;

/** A gateway and the user's credential for it. */
export interface Upstream {
  readonly url: string;
  /** Makes the connections for a read or a write; absent for direct connections. */
  readonly agentOf?: (isRead: boolean) => Agent;
  /** The bearer token for classes of a namespace, if there is one. */
  readonly token: (namespace: string | undefined) => Promise<string | undefined>;
  /** Gets a new token after a 401; absent if the user has chosen the token. */
  readonly renewToken?: (namespace: string) => Promise<string>;
}

interface Forwarded {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly signal: AbortSignal;
}

/** Streams the gateway's answer at the reader's pace. `path` includes the query. Throws Refusal. */
export async function proxyToGateway(
  upstream: Upstream,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (!path.startsWith("/api/") || DOT_SEGMENT.test(path)) {
    throw new Refusal(404, "NOT_FOUND", "the console forwards only paths below /api/");
  }
  const abandoned = new AbortController();
  response.on("close", () => {
    if (!response.writableFinished) abandoned.abort();
  });
  const answer = await sendAsUser(upstream, {
    method: request.method ?? "GET",
    path,
    headers: matching(request.headers, REQUEST_HEADER),
    body: await readBody(request),
    signal: abandoned.signal,
  });
  const { "content-type": type = "", location = "" } = answer.headers;
  response.writeHead(answer.statusCode ?? 502, {
    ...matching(answer.headers, RESPONSE_HEADER),
    // A browser that followed a redirect to a bucket would send the console's token there.
    ...(location.startsWith("/api/") ? { location } : {}),
    "content-type": INERT_TYPE.test(type) ? type : "application/octet-stream",
    "content-disposition": "attachment",
  });
  response.flushHeaders();
  await pipeline(answer, response);
}

/** The gateway answers 401 before anything runs, so every request can be repeated after it. */
async function sendAsUser(upstream: Upstream, request: Forwarded): Promise<IncomingMessage> {
  const namespace = namespaceOf(request);
  const answer = await send(upstream, request, await upstream.token(namespace).catch(noCredential));
  const isRefused = answer.statusCode === 401 && !(STATUS_HEADER in answer.headers);
  if (!isRefused || upstream.renewToken === undefined || namespace === undefined) return answer;
  answer.resume();
  return await send(upstream, request, await upstream.renewToken(namespace).catch(noCredential));
}

function noCredential(cause: unknown): never {
  throw new Refusal(403, "NO_CREDENTIAL", explanationOf(cause));
}

/**
 * An idle connection may lead to a pod that is gone. A read is then sent again, and a write always
 * gets a new connection, because it must not be sent twice.
 */
function send(
  upstream: Upstream,
  request: Forwarded,
  token: string | undefined,
): Promise<IncomingMessage> {
  const { method, body, signal } = request;
  const url = new URL(upstream.url);
  const path = url.pathname.replace(/\/$/, "") + request.path;
  const isRead = method === "GET" || method === "HEAD";
  const agent = upstream.agentOf?.(isRead) ?? (isRead ? undefined : false);
  const headers = {
    ...request.headers,
    ...(body.length === 0 ? {} : { "content-length": String(body.length) }),
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
  };
  const start = url.protocol === "https:" ? httpsRequest : httpRequest;
  return new Promise((resolve, reject) => {
    let isAnswered = false;
    const outgoing = start(url, { method, path, headers, agent, signal }, (answer) => {
      isAnswered = true;
      resolve(answer);
    });
    outgoing.on("error", (cause) => {
      if (isRead && outgoing.reusedSocket && !isAnswered && !signal.aborted) {
        resolve(send(upstream, request, token));
        return;
      }
      const doubt = !isRead && outgoing.writableFinished ? "; the request may have run" : "";
      const message = `no answer from the gateway: ${explanationOf(cause)}${doubt}`;
      reject(new Refusal(502, "GATEWAY_UNREACHABLE", message));
    });
    if (isRead) limitWait(outgoing);
    outgoing.end(body);
  });
}

function limitWait(request: ClientRequest): void {
  const timer = setTimeout(() => request.destroy(new Error("timed out")), READ_TIMEOUT_MS);
  request.on("response", () => clearTimeout(timer)).on("close", () => clearTimeout(timer));
}

function namespaceOf({ path, headers }: Forwarded): string | undefined {
  const named = /^\/api\/namespaces\/([^/]+)\//.exec(path)?.[1] ?? headers[NAMESPACE_HEADER];
  return typeof named === "string" && isNamespace(named) ? named : undefined;
}

function matching(headers: IncomingHttpHeaders, allowed: RegExp): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => allowed.test(name)));
}

async function readBody(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX) break;
    chunks.push(chunk);
  }
  if (bytes <= BODY_BYTES_MAX) return Buffer.concat(chunks);
  // A browser reads the answer only after it has sent the whole body.
  request.resume();
  throw new Refusal(
    413,
    "TOO_LARGE",
    `the console forwards at most ${BODY_BYTES_MAX / 2 ** 20} MiB`,
  );
}
