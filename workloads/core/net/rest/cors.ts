// Web pages of other origins (CORS, https://fetch.spec.whatwg.org/#http-cors-protocol): which may
// read answers, and what a browser is told that asks before it sends a request.
import type { HeaderSource } from "./headers.ts";

/** Pages that may call from outside. */
export interface CorsPolicy {
  /** `https://host[:port]`, or "*" alone. */
  readonly origins: readonly string[];
  /** Cookies and the like go with their calls; never with "*". */
  readonly credentials: boolean;
}

type Headers = Readonly<Record<string, string>>;

/** The longest that browsers keep an answer. */
const MAX_AGE_SECONDS = 7200;
const METHODS = "GET, HEAD, POST, PUT, DELETE";
/** Names in a list, as a browser sends them. */
const NAMES = /^[!#$%&'*+\-.^_`|~0-9A-Za-z, ]{1,8192}$/;

const NOTHING: Headers = {};

/** What lets the page that has sent a request read this answer; nothing if it may not. */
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

/** What a browser is told that asks whether a page may send a request; undefined: it may not. */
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

/** Whether a browser asks before it sends a request for a page. */
export function isPreflight(method: string, request: HeaderSource): boolean {
  const asks = request["access-control-request-method"] !== undefined;
  return method === "OPTIONS" && asks && request["origin"] !== undefined;
}

function allowedOrigin(policy: CorsPolicy, request: HeaderSource): Headers | undefined {
  const { origin } = request;
  if (typeof origin !== "string") return undefined;
  if (policy.origins.includes("*")) return { "access-control-allow-origin": "*" };
  if (!policy.origins.includes(origin)) return undefined;
  return {
    "access-control-allow-origin": origin,
    // Caches must not give one page what was meant for another.
    vary: "origin",
    ...(policy.credentials ? { "access-control-allow-credentials": "true" } : {}),
  };
}
