// Errors of calls to the API server. A status that callers branch on, such as 404 on a read, is a
// return value of the typed client instead. Every other failure is one of these errors.

import { PlatformError, type Retry } from "#api/base/index.ts";

/** The error codes of the Kubernetes client. */
export type KubeErrorCode =
  | "KUBE_BAD_REQUEST"
  | "KUBE_UNAUTHORIZED"
  | "KUBE_FORBIDDEN"
  | "KUBE_NOT_FOUND"
  | "KUBE_ALREADY_EXISTS"
  | "KUBE_CONFLICT"
  | "KUBE_GONE"
  | "KUBE_INVALID"
  | "KUBE_THROTTLED"
  | "KUBE_UNAVAILABLE"
  | "KUBE_TRANSPORT"
  | "KUBE_CIRCUIT_OPEN"
  | "KUBE_NOT_LEADER";

/** One cause in a Status, as the API server reports each field at fault. */
export interface StatusCause {
  readonly field: string;
  readonly reason: string;
  readonly message: string;
}

/**
 * A bound of the schema that a document exceeds. `path` has no indexes, as in `status.sites.name`.
 * `keys` are the fields that identify an entry; a set has none.
 */
export type Excess =
  | { readonly kind: "items" | "length"; readonly path: string; readonly max: number }
  | { readonly kind: "duplicates"; readonly path: string; readonly keys: readonly string[] };

/** The API server answered with an error status. `message` never holds values of Secrets. */
export class ApiError extends PlatformError {
  override readonly name = "ApiError";
  readonly code: KubeErrorCode;
  readonly status: number;
  /** `reason` of the Status, such as `AlreadyExists`; empty if there was none. */
  readonly reason: string;
  readonly causes: readonly StatusCause[];
  /** Fields that the server's schema lacks (`spec.a`): the schema is older than the document. */
  readonly unknownFields: readonly string[];

  constructor(options: {
    readonly status: number;
    readonly body: unknown;
    readonly what: string;
    readonly retryAfterMs?: number;
  }) {
    const parsed = parseStatus(options.body);
    super(`${options.what}: ${options.status} ${parsed.message}`.trimEnd(), {
      retry: retryOf(options.status, options.retryAfterMs ?? parsed.retryAfterMs),
    });
    this.status = options.status;
    this.reason = parsed.reason;
    this.causes = parsed.causes;
    this.unknownFields = unknownFieldsIn(parsed.message);
    this.code = codeOf(options.status, parsed.reason);
  }

  /**
   * True if the server refused the document itself, so a retry needs an edit of it or of a policy.
   */
  get isRefusal(): boolean {
    // An unknown field of an apply is answered with 500.
    const isKnown = this.unknownFields.length === 0;
    return this.status === 400 || this.status === 422 || this.status === 403 || !isKnown;
  }
}

/**
 * A request got no valid answer: the connection was refused or lost, it timed out or was aborted,
 * or the response violated the protocol.
 */
export class TransportError extends PlatformError {
  override readonly name: string = "TransportError";
  readonly code: "KUBE_TRANSPORT" | "KUBE_CIRCUIT_OPEN" = "KUBE_TRANSPORT";
  /** True if the caller's own signal aborted the request. */
  readonly aborted: boolean;

  constructor(
    message: string,
    options: { readonly cause?: unknown; readonly aborted?: boolean; readonly retry?: Retry } = {},
  ) {
    const { cause, aborted = false } = options;
    super(message, { retry: options.retry ?? { kind: aborted ? "never" : "backoff" }, cause });
    this.aborted = aborted;
  }
}

/** The request was not sent, because the cluster's circuit breaker is open. Retry later. */
export class CircuitOpenError extends TransportError {
  override readonly name = "CircuitOpenError";
  override readonly code = "KUBE_CIRCUIT_OPEN" satisfies KubeErrorCode;
  readonly cluster: string;

  constructor(cluster: string, delayMs: number) {
    super(`cluster ${cluster} does not answer`, { retry: { kind: "after", delayMs } });
    this.cluster = cluster;
  }
}

/** The write was not sent, because this process may no longer be the leader. */
export class NotLeaderError extends PlatformError {
  override readonly name = "NotLeaderError";
  readonly code = "KUBE_NOT_LEADER" satisfies KubeErrorCode;
}

/** True for an {@link ApiError} with this status. */
export function isStatus(error: unknown, status: number): error is ApiError {
  return error instanceof ApiError && error.status === status;
}

/** Whether a create found its object. A 409 can also be a conflict, as over a ResourceQuota. */
export function isAlreadyExists(error: unknown): boolean {
  return isStatus(error, 409) && error.reason === "AlreadyExists";
}

interface ParsedStatus {
  readonly reason: string;
  readonly message: string;
  readonly causes: readonly StatusCause[];
  readonly retryAfterMs?: number;
}

/** Reads a `metav1.Status` from any response body; never throws. */
export function parseStatus(body: unknown): ParsedStatus {
  if (typeof body !== "object" || body === null) {
    return { reason: "", message: typeof body === "string" ? body.slice(0, 500) : "", causes: [] };
  }
  // Untrusted JSON: every field is checked before it is used.
  const status = body as Record<string, unknown>;
  const details = (
    typeof status["details"] === "object" && status["details"] !== null ? status["details"] : {}
  ) as Record<string, unknown>;
  const seconds = details["retryAfterSeconds"];
  return {
    reason: text(status["reason"]),
    message: text(status["message"]),
    causes: (Array.isArray(details["causes"]) ? details["causes"] : []).map(parseCause),
    ...(typeof seconds === "number" && seconds > 0 ? { retryAfterMs: seconds * 1000 } : {}),
  };
}

function unknownFieldsIn(message: string): readonly string[] {
  return [...message.matchAll(/\.(\S+): field not declared in schema/g)].map(
    ([, path]) => path ?? "",
  );
}

/** The bounds that a refused document exceeds, each once. */
export function excessesOf({ causes, message }: ApiError): readonly Excess[] {
  const bounds = causes.flatMap(({ field, reason, message: said }): Excess[] => {
    const kind = BOUND_KINDS.get(reason);
    // The wording differs between versions of Kubernetes, but the bound is the last number.
    const max = /(\d+)\D*$/.exec(said)?.[1];
    if (kind === undefined || max === undefined) return [];
    return [{ kind, path: withoutIndexes(field), max: Number(max) }];
  });
  const unquoted = message.replaceAll(/"(?:[^"\\]|\\.)*"/g, "");
  const duplicates = [...unquoted.matchAll(/ \.(\S+): duplicate entries for key \[(.*?)\]/g)].map(
    ([, path = "", key = ""]): Excess => ({
      kind: "duplicates",
      path: withoutIndexes(path),
      keys: key.match(/[^=,]+(?==)/g) ?? [],
    }),
  );
  return [...new Map([...bounds, ...duplicates].map((one) => [one.kind + one.path, one])).values()];
}

const BOUND_KINDS: ReadonlyMap<string, "items" | "length"> = new Map([
  ["FieldValueTooLong", "length"],
  ["FieldValueTooMany", "items"],
]);

function withoutIndexes(path: string): string {
  return path.replaceAll(/\[[^\]]*\]/g, "");
}

/** True if the server refused the values or the size of a document, and would do so again. */
export function isContentRefused(error: unknown): error is ApiError {
  if (!(error instanceof ApiError)) return false;
  // Server-side apply and etcd answer with 500.
  const isUnfit = /failed to create typed patch object|too large|larger than max/;
  return [413, 422].includes(error.status) || (error.status === 500 && isUnfit.test(error.message));
}

/** Advice for the user on {@link ApiError.unknownFields} in a kind of this API group. */
export function schemaRemedy(group: string): string {
  const isBuiltIn = !group.includes(".") || group.endsWith(".k8s.io");
  return isBuiltIn ? "this version of Kubernetes is too old" : "apply the CRDs of this release";
}

function parseCause(raw: unknown): StatusCause {
  const cause = (typeof raw === "object" && raw !== null ? raw : {}) as Record<string, unknown>;
  return {
    field: text(cause["field"]),
    reason: text(cause["reason"]),
    message: text(cause["message"]),
  };
}

function text(value: unknown): string {
  return typeof value === "string" ? value : "";
}

function retryOf(status: number, retryAfterMs: number | undefined): Retry {
  if (status === 429 || status === 503 || status === 504) {
    return retryAfterMs === undefined
      ? { kind: "backoff" }
      : { kind: "after", delayMs: retryAfterMs };
  }
  return status === 409 || status === 401 || status >= 500
    ? { kind: "backoff" }
    : { kind: "never" };
}

function codeOf(status: number, reason: string): KubeErrorCode {
  switch (status) {
    case 401:
      return "KUBE_UNAUTHORIZED";
    case 403:
      return "KUBE_FORBIDDEN";
    case 404:
      return "KUBE_NOT_FOUND";
    case 409:
      return reason === "AlreadyExists" ? "KUBE_ALREADY_EXISTS" : "KUBE_CONFLICT";
    case 410:
      return "KUBE_GONE";
    case 422:
      return "KUBE_INVALID";
    case 429:
      return "KUBE_THROTTLED";
    default:
      return status >= 500 ? "KUBE_UNAVAILABLE" : "KUBE_BAD_REQUEST";
  }
}
