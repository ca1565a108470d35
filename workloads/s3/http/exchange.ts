// One request and its response on node:http: streaming in both directions with backpressure,
// 100 Continue, and a bound on every wait for the client. No wait bounds a whole request.
import type { IncomingMessage, ServerResponse } from "node:http";

import { XML_DECLARATION, type HeaderMap } from "#workloads/core/s3/protocol/index.ts";

import { S3Error, type Answer, type Client } from "./call.ts";

/** The timeouts of an exchange, in milliseconds. */
export interface Patience {
  /**
   * A client loses its connection unless it sends 16 KiB, or receives one piece, within this time.
   */
  readonly idleMs: number;
  /** How long the rest of a refused body is discarded, so that the client can read the answer. */
  readonly drainMs: number;
  /** The interval at which a slow copy sends a space, so that its client keeps waiting. */
  readonly keepAliveMs: number;
}

/** A client must send this much within `idleMs`, so a trickle cannot hold a request for ever. */
const PROGRESS_BYTES = 16 * 1024;
/**
 * No error response is this large, so only a signed request can stay in progress while its answer
 * is written.
 */
const AWAITED_ANSWER_BYTES = 128 * 1024;

/** The HTTP side of one request. */
export class Exchange implements Client {
  receivedBytes = 0;
  sentBytes = 0;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #patience: Patience;
  /** Headers of every answer, errors included. */
  readonly #common: Record<string, string> = {};
  /** The timer that runs from `keepAlive` until `send`. */
  #keepAlive: NodeJS.Timeout | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, patience: Patience) {
    this.#request = request;
    this.#response = response;
    this.#patience = patience;
  }

  /** The request's headers. node:http's own view drops some repeats, which signatures cover. */
  headers(): HeaderMap {
    const headers = new Map<string, string>();
    const raw = this.#request.rawHeaders;
    for (let at = 0; at < raw.length; at += 2) {
      const name = raw[at]?.toLowerCase() ?? "";
      const earlier = headers.get(name);
      headers.set(name, (earlier === undefined ? "" : `${earlier},`) + (raw[at + 1] ?? ""));
    }
    return headers;
  }

  /** Adds headers to whichever answer follows. */
  addHeaders(headers: Readonly<Record<string, string>> | undefined): void {
    Object.assign(this.#common, headers);
  }

  /** The scheme and host that the client used, also behind a proxy that ends TLS. */
  origin(): string {
    const { socket, headers } = this.#request;
    const isTls = "encrypted" in socket || headers["x-forwarded-proto"] === "https";
    return `${isTls ? "https" : "http"}://${headers.host ?? ""}`;
  }

  /** Closes the connection without an answer. */
  disconnect(): void {
    this.#request.socket.destroy();
  }

  isGone(): boolean {
    return this.#request.socket.destroyed;
  }

  async *receive(): AsyncGenerator<Uint8Array> {
    const request = this.#request;
    if (/100-continue/i.test(request.headers.expect ?? "")) this.#response.writeContinue();
    let isIdle = false;
    const giveUp = (): void => {
      isIdle = true;
      request.destroy();
    };
    // Time that the store takes between two reads does not count against the client.
    const { idleMs } = this.#patience;
    let progress = { bytes: 0, leftMs: idleMs };
    let sinceMs = performance.now();
    let timer = setTimeout(giveUp, idleMs).unref();
    try {
      const pieces: AsyncIterable<Buffer> = request.iterator({ destroyOnReturn: false });
      for await (const piece of pieces) {
        clearTimeout(timer);
        this.receivedBytes += piece.length;
        progress.bytes += piece.length;
        progress.leftMs -= performance.now() - sinceMs;
        if (progress.bytes >= PROGRESS_BYTES) progress = { bytes: 0, leftMs: idleMs };
        yield piece;
        // A timer would never fire between pieces that follow each other at once.
        if (progress.leftMs <= 0) giveUp();
        sinceMs = performance.now();
        timer = setTimeout(giveUp, Math.max(1, Math.ceil(progress.leftMs))).unref();
      }
    } catch (cause: unknown) {
      throw new S3Error(isIdle ? "RequestTimeout" : "IncompleteBody", "The body broke off.", cause);
    } finally {
      clearTimeout(timer);
    }
  }

  /** As in S3, a slow copy answers 200 early; its result or its error follows in the body. */
  keepAlive(headers: Readonly<Record<string, string>> = {}): void {
    this.#keepAlive = setInterval(() => {
      if (!this.#response.headersSent) {
        this.#writeHead({ status: 200, headers, body: "" }, undefined);
        this.#response.write(XML_DECLARATION);
      }
      this.#response.write(" ");
    }, this.#patience.keepAliveMs);
  }

  /**
   * Sends the answer. If its stream throws before the first byte, another answer may follow. After
   * that, the connection is closed, so that the client cannot mistake a partial body for the whole.
   */
  async send(answer: Answer): Promise<void> {
    clearInterval(this.#keepAlive);
    if (this.isGone()) return;
    const { body = "" } = answer;
    if (typeof body !== "string") await this.#stream(answer, body);
    else if (this.#response.headersSent) this.#response.end(body.slice(XML_DECLARATION.length));
    else {
      const bytes = Buffer.from(body);
      const hasLength = answer.status !== 204 && answer.status !== 304;
      this.#writeHead(answer, hasLength ? (answer.bytes ?? bytes.length) : undefined);
      if (this.#request.method !== "HEAD") this.sentBytes = bytes.length;
      this.#response.end(bytes);
    }
    this.#discardRest();
    if (this.#response.writableLength === 0 || this.isGone()) return;
    // The request stays in progress while the gateway holds much of its answer.
    const taken = this.#taken("finish");
    if (this.sentBytes > AWAITED_ANSWER_BYTES) await taken;
  }

  #writeHead({ status, headers, body }: Answer, bytes: number | undefined): void {
    const all = { ...this.#common, ...headers };
    if (typeof body === "string") all["content-type"] ??= "application/xml";
    // @NOTE node:http re-encodes a Content-Disposition that follows Content-Length.
    if (bytes !== undefined) all["content-length"] = String(bytes);
    this.#response.writeHead(status, all);
  }

  async #stream(answer: Answer, body: AsyncIterable<Uint8Array>): Promise<void> {
    const response = this.#response;
    response.strictContentLength = true;
    try {
      for await (const piece of body) {
        if (this.isGone()) return;
        if (!response.headersSent) this.#writeHead(answer, answer.bytes);
        this.sentBytes += piece.length;
        if (!response.write(piece)) await this.#taken("drain");
      }
      if (!this.isGone()) response.end();
    } catch (cause: unknown) {
      if (response.headersSent) this.#request.socket.destroy();
      else response.strictContentLength = false;
      throw cause;
    }
  }

  /** Closes the connection unless the client reads the written bytes within `idleMs`. */
  #taken(event: "drain" | "finish"): Promise<void> {
    const response = this.#response;
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        response.off(event, done).off("close", done);
        resolve();
      };
      const timer = setTimeout(() => {
        this.#request.socket.destroy();
        done();
      }, this.#patience.idleMs).unref();
      response.on(event, done).on("close", done);
    });
  }

  #discardRest(): void {
    const request = this.#request;
    if (request.readableEnded || this.isGone()) return;
    request.removeAllListeners("readable").resume();
    if (request.complete) return;
    const timer = setTimeout(() => request.socket.destroy(), this.#patience.drainMs).unref();
    request.once("close", () => clearTimeout(timer));
  }
}
