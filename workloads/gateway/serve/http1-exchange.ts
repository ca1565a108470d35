import type { ServerResponse } from "node:http";

import type { HeaderSource } from "#workloads/core/net/rest/index.ts";
import { RequestBody, type BodyResult } from "#workloads/platform/bytes/index.ts";
import type { Inbound } from "#workloads/platform/incoming/index.ts";

import { splitTarget, type Exchange, type ResponseStream } from "./exchange.ts";
import type { Http1Message } from "./http1-message.ts";

/** A client that reads none of its answer for this long is disconnected. */
const UNREAD_MS_MAX = 300_000;
/**
 * How long an unneeded request body is still read. Closing a connection while its client is sending
 * would reset it, and the client could lose the answer.
 */
const LINGER_MS = 5_000;

/** The state and callbacks that an exchange needs from its connection. */
export interface ExchangeHost {
  /** Whether the connection closes after this answer. */
  readonly isClosing: boolean;
  /** How long the connection is kept without a request. */
  readonly idleMsMax: number;
  /** Called with an exception of the handler, after the client was answered with 500. */
  onFault(cause: unknown): void;
}

/** One REST request over HTTP/1.1 and its response, on the two messages of node:http. */
export class Http1Exchange implements Exchange {
  readonly method: string;
  readonly path: string;
  readonly query: string;
  readonly headers: HeaderSource;
  readonly peerAddress: string;
  readonly #request: Http1Message;
  readonly #response: ServerResponse;
  readonly #host: ExchangeHost;
  readonly #hasBody: boolean;
  readonly #body: RequestBody;
  /** Whether the client waits for "100 Continue" before it sends its body. */
  #expectsContinue: boolean;
  #onGone: (() => void) | undefined;
  #isAnswered = false;
  /** Set by `openStream`; reset when the stream ends or the client goes. */
  #isStreaming = false;

  constructor(
    request: Http1Message,
    response: ServerResponse,
    about: {
      readonly host: ExchangeHost;
      readonly expectsContinue: boolean;
      readonly inbound: Inbound | undefined;
    },
  ) {
    const { path, query } = splitTarget(request.url ?? "/");
    const { headers } = request;
    this.method = request.method ?? "GET";
    this.path = path;
    this.query = query;
    this.headers = headers;
    this.peerAddress = request.socket.remoteAddress ?? "";
    this.#request = request;
    this.#response = response;
    this.#host = about.host;
    this.#expectsContinue = about.expectsContinue;
    const length = headers["content-length"];
    this.#hasBody = headers["transfer-encoding"] !== undefined || Number(length ?? 0) > 0;
    this.#body = new RequestBody(length === undefined ? undefined : Number(length), about.inbound);
  }

  /** Whether the gateway waits for the client, to send the body or to read the answer. */
  get isWaiting(): boolean {
    return this.#body.isAwaited || (this.#isAnswered && !this.#isStreaming);
  }

  readBody(bytesMax: number, done: (result: BodyResult) => void): void {
    const tell = (result: BodyResult): void => this.run(() => done(result));
    if (this.#isAnswered) {
      tell({ kind: "gone" });
      return;
    }
    const body = this.#body;
    if (!this.#hasBody) body.end();
    body.read(bytesMax, tell);
    if (!body.isAwaited) return;
    if (this.#expectsContinue) this.#response.writeContinue();
    this.#expectsContinue = false;
    this.#request.readInto(body);
  }

  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    body?: Uint8Array | string,
  ): void {
    if (this.#isAnswered) return;
    const request = this.#request;
    const response = this.#response;
    const hasBody = status !== 204 && status !== 304;
    // Node takes a flat list of names and values as it is; an object would be converted again.
    const fields: string[] = [];
    for (const name in headers) fields.push(name, headers[name] ?? "");
    if (hasBody) fields.push("content-length", String(sizeOf(body)));
    const isUnread = this.#hasBody && !request.complete;
    const isLast = this.#host.isClosing || (isUnread && (this.#expectsContinue || status === 413));
    if (isLast) fields.push("connection", "close");
    else if (response.shouldKeepAlive) {
      fields.push("keep-alive", `timeout=${Math.floor(this.#host.idleMsMax / 1_000)}`);
    }
    try {
      response.writeHead(status, fields);
    } catch (cause: unknown) {
      this.#fail(cause);
      return;
    }
    this.#isAnswered = true;
    this.#body.drop();
    const bytes = hasBody && this.method !== "HEAD" ? body : undefined;
    if (isUnread) endAfterRequest(request, response, bytes);
    else response.end(bytes);
    const { socket } = request;
    // While a socket has pending output, its timeout counts the time without progress.
    if (socket.writableLength > 0) socket.setTimeout(UNREAD_MS_MAX);
  }

  openStream(
    headers: Readonly<Record<string, string>>,
    onDrained: () => void,
  ): ResponseStream | undefined {
    if (this.#isAnswered) return undefined;
    const { socket } = this.#request;
    const response = this.#response;
    response.writeHead(200, headers);
    this.#isAnswered = this.#isStreaming = true;
    this.#body.drop();
    let unsent = 0;
    const sent = (): void => {
      unsent -= 1;
      if (unsent === 0 && this.#isStreaming) this.run(onDrained);
    };
    return {
      get isBusy() {
        return unsent > 0;
      },
      write: (bytes) => {
        unsent += 1;
        response.write(bytes, sent);
      },
      end: (bytes) => {
        this.#isStreaming = false;
        response.end(bytes);
        if (socket.writableLength > 0) socket.setTimeout(UNREAD_MS_MAX);
      },
      abort: () => {
        this.#isStreaming = false;
        socket.destroy();
      },
    };
  }

  onGone(listener: () => void): void {
    const before = this.#onGone;
    this.#onGone =
      before === undefined
        ? listener
        : () => {
            before();
            listener();
          };
  }

  /** Called by the server when the connection has closed. */
  gone(): void {
    if (this.#isAnswered && !this.#isStreaming) return;
    this.#isAnswered = true;
    this.#isStreaming = false;
    this.#body.gone();
    this.run(() => this.#onGone?.());
  }

  /** Runs handler code, so that an exception ends neither the process nor the connection. */
  run(work: () => void): void {
    try {
      work();
    } catch (cause: unknown) {
      this.#fail(cause);
    }
  }

  #fail(cause: unknown): void {
    this.#host.onFault(cause);
    this.respond(500, {});
  }
}

function sizeOf(body: Uint8Array | string | undefined): number {
  return typeof body === "string" ? Buffer.byteLength(body) : (body?.byteLength ?? 0);
}

/** Answers, and ends the response when the request has been read, or after {@link LINGER_MS}. */
function endAfterRequest(
  request: Http1Message,
  response: ServerResponse,
  body: Uint8Array | string | undefined,
): void {
  if (body === undefined || body.length === 0) response.flushHeaders();
  else response.write(body);
  const cut = setTimeout(() => request.socket.destroy(), LINGER_MS);
  cut.unref();
  const end = (): void => {
    clearTimeout(cut);
    response.end();
  };
  request.readInto({ take: () => undefined, end });
}
