// The metadata of a call: HTTP headers over REST, or gRPC metadata of the same names.
import { isNamespace, NAMESPACE_HEADER } from "#api/workload/oaas/classes/class-address.ts";
import { parseRetrier, RETRIED_BY_HEADER, type Retrier } from "#api/workload/oaas/calls/durable.ts";
import type { Reason } from "#api/workload/reasons.ts";

import { readClassHeaders } from "./class-headers.ts";
import { CONSISTENCIES, demandOf, isConsistency, NO_DEMAND, type ReadDemand } from "./demand.ts";
import type { HeldToken } from "./identity.ts";
import { IDEMPOTENCY_KEY_BYTES_MAX, isIdempotencyKey, parseExclusiveToken } from "./identity.ts";
import { decodeSessionToken, type PlacedMark } from "./session-token.ts";

/** Makes a write or invocation safe to repeat (draft-ietf-httpapi-idempotency-key-header). */
export const IDEMPOTENCY_HEADER = "idempotency-key";
/** The value "respond-async" asks for an answer before the invocation has run (RFC 7240). */
export const PREFER_HEADER = "prefer";
/**
 * The preference of sends and triggers: a call of a durable function is answered once it is stored,
 * and any other call when it has ended.
 */
export const ASYNC_IF_DURABLE = "oaas-async-if-durable";
/**
 * Requests a stronger consistency than that of the class for one read. The value is one of
 * {@link CONSISTENCIES}.
 */
export const CONSISTENCY_HEADER = "x-oprc-consistency";
/** The bound of a read that asks for BoundedStaleness, in milliseconds. */
export const STALENESS_HEADER = "x-oprc-max-staleness-ms";
/**
 * Carries the session token, which the response to a write returns and the client sends with its
 * reads. An empty value starts a session.
 */
export const SESSION_HEADER = "x-oprc-session";
/** The token that an Exclusive or Reentrant function receives and passes with its writes. */
export const EXCLUSIVE_HEADER = "x-oprc-exclusive";

/** The credential that names a function's class. The function passes it on with its calls. */
export const CALLER_HEADER = "x-oprc-caller";

/** If present, the call may reach only Public functions, although it has a class's credential. */
export const PUBLIC_ONLY_HEADER = "x-oprc-public-only";

/** The W3C trace context. */
const TRACE_HEADERS = ["traceparent", "tracestate"] as const;

/** The parsed headers of a call. */
export interface CallHeaders {
  readonly idempotencyKey: string | undefined;
  /** The read demand, without its marks, which are in `session`. */
  readonly demand: ReadDemand;
  /** The marks of the caller's session; undefined if it keeps none. */
  readonly session: readonly PlacedMark[] | undefined;
  readonly token: HeldToken | undefined;
  /** The caller of a function does not wait for its answer. */
  readonly respondAsync: boolean;
  /** See {@link ASYNC_IF_DURABLE}. */
  readonly isAsyncIfDurable?: true;
  /** See {@link RETRIED_BY_HEADER}. It is read only beside an idempotency key. */
  readonly retriedBy?: Retrier | undefined;
  /** The call's owner, origin and seal, by header name. They count only if a class calls. */
  readonly ofClass?: Readonly<Record<string, string>> | undefined;
  /** The namespace of the class that is called. */
  readonly namespace?: string | undefined;
  /** The credential of the calling function, as it was received. */
  readonly caller?: string | undefined;
  /** See {@link PUBLIC_ONLY_HEADER}. */
  readonly isPublicOnly?: true;
  /**
   * The trace context, which is forwarded with the call. It also carries the depth of the chain.
   */
  readonly trace?: Readonly<Record<string, string>> | undefined;
}

/** The parsed call headers, or a description of the invalid one. */
export type CallHeadersResult =
  | { readonly kind: "ok"; readonly headers: CallHeaders }
  | { readonly kind: "invalid"; readonly reason: Reason; readonly message: string };

/** The result for a call that has none of these headers. */
export const NO_CALL_HEADERS: CallHeaders = {
  idempotencyKey: undefined,
  demand: NO_DEMAND,
  session: undefined,
  token: undefined,
  respondAsync: false,
};
const NOTHING: CallHeadersResult = { kind: "ok", headers: NO_CALL_HEADERS };

/** Parses the call headers. `get` returns a header's value by its lower-case name. Never throws. */
export function readCallHeaders(get: (name: string) => string | undefined): CallHeadersResult {
  const key = get(IDEMPOTENCY_HEADER);
  const consistency = get(CONSISTENCY_HEADER);
  const staleness = get(STALENESS_HEADER);
  const sessionText = get(SESSION_HEADER);
  const tokenText = get(EXCLUSIVE_HEADER);
  const prefer = get(PREFER_HEADER);
  const caller = get(CALLER_HEADER);
  const namespace = get(NAMESPACE_HEADER);
  const trace = readTrace(get);
  const said =
    key ?? consistency ?? staleness ?? sessionText ?? tokenText ?? prefer ?? caller ?? trace;
  if ((said ?? namespace) === undefined) return NOTHING;
  if (namespace !== undefined && !isNamespace(namespace)) {
    const given = namespace.slice(0, 100);
    const message = `${NAMESPACE_HEADER}: "${given}" is not the name of a namespace`;
    return invalid("INVALID_NAMESPACE", message);
  }
  if (key !== undefined && !isIdempotencyKey(key)) {
    const want = `1 to ${IDEMPOTENCY_KEY_BYTES_MAX} visible ASCII characters`;
    return invalid("INVALID_IDEMPOTENCY_KEY", `${IDEMPOTENCY_HEADER} must be ${want}`);
  }
  const demand = readDemand(consistency, staleness);
  if (typeof demand === "string") return invalid("INVALID_CONSISTENCY", demand);
  const session = sessionText === undefined ? undefined : decodeSessionToken(sessionText);
  if (sessionText !== undefined && session === undefined) {
    return invalid("INVALID_SESSION_TOKEN", `${SESSION_HEADER} is not a valid session token`);
  }
  const token = tokenText === undefined ? undefined : parseExclusiveToken(tokenText);
  if (tokenText !== undefined && token === undefined) {
    return invalid(
      "INVALID_REQUEST",
      `${EXCLUSIVE_HEADER} is not a valid token of an exclusive call`,
    );
  }
  const respondAsync = prefer !== undefined && RESPOND_ASYNC.test(prefer);
  const headers = { idempotencyKey: key, demand, session, token, respondAsync };
  const ifDurable = prefer === ASYNC_IF_DURABLE ? { isAsyncIfDurable: true as const } : {};
  const retriedBy = key === undefined ? undefined : parseRetrier(get(RETRIED_BY_HEADER));
  const ofClass = readClassHeaders(get);
  const limited = get(PUBLIC_ONLY_HEADER) === undefined ? {} : { isPublicOnly: true as const };
  return {
    kind: "ok",
    headers: { ...headers, ...ifDurable, ...limited, retriedBy, ofClass, namespace, caller, trace },
  };
}

function readTrace(
  get: (name: string) => string | undefined,
): Readonly<Record<string, string>> | undefined {
  let trace: Record<string, string> | undefined;
  for (const name of TRACE_HEADERS) {
    const value = get(name);
    if (value !== undefined) trace = { ...trace, [name]: value };
  }
  return trace;
}

/** Finds "respond-async" in the comma-separated preferences. All others are ignored. */
const RESPOND_ASYNC = /(^|,)\s*respond-async\s*(;[^,]*)?(,|$)/i;

function readDemand(
  consistency: string | undefined,
  staleness: string | undefined,
): ReadDemand | string {
  if (consistency !== undefined && !isConsistency(consistency)) {
    return `${CONSISTENCY_HEADER} must be one of ${CONSISTENCIES.join(", ")}`;
  }
  if (staleness === undefined) return demandOf(consistency, undefined);
  if (!/^\d{1,9}$/.test(staleness) || Number(staleness) < 1) {
    return `${STALENESS_HEADER} must be a number of at least 1`;
  }
  // A staleness bound without a consistency implies BoundedStaleness.
  return demandOf(consistency ?? "BoundedStaleness", Number(staleness));
}

function invalid(reason: Reason, message: string): CallHeadersResult {
  return { kind: "invalid", reason, message };
}
