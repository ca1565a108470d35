import type { GatewayFrame, OpenFrame } from "#api/workload/oaas/calls/socket.ts";
import { CREDIT_BYTES } from "#api/workload/oaas/calls/socket.ts";
import type { HeaderSource } from "#workloads/core/net/rest/index.ts";
import type { BodyResult } from "#workloads/platform/bytes/index.ts";

import { splitTarget, type Exchange, type ResponseStream } from "../serve/exchange.ts";

/** What a channel needs from its socket. */
export interface ChannelHost {
  /** The headers of the handshake that apply to every channel. */
  readonly headers: HeaderSource;
  readonly peerAddress: string;
  /** Whether the socket's buffer is full. */
  readonly isFull: boolean;
  send(frame: GatewayFrame): void;
  sendData(channel: number, bytes: Uint8Array): void;
  /** Frees the number of a channel that has ended. */
  forget(channel: number): void;
  /** Called with an exception of the handler. */
  onFault(cause: unknown): void;
}

/** One request on a WebSocket, and its response. The channel is its own response stream. */
export class Channel implements Exchange, ResponseStream {
  readonly method = "POST";
  readonly path: string;
  readonly query: string;
  readonly headers: HeaderSource;
  readonly peerAddress: string;
  readonly #host: ChannelHost;
  readonly #number: number;
  /** Emptied when it is read, because a channel can stay open for days. */
  #body: string;
  /**
   * - asked: the request has no answer yet.
   * - streaming: the head was sent, and the body goes on.
   * - ended: either side has ended the channel, and nothing more is sent.
   */
  #state: "asked" | "streaming" | "ended" = "asked";
  /** Writes lower it, and the client's reports raise it. The last write may overdraw it. */
  #creditBytes = CREDIT_BYTES;
  #onDrained: (() => void) | undefined;
  #onMessage: ((text: string) => void) | undefined;
  readonly #onGone: (() => void)[] = [];

  constructor(host: ChannelHost, frame: OpenFrame) {
    const { path, query } = splitTarget(frame.path);
    this.path = path;
    this.query = query;
    this.headers = { ...frame.headers, ...host.headers };
    this.peerAddress = host.peerAddress;
    this.#host = host;
    this.#number = frame.channel;
    this.#body = frame.body;
  }

  get isBusy(): boolean {
    return this.#creditBytes <= 0 || this.#host.isFull;
  }

  readBody(bytesMax: number, done: (result: BodyResult) => void): void {
    const bytes = Buffer.from(this.#body);
    this.#body = "";
    if (this.#state !== "asked") done({ kind: "gone" });
    else done(bytes.length > bytesMax ? { kind: "too-large" } : { kind: "body", bytes });
  }

  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    given: Uint8Array | string = "",
  ): void {
    if (this.#state !== "asked") return;
    const body = typeof given === "string" ? given : Buffer.from(given).toString();
    this.#finish({ type: "head", channel: this.#number, status, headers, body });
  }

  openStream(
    headers: Readonly<Record<string, string>>,
    onDrained: () => void,
  ): ResponseStream | undefined {
    if (this.#state !== "asked") return undefined;
    this.#state = "streaming";
    this.#onDrained = onDrained;
    this.#host.send({ type: "head", channel: this.#number, status: 200, headers });
    return this;
  }

  onGone(listener: () => void): void {
    this.#onGone.push(listener);
  }

  onMessage(listener: (text: string) => void): void {
    this.#onMessage = listener;
  }

  write(bytes: Uint8Array): void {
    if (this.#state !== "streaming") return;
    this.#creditBytes -= bytes.length;
    this.#host.sendData(this.#number, bytes);
  }

  end(bytes?: Uint8Array): void {
    if (bytes !== undefined) this.write(bytes);
    if (this.#state === "streaming") this.#finish({ type: "end", channel: this.#number });
  }

  /** Bytes in the socket's buffer cannot be dropped, because other channels' frames follow them. */
  abort(): void {
    this.end();
  }

  /** Takes the client's report that it has consumed these bytes. */
  credit(bytes: number): void {
    const wasBusy = this.isBusy;
    this.#creditBytes = Math.min(this.#creditBytes + bytes, CREDIT_BYTES);
    if (wasBusy) this.drained();
  }

  /** Tells the handler if the channel, which was busy, can be written again. */
  drained(): void {
    if (this.#state === "streaming" && !this.isBusy) this.run(() => this.#onDrained?.());
  }

  /** Takes a text of the client. */
  deliver(text: string): void {
    this.run(() => this.#onMessage?.(text));
  }

  /** Called when the client has ended the channel, or the socket has closed. */
  gone(): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    this.#host.forget(this.#number);
    for (const listener of this.#onGone) this.run(listener);
  }

  /** Runs handler code, so that an exception ends only this channel. */
  run(work: () => void): void {
    try {
      work();
    } catch (cause: unknown) {
      this.#host.onFault(cause);
      this.respond(500, {});
      if (this.#state === "streaming") this.#host.send({ type: "end", channel: this.#number });
      this.gone();
    }
  }

  #finish(frame: GatewayFrame): void {
    this.#state = "ended";
    this.#host.forget(this.#number);
    this.#host.send(frame);
  }
}
