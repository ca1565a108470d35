// The connection to a gateway: addresses, and the bodies of requests and results.
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import { decodeValue } from "../classes/state/revive.ts";
import { encodeValue } from "../classes/state/values.ts";
import { faultOf, networkFault, type Fault } from "./errors.ts";
import { within } from "./pause.ts";
import type { Token } from "./remote.ts";
import { Session } from "./session.ts";
import { SocketOrFallback } from "./socket-fallback.ts";

/** The content type of server-sent events. */
export const EVENT_STREAM = "text/event-stream";

/** The address of the gateway and the credential of the caller. */
export interface ConnectOptions {
  /** The gateway, such as "https://api.example.com". In a browser it may be relative. */
  readonly url: string | URL;
  /** A token or API key. A function is asked before every request, so it can renew a token. */
  readonly token?: Token;
  /** The namespace of the classes. Without it, their short addresses are used. */
  readonly namespace?: string | undefined;
  /**
   * Milliseconds for which a call is retried after its first failure. Default 60,000; 0 turns
   * retries off.
   */
  readonly retryMs?: number | undefined;
  /** Sends a call only when all earlier calls on its object have ended or are stored. */
  readonly ordered?: boolean | undefined;
  /** Replaces the global `fetch`. Watches and streams then use it too, and no WebSocket. */
  readonly fetch?: typeof fetch | undefined;
}

/** One HTTP request. */
export interface GatewayRequest {
  readonly method: "GET" | "POST" | "PUT";
  /** Begins with "/api/"; over Zenoh, it is the key of a method. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  /**
   * Called when a WebSocket's channel for this request was answered with 200, and never over HTTP.
   * `send` passes a text to the gateway, in order. It does nothing once the channel has ended, and
   * throws a RangeError if the text does not fit into a frame.
   */
  readonly onUplink?: (send: (text: string) => void) => void;
}

/** How one attempt at a request has ended. */
export type Outcome =
  | {
      readonly kind: "answer";
      readonly response: Pick<Response, "status" | "headers">;
      readonly body: string;
      /** After a 202, the request for the result, if that is not a GET of its location. */
      readonly poll?: GatewayRequest;
    }
  | { readonly kind: "fault"; readonly fault: Fault };

/** What carries calls: a gateway, or a Zenoh router. */
export type Transport = Pick<Gateway, "session" | "answerMs" | "attempt"> &
  Partial<Pick<Gateway, "dropDeadConnections">>;

/** A browser keeps six connections to a server. */
const PROBES_MAX = 6;
const PROBE_MS = 2_000;

/** Sends requests to one gateway. */
export class Gateway {
  readonly url: string;
  readonly session: Session;
  /** How long an attempt may be silent. A gateway answers within 30 seconds by default. */
  readonly answerMs: number = 35_000;
  readonly #options: ConnectOptions;
  /** Undefined if streams can only use `fetch`. */
  readonly #streams: SocketOrFallback | undefined;
  /** Set while `dropDeadConnections` runs, so that all calls share it. */
  #probing: Promise<void> | undefined;

  constructor(options: ConnectOptions) {
    const page = (globalThis as { readonly location?: { readonly href: string } }).location?.href;
    const url = URL.canParse(String(options.url), page) ? new URL(options.url, page) : undefined;
    if (url === undefined || !/^https?:$/.test(url.protocol)) {
      throw new TypeError(`url: "${String(options.url)}" must begin with http:// or https://`);
    }
    this.url = url.origin + url.pathname.replace(/\/$/, "");
    this.session = new Session(options);
    this.#options = options;
    const hasSocket = options.fetch === undefined && typeof WebSocket === "function";
    const resumes = this.session.retryMs > 0;
    const settings = { url: this.url, isPage: page !== undefined, resumes };
    this.#streams = hasSocket ? new SocketOrFallback(settings) : undefined;
  }

  /** The caller's replacement for the global `fetch`, if there is one. */
  get fetch(): typeof fetch | undefined {
    return this.#options.fetch;
  }

  /** The base path of a class. */
  classPath(cls: string): string {
    const { namespace } = this.#options;
    const scope = namespace === undefined ? "" : `/namespaces/${segment(namespace, "namespace")}`;
    return `/api${scope}/class/${segment(cls, "class")}`;
  }

  close(): void {
    this.session.close();
    this.#streams?.close();
  }

  /** Sends a request once. Rejects only if the signal aborts or a header is malformed. */
  async attempt(request: GatewayRequest, signal: AbortSignal | undefined): Promise<Outcome> {
    const headers = new Headers(request.headers);
    try {
      const response = await this.send(request, headers, signal);
      const body = await response.text();
      if (response.ok) return { kind: "answer", response, body };
      return { kind: "fault", fault: faultOf(response, body) };
    } catch (cause: unknown) {
      signal?.throwIfAborted();
      return { kind: "fault", fault: networkFault(this.url, cause) };
    }
  }

  /**
   * The idle connections of `fetch` usually die together. A request without an effect finds one
   * that works, because aborting such a request closes its connection.
   */
  dropDeadConnections(signal: AbortSignal): Promise<void> {
    const send = this.#options.fetch ?? fetch;
    const probe = async (): Promise<void> => {
      for (let probes = 0; probes < PROBES_MAX && !signal.aborted; probes += 1) {
        const closing = new AbortController();
        const init = { mode: "no-cors", cache: "no-store", signal: closing.signal } as const;
        const answer = send(`${this.url}/health`, init).then((response) => response.text());
        // A failure is no silence either, and the next attempt reports it.
        if ((await within(PROBE_MS, signal, answer.catch(String))) !== undefined) return;
        closing.abort();
      }
    };
    return (this.#probing ??= probe().finally(() => (this.#probing = undefined)));
  }

  /** Sends a request. That for an event stream needs a signal, which must abort after its use. */
  async send(request: GatewayRequest, headers: Headers, signal?: AbortSignal): Promise<Response> {
    const { method, path, body, onUplink } = request;
    const send = this.#options.fetch ?? fetch;
    const overHttp = (until: AbortSignal | null): Promise<Response> =>
      send(this.url + path, { method, headers, body: body ?? null, signal: until });
    const isStream = method === "POST" && headers.get("accept") === EVENT_STREAM;
    if (!isStream || signal === undefined || this.#streams === undefined) {
      return await overHttp(signal ?? null);
    }
    const fields: Record<string, string> = {};
    headers.forEach((value, name) => (fields[name] = value));
    const asked = { path, headers: fields, body: body ?? "", signal, onUplink };
    return await this.#streams.send(asked, overHttp);
  }
}

/** One segment of a path. Throws for text that a URL parser would drop or change. */
export function segment(text: string, what: string): string {
  if (typeof text === "string" && !/^\.{0,2}$|\p{Surrogate}/u.test(text)) {
    return encodeURIComponent(text);
  }
  const rule = 'must be valid Unicode text other than "", "." and ".."';
  throw new TypeError(`${what} ${JSON.stringify(text)}: ${rule}`);
}

/** A request that calls a method. Throws, with the path, for a value that cannot be sent. */
export function requestOf(path: string, method: string, argument: unknown): GatewayRequest {
  const { json, note } =
    argument === undefined
      ? { json: "", note: "" }
      : encodeValue(argument, `argument of ${method}`);
  // A gateway that does not know the typed body would pass it on as the argument.
  const [type, body] =
    note === "" ? ["application/json", json] : [TYPED_JSON, `{"value":${json},"types":${note}}`];
  return { method: "POST", path, headers: { "content-type": type, accept: TYPED_JSON }, body };
}

/** The request for the events after the one with this id, which is empty before the first. */
export function resumed(request: GatewayRequest, cursor: string): GatewayRequest {
  if (cursor === "") return request;
  return { ...request, headers: { ...request.headers, "last-event-id": cursor } };
}

/** The value in a typed body or in the data of a watch's event. */
export function parseTyped(text: string): unknown {
  const { value, types } = JSON.parse(text) as {
    readonly value: unknown;
    readonly types?: unknown;
  };
  return types === undefined ? value : decodeValue(JSON.stringify(value), JSON.stringify(types));
}
