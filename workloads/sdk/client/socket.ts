// One WebSocket to a gateway, from its handshake to its close (docs/design/live.md).
import type { ClientFrame, GatewayFrame, OpenFrame } from "#api/workload/oaas/calls/socket.ts";
import {
  CHANNEL_NUMBER_BYTES,
  CHANNELS_MAX,
  FRAME_BYTES_MAX,
  SOCKET_PATH,
  SOCKET_PROTOCOL,
} from "#api/workload/oaas/calls/socket.ts";

import { SocketChannel, type ChannelOwner } from "./socket-channel.ts";

const HANDSHAKE_MS = 3_000;
/** Every stream has a heartbeat each 15 seconds, so a longer silence means a dead connection. */
const SILENCE_MS = 18_000;
/** In a browser, the window. It tells at once when the network is gone. */
const PAGE = globalThis as Partial<EventTarget>;
/** A socket with more unsent bytes is closed, so that no text is lost without notice. */
const UNSENT_BYTES_MAX = 1024 * 1024;

/** A request that a channel can carry. */
export interface ChannelRequest extends Pick<OpenFrame, "path" | "headers" | "body"> {
  readonly signal: AbortSignal;
  readonly onUplink: ((send: (text: string) => void) => void) | undefined;
}

interface Entry {
  readonly channel: SocketChannel;
  readonly request: ChannelRequest;
  readonly onAbort: () => void;
}

/** A socket and its channels. It closes itself when it has had none for `lingerMs`. */
export class Socket implements ChannelOwner {
  /** Resolves to whether the handshake has succeeded in time. */
  readonly opened: Promise<boolean>;
  readonly #ws: WebSocket;
  readonly #lingerMs: number;
  readonly #entries = new Map<number, Entry>();
  #settle!: (isOpen: boolean) => void;
  /** Closes the socket. It runs during the handshake, and while there is no channel. */
  #timer: ReturnType<typeof setTimeout>;
  #lastNumber = 0;
  #heardAtMs = performance.now();
  #isClosed = false;
  readonly #close = (): void => this.close();

  /** Throws if a page may not open this socket. */
  constructor(gatewayUrl: string, lingerMs: number) {
    const ws = new WebSocket(gatewayUrl.replace(/^http/, "ws") + SOCKET_PATH, SOCKET_PROTOCOL);
    this.#ws = ws;
    this.#lingerMs = lingerMs;
    this.opened = new Promise((resolve) => (this.#settle = resolve));
    this.#timer = setTimeout(() => this.close(), HANDSHAKE_MS);
    ws.binaryType = "arraybuffer";
    ws.addEventListener("open", () => {
      this.#linger();
      this.#settle(true);
    });
    ws.addEventListener("message", ({ data }) => this.#receive(data as ArrayBuffer | string));
    ws.addEventListener("error", this.#close);
    ws.addEventListener("close", this.#close);
    PAGE.addEventListener?.("offline", this.#close);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Opens a channel after the handshake. The result behaves like that of `fetch`, and is undefined
   * if the socket has no room for the request.
   */
  open(request: ChannelRequest): Promise<Response> | undefined {
    const { path, headers, body, signal } = request;
    if (this.#isClosed) return Promise.reject(new Error("the WebSocket has closed"));
    const number = (this.#lastNumber += 1);
    const frame: OpenFrame = { type: "open", channel: number, path, headers, body };
    if (this.#entries.size >= CHANNELS_MAX || !fits(frame)) return undefined;
    const channel = new SocketChannel(this, number);
    const onAbort = (): void => this.cancel(number, signal.reason);
    signal.addEventListener("abort", onAbort);
    this.#entries.set(number, { channel, request, onAbort });
    clearTimeout(this.#timer);
    this.send(frame);
    return channel.response;
  }

  send(frame: ClientFrame): void {
    if (this.#ws.readyState === this.#ws.OPEN) this.#ws.send(JSON.stringify(frame));
  }

  cancel(number: number, reason: unknown): void {
    const channel = this.#remove(number);
    if (channel === undefined) return;
    channel.fail(reason);
    this.send({ type: "end", channel: number });
    // A reader that gives up on a silent stream must not reopen it on the same dead socket.
    if (performance.now() - this.#heardAtMs > SILENCE_MS) this.close();
  }

  /** Ends all channels, whose readers then reconnect. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    PAGE.removeEventListener?.("offline", this.#close);
    this.#settle(false);
    for (const number of this.#entries.keys()) this.#remove(number)?.end();
    clearTimeout(this.#timer);
    this.#ws.close();
  }

  #receive(data: ArrayBuffer | string): void {
    this.#heardAtMs = performance.now();
    if (typeof data !== "string") {
      const entry = this.#entries.get(new DataView(data).getUint32(0));
      entry?.channel.take(new Uint8Array(data, CHANNEL_NUMBER_BYTES));
      return;
    }
    const frame = JSON.parse(data) as GatewayFrame;
    const entry = this.#entries.get(frame.channel);
    if (entry === undefined) return;
    if (frame.type === "head") entry.channel.answer(frame);
    if (frame.type === "end" || frame.body !== undefined) this.#remove(frame.channel)?.end();
    else entry.request.onUplink?.((text) => this.#sendText(frame.channel, text));
  }

  #sendText(channel: number, text: string): void {
    if (!this.#entries.has(channel)) return;
    const frame: ClientFrame = { type: "message", channel, text };
    if (!fits(frame)) throw new RangeError(`a message may have at most ${FRAME_BYTES_MAX} bytes`);
    if (this.#ws.bufferedAmount > UNSENT_BYTES_MAX) this.close();
    else this.send(frame);
  }

  #remove(number: number): SocketChannel | undefined {
    const entry = this.#entries.get(number);
    if (entry === undefined) return undefined;
    this.#entries.delete(number);
    entry.request.signal.removeEventListener("abort", entry.onAbort);
    if (this.#entries.size === 0) this.#linger();
    return entry.channel;
  }

  #linger(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.close(), this.#lingerMs);
  }
}

function fits(frame: ClientFrame): boolean {
  return new TextEncoder().encode(JSON.stringify(frame)).length <= FRAME_BYTES_MAX;
}
