// Selects the HTTP headers that become options of a function call, and the function's headers that
// go into the response. All others are dropped, so a function never sees credentials.

import { utf8Decode } from "#api/base/index.ts";
import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";

/** Request headers with lower-case names, one value each. */
export type HeaderSource = Readonly<Record<string, string | readonly string[] | undefined>>;

/** A request header with this prefix becomes an invocation option, named without the prefix. */
export const OPTION_PREFIX = "x-oprc-opt-";
/** The prefix that a function's headers get in the HTTP response. */
export const RESULT_PREFIX = "x-oprc-h-";
/** The caller's timeout in milliseconds. */
export const TIMEOUT_HEADER = "x-oprc-timeout-ms";
/** Id of the invocation: on the response, and on the call that a function gets. */
export const INVOCATION_HEADER = "x-oprc-invocation-id";
/**
 * The header with the state of an invocation whose caller does not wait: queued, running, done or
 * failed.
 */
export const INVOCATION_STATE_HEADER = "x-oprc-invocation-state";
/** Names the function in the response that accepts an asynchronous invocation. */
export const FUNCTION_HEADER = "x-oprc-function";
/**
 * This response header is "true" if the result was replayed from an earlier request with the same
 * idempotency key.
 */
export const REPEATED_HEADER = "idempotent-replayed";
/**
 * The response header with the error code of a function's failure. The body is the function's own
 * payload.
 */
export const STATUS_HEADER = "x-oprc-status";

const COPIED = ["accept", "content-type", "traceparent", "tracestate"] as const;
const HEADER_NAME = /^[a-z0-9!#$%&'*+.^_`|~-]{1,256}$/;
// Visible ASCII, space and tab, which an HTTP/1.1 header may carry without encoding.
const HEADER_VALUE = /^[\t\x20-\x7e]{0,8192}$/;

/** The maximum timeout that a caller may ask for. */
export const TIMEOUT_MS_MAX = 3_600_000;

function single(value: string | readonly string[] | undefined): string | undefined {
  if (value === undefined || typeof value === "string") return value;
  return value.join(", ");
}

/** Reinterprets a value that was read as Latin-1 as UTF-8, which curl and others send. */
function textOf(value: string): string {
  if (!/[\x80-\xff]/.test(value)) return value;
  return utf8Decode(Uint8Array.from(value, (char) => char.charCodeAt(0))) ?? value;
}

/** Options of an invocation: accept, content-type, the trace, and every `x-oprc-opt-*`. */
export function optionsFromHeaders(headers: HeaderSource): Record<string, string> {
  const options: [string, string][] = [];
  for (const name of COPIED) {
    const value = single(headers[name]);
    if (value !== undefined) options.push([name, value]);
  }
  for (const name in headers) {
    if (!name.startsWith(OPTION_PREFIX) || name.length === OPTION_PREFIX.length) continue;
    const value = single(headers[name]);
    if (value !== undefined) options.push([name.slice(OPTION_PREFIX.length), textOf(value)]);
  }
  return Object.fromEntries(options);
}

/** The timeout that a caller requests. `timeoutMs` is undefined if the caller gives none. */
export type TimeoutRequest =
  | { readonly kind: "ok"; readonly timeoutMs: number | undefined }
  | { readonly kind: "malformed" };

/** Parses `x-oprc-timeout-ms`. Longer timeouts are capped at {@link TIMEOUT_MS_MAX}. */
export function parseTimeoutMs(headers: HeaderSource): TimeoutRequest {
  const text = single(headers[TIMEOUT_HEADER]);
  if (text === undefined) return { kind: "ok", timeoutMs: undefined };
  if (!/^\d{1,10}$/.test(text) || Number(text) < 1) return { kind: "malformed" };
  return { kind: "ok", timeoutMs: Math.min(Number(text), TIMEOUT_MS_MAX) };
}

/** Whether HTTP can carry this text as the value of a header. */
export function isHeaderValue(text: string): boolean {
  return HEADER_VALUE.test(text);
}

/**
 * Converts a function's headers to response headers: `content-type` unchanged, and all others with
 * the prefix `x-oprc-h-`. Names and values that HTTP cannot carry are left out, and so is the type
 * note, which can exceed the header limits of proxies.
 */
export function resultHeaders(headers: Readonly<Record<string, string>>): Record<string, string> {
  const result: Record<string, string> = {};
  for (const [given, text] of Object.entries(headers)) {
    const name = given.toLowerCase();
    // Spaces at either end are no part of a value, and some clients refuse them.
    const value = text.trim();
    if (name === TYPE_NOTE || !HEADER_NAME.test(name) || !HEADER_VALUE.test(value)) continue;
    result[name === "content-type" ? name : RESULT_PREFIX + name] = value;
  }
  return result;
}

/** Returns the content type for a payload whose function has set none, by upstream's rule. */
export function payloadContentType(accept: string | undefined): string | undefined {
  if (accept === undefined) return undefined;
  return accept.includes("application/json") ? "application/json" : "application/octet-stream";
}

const JSON_TYPE = "application/json";

/** Encodings of an ObjData that a request body may have. */
export type BodyFormat = "json" | "protobuf";

/** Returns the body encoding for a content type; undefined if it is unsupported (status 415). */
export function parseBodyFormat(contentType: string | undefined): BodyFormat | undefined {
  // Fast path for the usual spelling.
  if (contentType === JSON_TYPE) return "json";
  const type = (contentType ?? "").split(";", 1)[0]?.trim().toLowerCase() ?? "";
  if (type === JSON_TYPE) return "json";
  if (type === "application/x-protobuf" || type === "application/octet-stream") return "protobuf";
  return undefined;
}
