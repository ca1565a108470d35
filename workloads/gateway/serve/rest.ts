// The REST front end. It turns a request into one call of the data service or of a function, and
// the answer into a response. workloads/core/net/rest interprets paths, headers, queries and
// bodies; this file only connects the parts.
import { fromBinary, type DescMessage, type MessageShape } from "@bufbuild/protobuf";

import { assertNever, errorMessage } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { HTTP_BODY_BYTES_MAX } from "#api/workload/oaas/calls/http.ts";
import { NAMESPACE_HEADER } from "#api/workload/oaas/classes/class-address.ts";
import type { CallHeaders } from "#workloads/core/grid/call-metadata/index.ts";
import { readCallHeaders, SESSION_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import {
  corsHeaders,
  hostOf,
  isBearer,
  isForeignWrite,
  isPreflight,
  matchRoute,
  parseTimeoutMs,
  preflightHeaders,
  renderFault,
  REPEATED_HEADER,
  restFault,
  restFromCall,
  typedRequest,
  type CallFault,
  type CorsPolicy,
  type RestFault,
  type RestRoute,
} from "#workloads/core/net/rest/index.ts";
import type { BodyResult } from "#workloads/platform/bytes/index.ts";
import { GrpcFailure, inflateInTurn } from "#workloads/platform/grpc/index.ts";

import type { Admission } from "../access/guard.ts";
import { restOperation } from "../access/operations.ts";
import type { Pass } from "../access/pass.ts";
import type { Caller, CallHead, ReplyAbout } from "../calls/call.ts";
import type { WatchHub } from "../watch/hub.ts";
import { AdmissionWait, SHED } from "./admission-wait.ts";
import type { Exchange, ResponseStream } from "./exchange.ts";

/** The dependencies and settings of the REST edge. */
export interface RestOptions {
  readonly caller: Caller;
  readonly watches: Pick<WatchHub, "open" | "openStream">;
  readonly serveDocument: (call: RestCall, route: DocumentRoute) => void;
  readonly maxPayloadBytes: number;
  /** Returns why the gateway is not ready; undefined if it is ready. */
  readonly ready: () => string | undefined;
  /** The other origins whose web pages may call the gateway. */
  readonly cors: CorsPolicy;
  /**
   * If true, pages of all other origins are refused, even where a browser sends no preflight
   * request.
   */
  readonly checksOrigins?: boolean;
  /** If true, every response forbids browsers to run scripts in it. */
  readonly isSandboxed?: boolean;
  /** The address by which outside clients reach the gateway, without a slash at its end. */
  readonly publicUrl?: string | undefined;
  /** Why a request with this Host header is refused; undefined if it is served. */
  readonly hostProblem?: ((host: string) => string | undefined) | undefined;
  /** Called with an exception of the edge itself, after the caller was answered with 500. */
  readonly onFault: (cause: unknown) => void;
  /** Called for every response. */
  readonly onResponse?: (seen: {
    readonly method: string;
    readonly template: string;
    readonly status: number;
    readonly seconds: number;
  }) => void;
}

/** A route of a class or its objects. */
export type ApiRoute = Extract<RestRoute, { readonly scope: unknown }>;

/** The route of an OpenAPI document. */
export type DocumentRoute = Extract<RestRoute, { readonly kind: "openapi" | "package-openapi" }>;

/** The argument of a function, and the options that its headers give. */
export type TypedBody = Exclude<ReturnType<typeof typedRequest>, { readonly kind: "invalid" }>;

type Headers = Readonly<Record<string, string>>;

const TEXT = { "content-type": "text/plain; charset=utf-8" };
const JSON_TYPE = { "content-type": "application/json" };
const NO_HEADERS: Headers = {};
const BODY_BYTES_MAX: Readonly<Partial<Record<RestRoute["kind"], number>>> = {
  // The gateway keeps the body of a watch for as long as the stream is open.
  watch: 16 * 1024,
  feed: 16 * 1024,
  presence: 24 * 1024,
  "watch-class": 16 * 1024,
  "http-class": HTTP_BODY_BYTES_MAX.request,
  "http-object": HTTP_BODY_BYTES_MAX.request,
};
/** No cache may give the answer of a protected class to another caller. */
const UNCACHED = { "cache-control": "no-store" };
/** All tenants share the gateway's origin, so an HTML answer of one must not run scripts on it. */
const SANDBOXED = {
  "content-security-policy": "default-src 'none'; frame-ancestors 'none'; sandbox",
  "x-content-type-options": "nosniff",
};
const BODY_STALLED = restFault(408, "REQUEST_TIMEOUT", "the body has stopped arriving");

/** Returns a decoder for responses of this message type. */
export function reader<Out extends DescMessage>(
  schema: Out,
): (response: Uint8Array) => MessageShape<Out> {
  return (response) => fromBinary(schema, response);
}

/** The value of a header that must occur once. */
export function headerOf(exchange: Exchange, name: string): string | undefined {
  const value = exchange.headers[name];
  return typeof value === "string" ? value : value?.[0];
}

/** A call of the data service for a REST request. */
export interface RestWhat<Out> {
  readonly method: Method;
  readonly route: ApiRoute;
  readonly fn?: string;
  /** The encoded request message. */
  readonly request: Uint8Array;
  /** Decodes a response. Throws if it is malformed. */
  readonly read: (response: Uint8Array) => Out;
  /** Replaces the call headers that the caller sent. */
  readonly headers?: CallHeaders;
  readonly failed?: (fault: CallFault) => boolean;
  /** See `CallSubject.isHttp`. */
  readonly isHttp?: boolean;
}

const CONTENT_CODINGS = "gzip, deflate";

/**
 * Parses the compression of a body from its header. Undefined means that the body is not
 * compressed.
 */
function contentCoding(header: string | undefined): "gzip" | "deflate" | "unknown" | undefined {
  switch (header?.toLowerCase()) {
    case undefined:
    case "":
    case "identity":
      return undefined;
    case "gzip":
    case "x-gzip":
      return "gzip";
    case "deflate":
      return "deflate";
    default:
      return "unknown";
  }
}

/** One REST request in progress, with the methods that answer it. */
export class RestCall {
  readonly exchange: Exchange;
  readonly options: RestOptions;
  /** The caller's timeout; undefined if it sent none. */
  readonly timeoutMs: number | undefined;
  readonly template: string;
  /** The call headers parsed from the request. */
  readonly headers: CallHeaders | undefined;
  readonly #startedMs = performance.now();
  readonly #bodyBytesMax: number;
  #about: ReplyAbout | undefined;
  #isAnswered = false;
  /** Set by {@link RestCall.admit} for a protected class. */
  #pass: Pass | undefined;
  /** Set by {@link RestCall.admit} if it has begun to read the body. */
  #earlyBody: Promise<BodyResult> | undefined;

  constructor(
    exchange: Exchange,
    options: RestOptions,
    about: {
      readonly template: string;
      readonly timeoutMs: number | undefined;
      readonly headers: CallHeaders | undefined;
      /** The route's own limit on the body, if it has one. */
      readonly bodyBytesMax?: number | undefined;
    },
  ) {
    this.exchange = exchange;
    this.options = options;
    this.template = about.template;
    this.timeoutMs = about.timeoutMs;
    this.headers = about.headers;
    this.#bodyBytesMax = Math.min(options.maxPayloadBytes, about.bodyBytesMax ?? Infinity);
  }

  /** The guard's permission; undefined for an open class. */
  get pass(): Pass | undefined {
    return this.#pass;
  }

  /** Answers, and updates the metrics; later answers do nothing. */
  respond(status: number, headers: Headers = NO_HEADERS, body?: Uint8Array | string): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    this.exchange.respond(status, this.#fieldsOf(headers), body);
    this.#count(status);
  }

  /** Answers 200 with a stream; see {@link Exchange.openStream}. */
  openStream(headers: Headers, onDrained: () => void): ResponseStream | undefined {
    this.#isAnswered = true;
    const stream = this.exchange.openStream(this.#fieldsOf(headers), onDrained);
    if (stream !== undefined) this.#count(200);
    return stream;
  }

  #fieldsOf(headers: Headers): Headers {
    const about = this.#about;
    const told = about === undefined ? headers : { ...headers, ...aboutHeaders(about) };
    const cached = this.#pass === undefined ? told : { ...UNCACHED, ...told };
    const { cors, isSandboxed } = this.options;
    const own = isSandboxed === true ? { ...SANDBOXED, ...cached } : cached;
    const isForPage =
      this.exchange.headers["origin"] !== undefined && !("access-control-allow-origin" in headers);
    return isForPage ? { ...own, ...corsHeaders(cors, this.exchange.headers, own) } : own;
  }

  #count(status: number): void {
    this.options.onResponse?.({
      method: this.exchange.method,
      template: this.template,
      status,
      seconds: (performance.now() - this.#startedMs) / 1000,
    });
  }

  /** Runs part of the request's work, so that an exception ends only this request. */
  run(work: () => void): void {
    try {
      work();
    } catch (cause: unknown) {
      this.options.onFault(cause);
      this.respond(500);
    }
  }

  text(status: number, text: string): void {
    this.respond(status, TEXT, text);
  }

  json(text: string, headers: Headers = NO_HEADERS): void {
    this.respond(200, { ...JSON_TYPE, ...headers }, text);
  }

  fault(fault: RestFault, more?: Readonly<Record<string, string>>): void {
    const headers = {
      ...JSON_TYPE,
      ...more,
      ...(fault.status === 401 ? { "www-authenticate": challengeOf(this.exchange) } : {}),
      ...(fault.allow === undefined ? {} : { allow: fault.allow }),
      ...(fault.retryAfterSeconds === undefined
        ? {}
        : { "retry-after": String(fault.retryAfterSeconds) }),
    };
    this.respond(fault.status, headers, renderFault(fault));
  }

  /** The request as the guard sees it. */
  headOf(route: ApiRoute): CallHead {
    const operation = restOperation(route);
    return {
      method: typeof operation === "number" ? operation : Method.UNSPECIFIED,
      cls: route.scope.cls,
      namespace: route.scope.namespace,
      object: "object" in route ? route.object : "",
      fn: "fn" in route ? route.fn : "",
      storedCall: "call" in route ? route.call : undefined,
      credential: this.headers?.caller,
      header: (name) => {
        const value = headerOf(this.exchange, name);
        // Other schemes belong to an `http` method, so its caller is anonymous.
        const isForMethod = name === "authorization" && isHttp(route) && !isBearer(value ?? "");
        return isForMethod ? undefined : value;
      },
      peerAddress: this.exchange.peerAddress,
    };
  }

  /** Asks the guard to admit the request. Answers a refusal itself, and otherwise calls `serve`. */
  admit(route: ApiRoute, serve: () => void): void {
    const admission = this.options.caller.admit(this.headOf(route));
    if (!("then" in admission)) {
      this.#proceed(admission, serve);
      return;
    }
    const wait = new AdmissionWait(admission, (decided) => {
      if (decided.kind === "refused") this.#earlyBody = undefined;
      this.run(() => this.#proceed(decided, serve));
    });
    this.exchange.onGone(() => {
      wait.cancel();
      this.#earlyBody = undefined;
    });
    // Start reading now: HTTP/2 would drop the body that arrives while the token is checked.
    if (route.verb !== "put" && route.verb !== "post") return;
    this.#earlyBody = new Promise((resolve) => {
      this.exchange.readBody(this.#bodyBytesMax, (result) => {
        resolve(result);
        if (result.kind === "body") wait.hold(result.bytes);
      });
    });
  }

  #proceed(admission: Admission, serve: () => void): void {
    if (admission.kind === "refused") {
      this.fault(restFromCall(admission.fault));
      return;
    }
    if (admission.kind === "passed") this.#pass = admission;
    serve();
  }

  /** Reads the body, inflated if it was compressed; answers 413 and 415 itself. */
  withBody(use: (body: Buffer) => void): void {
    const coding = contentCoding(headerOf(this.exchange, "content-encoding"));
    if (coding === "unknown") {
      const text = `the body may be compressed by ${CONTENT_CODINGS}`;
      const headers = { ...JSON_TYPE, "accept-encoding": CONTENT_CODINGS };
      this.respond(415, headers, renderFault(restFault(415, "UNSUPPORTED_MEDIA_TYPE", text)));
      return;
    }
    this.withExactBody(coding === undefined ? use : (bytes) => this.#inflate(bytes, coding, use));
  }

  /** Reads the body as the argument of a function; answers an invalid one itself. */
  withTypedBody(use: (given: TypedBody) => void): void {
    this.withBody((body) => {
      const given = typedRequest(this.exchange.headers, body);
      if (given.kind === "invalid") this.fault(given.fault);
      else use(given);
    });
  }

  /** Reads the body as it was sent; answers 413 itself. */
  withExactBody(use: (body: Buffer) => void): void {
    const limit = this.#bodyBytesMax;
    this.#readBody(limit, (result) => {
      switch (result.kind) {
        case "body":
          this.run(() => use(result.bytes));
          return;
        case "too-large":
          this.fault(restFault(413, "PAYLOAD_TOO_LARGE", `the body is over ${limit} bytes`));
          return;
        case "shed":
          this.fault(result.reason === "stalled" ? BODY_STALLED : restFromCall(SHED));
          return;
        case "gone":
          return;
        default:
          assertNever(result);
      }
    });
  }

  #readBody(limit: number, done: (result: BodyResult) => void): void {
    if (this.#earlyBody === undefined) this.exchange.readBody(limit, done);
    else void this.#earlyBody.then((result) => this.run(() => done(result)));
  }

  #inflate(bytes: Buffer, encoding: string, use: (body: Buffer) => void): void {
    const bytesMax = this.#bodyBytesMax;
    const message = { bytes, encoding, bytesMax, isWanted: () => !this.#isAnswered };
    inflateInTurn(message, (result) => {
      if (!(result instanceof GrpcFailure)) this.run(() => use(result));
      else if (result.code === "MESSAGE_TOO_LARGE") {
        this.fault(restFault(413, "PAYLOAD_TOO_LARGE", `the body is over ${bytesMax} bytes`));
      } else this.fault(restFault(400, "DECODE_ERROR", `the body is not ${encoding}`));
    });
  }

  /**
   * Makes one call of the data service. `done` gets all responses, decoded by `read`. A failure
   * gets the standard error response, unless `failed` answers it and returns true.
   */
  call<Out>(what: RestWhat<Out>, done: (responses: readonly Out[]) => void): void {
    const { method, route, failed } = what;
    const responses: Out[] = [];
    const streaming = method === Method.LIST_OBJECTS || method === Method.LIST_VALUES;
    const call = {
      method,
      cls: route.scope.cls,
      namespace: route.scope.namespace,
      partition: route.scope.partition,
      zeroIsNone: false,
      object: "object" in route ? route.object : "",
      fn: what.fn ?? "",
      request: what.request,
      timeoutMs: this.timeoutMs,
      headers: what.headers ?? this.headers,
      invocation: "id" in route ? route.id : undefined,
      pass: this.#pass,
      isHttp: what.isHttp,
      peerAddress: this.exchange.peerAddress,
      forwardedFor: headerOf(this.exchange, "x-forwarded-for"),
    };
    let cancel = (): void => undefined;
    cancel = this.options.caller.call(call, {
      reply: (response, more, said) => {
        this.#about = said;
        try {
          if (!streaming || response.length > 0) responses.push(what.read(response));
        } catch (cause: unknown) {
          cancel();
          const message = `the answer cannot be read: ${errorMessage(cause)}`;
          this.fault(restFault(502, "DECODE_ERROR", message));
          return;
        }
        if (!more) this.run(() => done(responses));
      },
      fail: (fault) => {
        this.run(() => {
          if (failed?.(fault) !== true) this.fault(restFromCall(fault));
        });
      },
    });
    this.exchange.onGone(cancel);
  }
}

/** On an `http` route, these headers belong to the method. */
const METHODS_OWN: ReadonlySet<string> = new Set(["idempotency-key", "prefer"]);

/** Starts to serve a request. */
export function serveRest(
  exchange: Exchange,
  options: RestOptions,
  serveApi: (call: RestCall, route: ApiRoute) => void,
): void {
  const match = matchRoute(exchange.method, exchange.path);
  const template = match.kind === "route" ? match.route.template : match.template;
  const wish = parseTimeoutMs(exchange.headers);
  const timeoutMs = wish.kind === "ok" ? wish.timeoutMs : undefined;
  const isToMethod = match.kind === "route" && isHttp(match.route);
  const said = readCallHeaders((name) =>
    isToMethod && METHODS_OWN.has(name) ? undefined : headerOf(exchange, name),
  );
  const headers = said.kind === "ok" ? said.headers : undefined;
  const bodyBytesMax = match.kind === "route" ? BODY_BYTES_MAX[match.route.kind] : undefined;
  const call = new RestCall(exchange, options, { template, timeoutMs, headers, bodyBytesMax });
  if (answeredForBrowser(call, isToMethod)) return;
  if (match.kind === "fault") {
    call.fault(match.fault);
    return;
  }
  const { route } = match;
  if (route.kind === "health") {
    call.text(200, "ok");
    return;
  }
  if (route.kind === "ready") {
    const problem = options.ready();
    call.text(problem === undefined ? 200 : 503, problem ?? "ready");
    return;
  }
  if (route.kind === "openapi" || route.kind === "package-openapi") {
    call.run(() => options.serveDocument(call, route));
    return;
  }
  if (wish.kind === "malformed") {
    call.fault(
      restFault(400, "INVALID_TIMEOUT", "x-oprc-timeout-ms must be a number of at least 1"),
    );
    return;
  }
  if (said.kind === "invalid") {
    call.fault(restFault(400, said.reason, said.message));
    return;
  }
  const { namespace } = headers ?? {};
  if (namespace === undefined) {
    call.run(() => serveApi(call, route));
    return;
  }
  const { scope } = route;
  if (scope.namespace !== undefined && scope.namespace !== namespace) {
    const both = `"${scope.namespace}", ${NAMESPACE_HEADER} "${namespace}"`;
    const message = `the path names namespace ${both}: leave one of them out`;
    call.fault(restFault(400, "INVALID_NAMESPACE", message));
    return;
  }
  call.run(() => serveApi(call, { ...route, scope: { ...scope, namespace } }));
}

/**
 * Answers a preflight request, and refuses foreign hosts and origins. Returns false for all other
 * requests. An `http` method takes posts from any origin, because its own sandboxed page has none.
 */
function answeredForBrowser(call: RestCall, isForMethod: boolean): boolean {
  const { method, headers } = call.exchange;
  const { cors, checksOrigins, hostProblem } = call.options;
  const problem = hostProblem?.(hostOf(headers));
  if (problem !== undefined) call.fault(restFault(403, "HOST_NOT_ALLOWED", problem));
  else if (cors.origins.length > 0 && isPreflight(method, headers)) answerPreflight(call);
  else if (checksOrigins === true && !isForMethod && isForeignWrite(cors, method, headers))
    refuseOrigin(call);
  else return false;
  return true;
}

function isHttp({ kind }: RestRoute): boolean {
  return kind === "http-class" || kind === "http-object";
}

function refuseOrigin(call: RestCall): void {
  const message = "this origin is not allowed: add it to the origins of the package";
  call.fault(restFault(403, "ORIGIN_NOT_ALLOWED", message));
}

/** A preflight does not check whether the path exists. The actual request finds that out. */
function answerPreflight(call: RestCall): void {
  const headers = preflightHeaders(call.options.cors, call.exchange.headers);
  if (headers !== undefined) call.respond(204, headers);
  else refuseOrigin(call);
}

/** The challenge has an error code only if the request had a credential (RFC 6750, section 3). */
function challengeOf(exchange: Exchange): string {
  const hasToken = exchange.headers["authorization"] !== undefined;
  return hasToken ? 'Bearer realm="oaas", error="invalid_token"' : 'Bearer realm="oaas"';
}

function aboutHeaders({ sessionToken, repeated }: ReplyAbout): Headers {
  return {
    ...(sessionToken === undefined ? {} : { [SESSION_HEADER]: sessionToken }),
    ...(repeated === true ? { [REPEATED_HEADER]: "true" } : {}),
  };
}
