// Chooses for each stream between the client's WebSocket and a request of its own.
//
// A browser does not say why a handshake has failed. So sockets count as unavailable only once a
// request has then succeeded, and an outage does not leave a page on six connections.
import { backoffMs } from "#api/base/backoff.ts";

import { faultOf } from "./errors.ts";
import { Socket, type ChannelRequest } from "./socket.ts";

/** The pauses between handshakes while streams use their own requests. */
const BACKOFF = { baseMs: 4_000, maxMs: 60_000 };
/** A page keeps an unused socket for its next stream. Elsewhere that would delay the exit. */
const PAGE_LINGER_MS = 10_000;

/** Sends the same request over HTTP. */
type Fetch = (signal: AbortSignal) => Promise<Response>;

/** The settings of a client that matter to its socket. */
export interface SocketOptions {
  readonly url: string;
  readonly isPage: boolean;
  /** Whether streams survive a cut, so that they can be moved to a socket. */
  readonly resumes: boolean;
}

/** Opens the streams of one client. */
export class SocketOrFallback {
  readonly #options: SocketOptions;
  #socket: Socket | undefined;
  /** Cuts each stream that uses HTTP because a handshake has failed. */
  readonly #fallen = new Set<AbortController>();
  /** The pauses since a channel was last answered. */
  #pauses = 0;
  /** New streams try no handshake before this time. */
  #retryAtMs = 0;
  /** Starts the next handshake. Set while there are fallen streams, until that has ended. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  #hasWarned = false;

  constructor(options: SocketOptions) {
    this.#options = options;
  }

  /** Behaves like `fetch`. The request's signal must abort once the response is no longer read. */
  async send(request: ChannelRequest, overHttp: Fetch): Promise<Response> {
    const { signal } = request;
    signal.throwIfAborted();
    const socket = performance.now() < this.#retryAtMs ? undefined : await this.#connect(signal);
    signal.throwIfAborted();
    if (socket === undefined) return await this.#fallBack(signal, overHttp);
    const response = await socket.open(request);
    if (response === undefined) return await overHttp(signal);
    this.#pauses = 0;
    if (!(await refusesOrigin(response))) return response;
    // Behind a proxy that rewrites Host, only the browser knows that the page has the same origin.
    return await overHttp(signal).catch(() => response);
  }

  close(): void {
    this.#socket?.close();
  }

  /** The open socket; undefined if the handshake fails or the signal aborts first. */
  #connect(signal?: AbortSignal): Promise<Socket | undefined> {
    const { url, isPage } = this.#options;
    try {
      if (this.#socket?.isClosed !== false) {
        this.#socket = new Socket(url, isPage ? PAGE_LINGER_MS : 0);
      }
    } catch {
      // The page's security policy forbids the socket, which counts as a failed handshake.
      return Promise.resolve(undefined);
    }
    const socket = this.#socket;
    return new Promise((resolve) => {
      const giveUp = (): void => resolve(undefined);
      signal?.addEventListener("abort", giveUp);
      void socket.opened.then((isOpen) => {
        signal?.removeEventListener("abort", giveUp);
        resolve(isOpen ? socket : undefined);
      });
    });
  }

  async #fallBack(signal: AbortSignal, overHttp: Fetch): Promise<Response> {
    const cut = new AbortController();
    signal.addEventListener("abort", () => {
      cut.abort(signal.reason);
      this.#fallen.delete(cut);
      if (this.#fallen.size > 0) return;
      clearTimeout(this.#timer);
      this.#timer = undefined;
    });
    const response = await overHttp(cut.signal);
    if (!response.ok || signal.aborted) return response;
    this.#warn();
    if (this.#options.resumes) this.#fallen.add(cut);
    if (this.#timer === undefined) this.#pause();
    return response;
  }

  /** Keeps new streams on HTTP for a while, and then tries to move the fallen ones. */
  #pause(): void {
    const nowMs = performance.now();
    if (nowMs >= this.#retryAtMs) this.#retryAtMs = nowMs + backoffMs(BACKOFF, this.#pauses++);
    if (this.#fallen.size === 0) return;
    const timer = setTimeout(() => {
      void this.#connect().then((socket) => {
        if (this.#timer !== timer) return;
        this.#timer = undefined;
        this.#retryAtMs = 0;
        if (socket === undefined) this.#pause();
        else for (const cut of this.#fallen) cut.abort(new Error("moved to a WebSocket"));
      });
    }, this.#retryAtMs - nowMs);
    this.#timer = timer;
  }

  #warn(): void {
    if (!this.#options.isPage || this.#hasWarned) return;
    this.#hasWarned = true;
    // oxlint-disable-next-line no-console -- a page has no other place for a warning
    console.warn(
      `${this.#options.url} accepts no WebSocket, so each watch takes a connection, and over ` +
        "HTTP/1.1 all tabs share six. " +
        "Start the gateway with --sockets, and let proxies pass Upgrade.",
    );
  }
}

async function refusesOrigin(response: Response): Promise<boolean> {
  if (response.status !== 403) return false;
  return faultOf(response, await response.clone().text()).code === "ORIGIN_NOT_ALLOWED";
}
