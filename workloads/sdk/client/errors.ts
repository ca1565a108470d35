// The error of a call or watch, and how it is read from the gateway's answer.
import { decodeValue } from "../classes/state/revive.ts";

/** One violation of a method's `input` schema. */
export interface Issue {
  readonly path: readonly (string | number)[];
  readonly message: string;
}

/** What a client learns of an OaaSError beside its message. */
export interface Thrown {
  readonly name: string;
  readonly code: unknown;
  readonly data: unknown;
}

/** What is known about a failure. */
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
}

/**
 * A call or watch has failed. After status 0, 502, 503 or 504 the method may have run. If a retry
 * of such a call is refused, the code is OUTCOME_UNKNOWN and `cause` is the refusal.
 */
export class CallError extends Error {
  override readonly name = "CallError";
  readonly status: number;
  readonly code: string;
  /** Empty unless the argument violates the method's `input`. */
  readonly issues: readonly Issue[];
  /** The method's OaaSError, if that has a code, data or a class of its own. */
  readonly thrown: Thrown | undefined;
  /** Repeat the call with this key to learn its outcome without running it twice. */
  readonly idempotencyKey: string | undefined;

  constructor(fault: Fault, idempotencyKey?: string) {
    super(fault.message, fault.cause === undefined ? {} : { cause: fault.cause });
    this.status = fault.status;
    this.code = fault.code;
    this.issues = fault.issues ?? [];
    this.thrown = fault.thrown;
    this.idempotencyKey = idempotencyKey;
  }
}

/** Characters of a foreign body, such as a proxy's error page, that go into a message. */
const TEXT_MAX = 500;

/** The fault in an answer of the gateway, of a function, or of a proxy in front of them. */
export function faultOf({ status, headers }: Response, body: string): Fault {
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
