// CORS (https://fetch.spec.whatwg.org/#http-cors-protocol): which web pages of other origins may
// read responses, and how preflight requests are answered.
import { NAMESPACE_HEADER } from "#api/workload/oaas/classes/class-address.ts";

import type { HeaderSource } from "./headers.ts";
import type { RestScope } from "./routes.ts";

/** The web pages of other origins that may call. */
export interface CorsPolicy {
  /** The allowed origins, each as `https://host[:port]`, or "*" alone. */
  readonly origins: readonly string[];
  /** Whether their calls may carry credentials such as cookies. Never true with "*". */
  readonly credentials: boolean;
}

type Headers = Readonly<Record<string, string>>;

/** The longest time for which browsers cache a preflight response. */
const MAX_AGE_SECONDS = 7200;
const METHODS = "GET, HEAD, POST, PUT, PATCH, DELETE";
const READ_METHODS: readonly string[] = ["GET", "HEAD", "OPTIONS"];
/** A list of header names as a browser sends it. */
const NAMES = /^[!#$%&'*+\-.^_`|~0-9A-Za-z, ]{1,8192}$/;

const NOTHING: Headers = {};

/** The headers that let the requesting page read this answer; none if it is not allowed. */
export function corsHeaders(policy: CorsPolicy, request: HeaderSource, answer: Headers): Headers {
  const allowed = allowedOrigin(policy, request);
  if (allowed === undefined) return NOTHING;
  const names = Object.keys(answer).join(", ");
  return {
    ...allowed,
    ...(names === "" ? {} : { "access-control-expose-headers": names }),
    ...(allowed["vary"] !== undefined && answer["vary"] !== undefined
      ? { vary: `${answer["vary"]}, ${allowed["vary"]}` }
      : {}),
  };
}

/** The headers of the answer to a preflight request; undefined if the page is not allowed. */
export function preflightHeaders(policy: CorsPolicy, request: HeaderSource): Headers | undefined {
  const allowed = allowedOrigin(policy, request);
  if (allowed === undefined) return undefined;
  const names = request["access-control-request-headers"];
  return {
    ...allowed,
    "access-control-allow-methods": METHODS,
    "access-control-max-age": String(MAX_AGE_SECONDS),
    ...(typeof names === "string" && NAMES.test(names)
      ? { "access-control-allow-headers": names }
      : {}),
  };
}

/** Whether the request is a CORS preflight request. */
export function isPreflight(method: string, request: HeaderSource): boolean {
  const asks = request["access-control-request-method"] !== undefined;
  return method === "OPTIONS" && asks && request["origin"] !== undefined;
}

/** The host and port that a request is addressed to; empty if it names none. */
export function hostOf(request: HeaderSource): string {
  return String(request[":authority"] ?? request["host"] ?? "");
}

/**
 * Whether a page of another, unlisted origin wants to call or write. Browsers send a form or a
 * `text/plain` POST without a preflight request, but always with `Origin`.
 *
 * `Sec-Fetch-Site` identifies a page of the same origin even if a proxy has rewritten `Host`.
 * Browsers send it only to HTTPS and localhost, so elsewhere `Host` decides.
 */
export function isForeignWrite(policy: CorsPolicy, method: string, request: HeaderSource): boolean {
  const { origin, "sec-fetch-site": site } = request;
  if (origin === undefined || READ_METHODS.includes(method)) return false;
  if (allowedOrigin(policy, request) !== undefined) return false;
  if (site !== undefined) return site !== "same-origin";
  const host = hostOf(request);
  return origin !== `http://${host}` && origin !== `https://${host}`;
}

/**
 * The policy for one request to a class whose package lists `origins`. Cookies stay limited to the
 * gateway's own origins.
 */
export function widenCors(
  policy: CorsPolicy,
  origins: readonly string[],
  request: HeaderSource,
): CorsPolicy {
  if (origins.length === 0 || allowedOrigin(policy, request) !== undefined) return policy;
  return { origins, credentials: false };
}

const CLASS_PATH = /^\/api\/(?:namespaces\/([^/]+)\/)?class\/([^/]+)/;

/**
 * The class whose origins apply to a request, even if the rest of the path is wrong.
 *
 * A preflight names the namespace header without its value. No class applies then: otherwise one
 * package could let its pages write to the class of the same name in any namespace.
 */
export function corsClassOf(path: string, request: HeaderSource): RestScope | undefined {
  const [, inPath, name] = CLASS_PATH.exec(path) ?? [];
  if (name === undefined) return undefined;
  try {
    const cls = decodeURIComponent(name);
    if (inPath !== undefined) return { cls, namespace: decodeURIComponent(inPath) };
    const asked = String(request["access-control-request-headers"] ?? "").toLowerCase();
    if (asked.includes(NAMESPACE_HEADER)) return undefined;
    const namespace = request[NAMESPACE_HEADER];
    return typeof namespace === "string" ? { cls, namespace } : { cls };
  } catch {
    // The percent-encoding is malformed, so the path names no class.
    return undefined;
  }
}

function allowedOrigin(policy: CorsPolicy, request: HeaderSource): Headers | undefined {
  const { origin } = request;
  if (typeof origin !== "string") return undefined;
  if (policy.origins.includes("*")) return { "access-control-allow-origin": "*" };
  if (!policy.origins.includes(origin)) return undefined;
  return {
    "access-control-allow-origin": origin,
    // Caches must not serve one origin's response to another.
    vary: "origin",
    ...(policy.credentials ? { "access-control-allow-credentials": "true" } : {}),
  };
}
