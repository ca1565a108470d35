// A client of the gateway's REST API. Requests that are safe to repeat are retried while the
// gateway or the class is briefly unavailable.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, printableLines } from "#api/base/index.ts";
import { requestText } from "#api/node/index.ts";
import { NAMESPACE_HEADER } from "#api/workload/oaas/classes/class-address.ts";
import { namespacesOfText } from "#api/workload/older-texts.ts";
import { IDEMPOTENCY_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { STATUS_HEADER } from "#workloads/core/net/rest/headers.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import { TOKEN_ENV } from "./credential.ts";
import type { ObjectName } from "./object-name.ts";

/** HTTP statuses of transient failures, after which a retry may succeed. */
const PASSING: ReadonlySet<number> = new Set([502, 503, 504]);
/** Codes with such a status that end a call for good. */
const FINAL: ReadonlySet<string> = new Set(["CALL_CRASHED", "CALL_INTERRUPTED"]);
const TRIES = 4;
const PAUSE_MS = 250;
/** A stored call outlasts a change of leader or gateway, so polls for its result get more tries. */
const POLL_TRIES = 16;
const POLL_MS_MAX = 2000;
const ACCEPTED = 202;
const UNAUTHENTICATED = 401;
const RATE_LIMITED = 429;
const TIMED_OUT = 504;

/** A request to the gateway. */
export interface GatewayRequest {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** True if the request may safely be sent again. */
  readonly isRepeatable: boolean;
  /** True if the request runs a method, which may still be running after a timeout. */
  readonly isInvocation?: boolean;
  /** How often a repeatable request is sent at most. */
  readonly tries?: number;
}

/** A response of the gateway, of any status. */
export interface GatewayAnswer {
  /** The class that the request has named. */
  readonly cls: string | undefined;
  readonly status: number;
  readonly text: string;
  /** Seconds, from the header Retry-After. */
  readonly retryAfter: string | undefined;
  /** The header Location, which a 202 has. */
  readonly location: string | undefined;
  /** The gateway itself, not a method, has refused the request for its credential. */
  readonly isUnauthenticated: boolean;
  /** The text is the answer of a function, and no fault of the platform. */
  readonly isOfFunction: boolean;
}

/** An answer with a status of 300 or more. */
export interface Refusal {
  readonly cls?: string | undefined;
  readonly status: number;
  readonly code: string;
  readonly message: string;
  readonly retryAfter?: string | undefined;
  readonly namespaces?: readonly string[] | undefined;
  readonly isOfFunction?: boolean;
  /** The idempotency key of a call whose outcome the refusal leaves unknown. */
  readonly key?: string;
}

/** How a client identifies its user. */
export interface Credential {
  /** Sent with every request. */
  readonly token?: string | undefined;
  /**
   * Gets a token when the gateway refuses a request that had no token, or had one from this
   * function.
   */
  readonly requestToken?: () => Promise<string>;
  /** `token` has come from `requestToken`. */
  readonly isRequested?: boolean;
}

/** A request that the gateway or a method has refused. Its advice is for a cluster. */
export class Refused extends Problem {
  readonly refusal: Refusal;

  constructor(refusal: Refusal) {
    const advice = adviceOn(refusal, false) + keyAdvice(refusal.key);
    super(printableLines(refusal.message) || `status ${refusal.status}`, advice);
    this.refusal = refusal;
  }

  /** The same problem with advice for `oaas dev`, which has neither pods nor kubectl. */
  underDev(): Problem {
    return new Problem(this.message, adviceOn(this.refusal, true) + keyAdvice(this.refusal.key), {
      cause: this,
    });
  }
}

/** The gateway does not serve the class in the namespace that was asked for; nothing was done. */
export class NoClass extends Refused {
  /** Namespaces that have the class, as far as the gateway lists them. */
  readonly namespaces: readonly string[];

  constructor(refusal: Refusal) {
    super(refusal);
    this.namespaces = refusal.namespaces ?? namespacesOfText(this.message);
  }
}

/** The object has more rows in its tables than one read returns. */
export class TooManyRows extends Refused {}

/** No answer has arrived. */
export class Unreachable extends Problem {
  /** The idempotency key of a call that may have arrived. */
  readonly key: string | undefined;

  constructor(message: string, advice: string, options: ErrorOptions & { readonly key?: string }) {
    super(message, advice + keyAdvice(options.key), options);
    this.key = options.key;
  }
}

/** A REST client for the gateway at one URL. */
export class GatewayClient {
  readonly url: string;
  readonly namespace: string | undefined;
  readonly #headers: Readonly<Record<string, string>>;
  /** Undefined if the user has chosen the token, which is never replaced. */
  readonly requestToken: Credential["requestToken"];
  /** Given at the start, or requested after a 401. */
  #token: string | undefined;

  /** `namespace` selects the classes of that namespace. If undefined, short addresses are used. */
  constructor(url: string, namespace: string | undefined, credential: Credential = {}) {
    const { token, requestToken, isRequested = false } = credential;
    this.#token = token;
    this.requestToken = token === undefined || isRequested ? requestToken : undefined;
    this.url = url.replace(/\/$/, "");
    this.namespace = namespace;
    this.#headers = namespace === undefined ? {} : { [NAMESPACE_HEADER]: namespace };
  }

  get token(): string | undefined {
    return this.#token;
  }

  /** Sends a request. Throws Problem if the gateway cannot be reached or refuses. */
  async ask(request: GatewayRequest): Promise<string> {
    const answer = await this.#send(request);
    if (answer.status < 300) return answer.text;
    throw problemOf(answer);
  }

  /**
   * Calls a method and returns its JSON result. The method runs once even if the request is
   * repeated. For a durable method that outlasts the request, it calls `onWaiting` with the call's
   * key and polls for the result.
   */
  async invoke(
    object: ObjectName,
    method: string,
    payload: string,
    key?: string,
    onWaiting?: (key: string) => void,
  ): Promise<string> {
    const path = `${pathOf(object)}/invokes/${encodeURIComponent(method)}`;
    const request = { method: "POST", path, body: payload, isInvocation: true } as const;
    return await this.write(request, key, onWaiting);
  }

  /** Sends a write under an idempotency key, or only once if its class stores no keys. */
  async write(
    request: Omit<GatewayRequest, "isRepeatable">,
    givenKey?: string,
    onWaiting?: (key: string) => void,
  ): Promise<string> {
    const key = givenKey ?? randomUUID();
    const headers = { ...request.headers, [IDEMPOTENCY_HEADER]: key };
    try {
      const answer = await this.#send({ ...request, headers, isRepeatable: true });
      if (answer.status === ACCEPTED && answer.location !== undefined) {
        onWaiting?.(key);
        return await this.#resultAt(answer.location);
      }
      if (answer.status < 300) return answer.text;
      const isKeyRefused = !answer.isOfFunction && faultOf(answer.text).code === "UNSUPPORTED";
      if (!isKeyRefused || givenKey !== undefined) throw problemOf(answer);
    } catch (cause: unknown) {
      throw request.isInvocation === true ? withKeyAdvice(cause, key) : cause;
    }
    return await this.ask({ ...request, isRepeatable: false });
  }

  async #resultAt(path: string): Promise<string> {
    const poll = { method: "GET", path, isRepeatable: true, tries: POLL_TRIES } as const;
    for (let polls = 1; ; polls += 1) {
      await delay(Math.min(PAUSE_MS * polls, POLL_MS_MAX));
      const answer = await this.#send(poll);
      if (answer.status === ACCEPTED || answer.status === RATE_LIMITED) continue;
      if (answer.status < 300) return answer.text;
      throw problemOf(answer);
    }
  }

  /** The gateway refuses before anything runs, so every request can be repeated with a token. */
  async #send(request: GatewayRequest): Promise<GatewayAnswer> {
    const answer = await this.#sendWithRetries(request);
    if (!answer.isUnauthenticated || this.requestToken === undefined) return answer;
    this.#token = await this.requestToken();
    return await this.#sendWithRetries(request);
  }

  async #sendWithRetries(request: GatewayRequest): Promise<GatewayAnswer> {
    const { method, path, body, isRepeatable, isInvocation = false } = request;
    const cls = /\/class\/([^/?]+)/.exec(path)?.[1];
    const headers = {
      accept: "application/json",
      ...(body === undefined ? {} : { "content-type": "text/plain;charset=UTF-8" }),
      ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
      ...this.#headers,
      ...request.headers,
    };
    for (let tries = 1; ; tries += 1) {
      const isLast = !isRepeatable || tries === (request.tries ?? TRIES);
      try {
        // There is no time limit, because a method may run for a quarter of an hour.
        const response = await requestText(this.url + path, { method, headers, body });
        const { status, text } = response;
        const isOfFunction = STATUS_HEADER in response.headers;
        const mayHaveRun = status === TIMED_OUT || isOfFunction;
        const isFinal =
          !PASSING.has(status) || FINAL.has(faultOf(text).code) || (isInvocation && mayHaveRun);
        const isUnauthenticated =
          status === UNAUTHENTICATED && !mayHaveRun && faultOf(text).code === "UNAUTHENTICATED";
        const { "retry-after": retryAfter, location } = response.headers;
        if (isLast || isFinal)
          return { cls, status, text, retryAfter, location, isUnauthenticated, isOfFunction };
      } catch (cause: unknown) {
        if (isLast) throw unreachable(this.url, cause);
      }
      await delay(PAUSE_MS * tries);
    }
  }
}

/** Path of an object, or of a class if it has no id. */
export function pathOf({ cls, partition, id }: ObjectName): string {
  const scope = partition === undefined ? cls : `${cls}/${partition}`;
  const object = id === undefined ? "" : `/objects/${encodeURIComponent(id)}`;
  return `/api/class/${scope}${object}`;
}

/** The error for a gateway that does not answer. */
export function unreachable(url: string, cause: unknown): Problem {
  const reason = cause instanceof Error && cause.cause !== undefined ? cause.cause : cause;
  const isUntrusted = /CERT|SIGNATURE/.test((reason as NodeJS.ErrnoException).code ?? "");
  const advice = isUntrusted
    ? "use a host name of the certificate; for a private authority, set NODE_EXTRA_CA_CERTS=FILE"
    : `serve the classes of this folder: ${command("dev")}`;
  return new Unreachable(`no answer from ${url}: ${errorMessage(reason)}`, advice, { cause });
}

/** Adds the key to the failure of a call that may have run, or may be stored and go on. */
export function withKeyAdvice(cause: unknown, key: string): unknown {
  if (cause instanceof Unreachable)
    return new Unreachable(cause.message, cause.advice, { cause, key });
  if (!(cause instanceof Refused)) return cause;
  const { status, code, isOfFunction } = cause.refusal;
  const isDecided = !PASSING.has(status) || FINAL.has(code) || isOfFunction === true;
  return isDecided ? cause : new Refused({ ...cause.refusal, key });
}

function keyAdvice(key: string | undefined): string {
  return key === undefined ? "" : `; to learn the call's outcome, repeat it with --key ${key}`;
}

function problemOf(answer: GatewayAnswer): Problem {
  return refusalOf({ ...answer, ...faultOf(answer.text) });
}

/** The error for a request that the gateway or a method has refused. */
export function refusalOf(refusal: Refusal): Problem {
  if (refusal.code === "NO_CLASS") return new NoClass(refusal);
  return refusal.code === "TOO_MANY_ROWS" ? new TooManyRows(refusal) : new Refused(refusal);
}

/**
 * Faults of the gateway are `{"error":{"code","message"}}`, and violations of a method's `input`
 * are `{"error","issues"}`. A method's own answer is its text.
 */
function faultOf(text: string): Pick<Refusal, "code" | "message" | "namespaces"> {
  try {
    const { error, issues } = JSON.parse(text) as {
      readonly error?: string | Readonly<Record<string, unknown>>;
      readonly issues?: unknown;
    };
    if (typeof error === "string")
      return { code: "", message: issues === undefined ? text : error };
    if (typeof error?.["message"] !== "string") return { code: "", message: text };
    const { code, message, namespaces } = error;
    const listed = Array.isArray(namespaces) ? namespaces.map(String) : undefined;
    return { code: String(code), message, namespaces: listed?.map(printableLines) };
  } catch {
    return { code: "", message: text };
  }
}

function adviceOn(
  { status, code, retryAfter = "1", cls = "CLASS" }: Refusal,
  isDev: boolean,
): string {
  const devOutput = `read the output of "${command("dev")}"`;
  if (isDev && ["NO_CLASS", "SHARD_NOT_READY", "ISSUER_UNAVAILABLE"].includes(code))
    return devOutput;
  if (code === "UNAUTHENTICATED") {
    return `send a valid token or API key with --token-file or ${TOKEN_ENV}`;
  }
  if (code === "ACCESS_DENIED") {
    const rules = "the class's rules or the function's access";
    return `call as an admitted caller with --token-file or ${TOKEN_ENV}, or change ${rules}`;
  }
  if (code === "ISSUER_UNAVAILABLE") return "try again later, or check: kubectl get issuers";
  if (code === "RULES_PENDING") return "the rules are being rolled out; try again";
  if (status === RATE_LIMITED) return `try again in ${retryAfter} s`;
  if (code === "NO_CLASS") {
    const check = "see whether its package is deployed and ready: kubectl get opackages -A";
    return `${check}; choose a namespace with -n`;
  }
  if (code === "NO_FUNCTION") return "only methods with @method() can be called";
  if (code === "NO_OBJECT") return `list the objects: ${command(`object list ${cls}`)}`;
  if (code === "NO_CALL") {
    return `name the object and the id that this prints: ${command(`calls list ${cls}`)}`;
  }
  if (code === "ERASED") return `to use the id again: ${command(`object release ${cls}/ID`)}`;
  if (code === "RESULT_ERASED") return "check the objects that the call may have changed";
  if (code === "CALL_RUNNING") return "try again when the attempt has ended";
  if (code === "NOT_INTERRUPTIBLE") return `to end it without clean-up: ${command("calls cancel")}`;
  if (code === "NOT_RETRYABLE")
    return "cancel the dead letter; repeat the call yourself only if its work is still missing";
  if (code === "CALL_CANCELLED") return "to run the method again, call it with a new key";
  if (code === "CALL_INTERRUPTED") return "check what it has written before you call it again";
  if (code === "KEY_REUSED") return "repeat the first request unchanged, or choose another key";
  if (code === "NOT_FOUND") return "check the gateway's address, and upgrade it if it is older";
  if (code === "SHARD_NOT_READY") return "try again, or check: kubectl get odgmcollections -A";
  if (code === "UNSUPPORTED") return "check the shard type of the class";
  if (status < 400) return "the address redirects; name the final one with --gateway";
  if (status === 422)
    return "the method refused the call; its nested calls and steps are not undone";
  if (status === TIMED_OUT)
    return "the request may still take effect; read the object before you retry";
  if (status >= 500)
    return isDev ? devOutput : `read the log of the class: ${command(`logs ${cls}`)}`;
  return "correct the request and send it again";
}
