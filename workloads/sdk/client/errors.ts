// The error of a call or watch, and how it is read from the gateway's answer.
import { decodeValue } from "../classes/state/revive.ts";

/** One violation of a method's `input` schema. */
export interface Issue {
  /** The keys and indexes that lead to the invalid part of the argument. */
  readonly path: readonly (string | number)[];
  /** The schema's description of the violation. */
  readonly message: string;
}

/** The details of the OaaSError that a method has thrown. */
export interface Thrown {
  /** The `name` of the error: "OaaSError", unless its class sets another one. */
  readonly name: string;
  /** The `code` that the method gave the error. */
  readonly code: unknown;
  /** The `data` that the method gave the error. */
  readonly data: unknown;
}

/** The details of a failed request, from which a CallError is made. */
export interface Fault {
  /** The HTTP status; 0 if no answer arrived. */
  readonly status: number;
  /** A code of docs/rest.md, such as APP_ERROR for an OaaSError; NETWORK if no answer arrived. */
  readonly code: string;
  readonly message: string;
  readonly issues?: readonly Issue[];
  readonly thrown?: Thrown | undefined;
  /** How long the gateway asks to wait before a retry. */
  readonly retryAfterMs?: number;
  readonly cause?: unknown;
  /** True if this is the stored result of a call, which no retry changes. */
  readonly isResult?: boolean;
}

/**
 * The failure of a call, a watch or an upload. After status 0, 502, 503 or 504 the method may have
 * run, unless the code is `CALLER_CHANGED` or `CLOSED`. If a retry of such a call is refused or
 * impossible, the code is `OUTCOME_UNKNOWN` and `cause` is the reason.
 *
 * @example
 * ```ts
 * import { CallError, connect } from "oaas/client";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const stock = client.object<{ take(count: number): void }>("shop.Stock", "tea");
 * try {
 *   await stock.take(3);
 * } catch (error) {
 *   if (!(error instanceof CallError) || error.code !== "APP_ERROR") throw error;
 *   console.log(error.message, error.thrown?.code);
 * }
 * ```
 */
export class CallError extends Error {
  /** Always "CallError". */
  override readonly name = "CallError";
  /** The HTTP status; 0 if no answer arrived. */
  readonly status: number;
  /**
   * A code of the REST API, such as `APP_ERROR` for an OaaSError; `NETWORK` if no answer arrived.
   */
  readonly code: string;
  /** The violations of the method's `input` schema; empty for any other failure. */
  readonly issues: readonly Issue[];
  /** The method's OaaSError, if that has a code, data or a class of its own. */
  readonly thrown: Thrown | undefined;
  /** Repeat the call with this key to learn its outcome without running it twice. */
  readonly idempotencyKey: string | undefined;

  /** @internal */
  constructor(fault: Fault, idempotencyKey?: string) {
    super(fault.message, fault.cause === undefined ? {} : { cause: fault.cause });
    this.status = fault.status;
    this.code = fault.code;
    this.issues = fault.issues ?? [];
    this.thrown = fault.thrown;
    this.idempotencyKey = idempotencyKey;
  }
}

/** The most characters of a foreign body, such as a proxy's error page, that go into a message. */
const TEXT_MAX = 500;

/** The fault in an answer of the gateway, of a function, or of a proxy in front of them. */
export function faultOf(
  { status, headers }: Pick<Response, "status" | "headers">,
  body: string,
): Fault {
  const { error, issues } = objectIn(body);
  const told = (typeof error === "object" && error !== null ? error : { message: error }) as {
    readonly code?: unknown;
    readonly message?: unknown;
  };
  const code = headers.get("x-oprc-status") ?? told.code;
  const seconds = Number(headers.get("retry-after") ?? Number.NaN);
  return {
    status,
    code: typeof code === "string" ? code : `HTTP_${status}`,
    message:
      typeof told.message === "string" ? told.message : body.slice(0, TEXT_MAX) || `HTTP ${status}`,
    isResult: headers.get("x-oprc-invocation-state") === "failed",
    thrown: thrownIn(headers.get("x-oprc-h-oaas-error")),
    ...(Array.isArray(issues) ? { issues: issues as readonly Issue[] } : {}),
    ...(Number.isFinite(seconds) ? { retryAfterMs: seconds * 1000 } : {}),
  };
}

/** The fault of a request that got no complete answer. */
export function networkFault(url: string, cause: unknown): Fault {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const advice = "check the address and, for a web page, the package's origins";
  return { status: 0, code: "NETWORK", message: `${url}: ${reason}; ${advice}`, cause };
}

/** Whether a fault stops one request, and says nothing about an earlier one with the same key. */
export function isRefusal({ status, code }: Fault): boolean {
  return [401, 403, 404, 429, 507].includes(status) || code === "TOKEN_FAILED";
}

/** Turns the fault that ends a call into OUTCOME_UNKNOWN, because the call may have run. */
export function faultInDoubt(fault: Fault): Fault {
  const { code, message: why } = fault;
  const message = `the call may have run, but its result is out of reach: ${code}: ${why}`;
  return { status: 502, code: "OUTCOME_UNKNOWN", message, cause: new CallError(fault) };
}

function thrownIn(header: string | null): Thrown | undefined {
  const { name, fields, note } = objectIn(header ?? "{}");
  if (typeof name !== "string" || typeof note !== "string") return undefined;
  try {
    const { code, data } = decodeValue(JSON.stringify(fields), note) as Partial<Thrown>;
    return { name, code, data };
  } catch {
    // A newer release may name a type that this one lacks. The message is still there.
    return undefined;
  }
}

function objectIn(body: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(body) as object) };
  } catch {
    // The body is plain text, which becomes the message.
    return {};
  }
}
