import type { Socket } from "node:net";

import type { WebSocket } from "ws";

import type { GatewayFrame, OpenFrame } from "#api/workload/oaas/calls/socket.ts";
import { CHANNELS_MAX, FRAME_BYTES_MAX } from "#api/workload/oaas/calls/socket.ts";
import { renderFault, restFault, type HeaderSource } from "#workloads/core/net/rest/index.ts";
import type { Reader } from "#workloads/platform/http2/index.ts";
import type { Occupant } from "#workloads/platform/incoming/index.ts";

import type { Exchange } from "../serve/exchange.ts";
import { Channel, type ChannelHost } from "./channel.ts";
import { encodeDataHead, parseFrame, requestFaultOf } from "./frames.ts";

/** The handlers that all sockets share. */
export interface ChannelHandlers {
  readonly handle: (exchange: Exchange) => void;
  /** Called with an exception of `handle` or its listeners. */
  readonly onFault: (cause: unknown) => void;
}

/** The codes of a close frame (RFC 6455, section 7.4.1). */
export const CloseCode = { normal: 1000, goingAway: 1001, violation: 1008 } as const;

/** A socket is pinged once in this many sweeps, which are a second apart. */
export const PING_SWEEPS = 15;
/** A socket whose client has sent nothing for this many sweeps, not even a pong, is cut. */
export const SILENT_SWEEPS_MAX = 60;
/** A socket that has had no channel for this many sweeps is closed. */
export const EMPTY_SWEEPS_MAX = 30;
/** Up to this size, a copy into Node's buffer pool is cheaper than a write of two buffers. */
const COPIED_BYTES_MAX = 2 * 1024;

const TOO_MANY = restFault(
  429,
  "RESOURCE_EXHAUSTED",
  `a socket may have ${CHANNELS_MAX} channels: end one, or open another socket`,
);

/** One client's WebSocket and its channels. */
export class Connection implements ChannelHost, Occupant, Reader {
  readonly headers: HeaderSource;
  readonly peerAddress: string;
  readonly #ws: WebSocket;
  readonly #socket: Socket;
  readonly #handlers: ChannelHandlers;
  readonly #channels = new Map<number, Channel>();
  #sweeps = 0;
  /** The values of `#sweeps` when the client was last heard, and when a channel last ended. */
  #heardAtSweep = 0;
  #usedAtSweep = 0;
  /** The socket's count of bytes read when its last frame was complete. */
  #pastBytes: number;

  /** `socket` is the one below `ws`. */
  constructor(ws: WebSocket, socket: Socket, headers: HeaderSource, handlers: ChannelHandlers) {
    this.headers = headers;
    this.peerAddress = socket.remoteAddress ?? "";
    this.#ws = ws;
    this.#socket = socket;
    this.#handlers = handlers;
    this.#pastBytes = socket.bytesRead;
    ws.on("message", (data: Buffer, isBinary) => this.#receive(data, isBinary));
    ws.on("pong", () => this.#hear());
    // After an error, `ws` tells the client the reason and closes the socket.
    const leave = (): void => this.#leave();
    ws.on("error", leave).on("close", leave);
    socket.on("drain", () => {
      if (ws.isPaused) ws.resume();
      for (const channel of this.#channels.values()) channel.drained();
    });
  }

  get isFull(): boolean {
    return this.#socket.writableNeedDrain;
  }

  get isBusy(): boolean {
    return this.#channels.size > 0;
  }

  /** The part of a frame that has arrived. */
  get keptBytes(): number {
    return Math.min(this.#socket.bytesRead - this.#pastBytes, FRAME_BYTES_MAX);
  }

  get unsentBytes(): number {
    return this.#socket.writableLength;
  }

  send(frame: GatewayFrame): void {
    if (this.#isOpen) this.#ws.send(JSON.stringify(frame));
  }

  /** Without compression `ws` queues nothing, so its frames and these stay in order. */
  sendData(channel: number, bytes: Uint8Array): void {
    if (!this.#isOpen) return;
    const socket = this.#socket;
    const { length } = bytes;
    if (length <= COPIED_BYTES_MAX) {
      const frame = encodeDataHead(channel, length, length);
      frame.set(bytes, frame.length - length);
      socket.write(frame);
      return;
    }
    socket.cork();
    socket.write(encodeDataHead(channel, length, 0));
    socket.write(bytes);
    socket.uncork();
  }

  forget(channel: number): void {
    this.#channels.delete(channel);
    this.#usedAtSweep = this.#sweeps;
  }

  onFault(cause: unknown): void {
    this.#handlers.onFault(cause);
  }

  /** Pings the client, and applies the timeouts. The server calls it every second. */
  sweep(): void {
    const sweeps = (this.#sweeps += 1);
    if (sweeps - this.#heardAtSweep > SILENT_SWEEPS_MAX) this.destroy();
    else if (!this.isBusy && sweeps - this.#usedAtSweep > EMPTY_SWEEPS_MAX) {
      this.close(CloseCode.normal, "the socket has no channels");
    } else if (sweeps % PING_SWEEPS === 0 && this.#isOpen) this.#ws.ping();
  }

  /** Ends all channels, and tells the client why. */
  close(code: number, reason: string): void {
    this.#ws.close(code, reason);
    this.#leave();
  }

  destroy(): void {
    this.#ws.terminate();
  }

  shed(): void {
    this.destroy();
  }

  get #isOpen(): boolean {
    return this.#ws.readyState === this.#ws.OPEN;
  }

  #hear(): void {
    this.#heardAtSweep = this.#sweeps;
    this.#pastBytes = this.#socket.bytesRead;
  }

  #receive(data: Buffer, isBinary: boolean): void {
    if (!this.#isOpen) return;
    this.#hear();
    const frame = isBinary ? "a client's frames must be text" : parseFrame(data.toString());
    if (typeof frame === "string") {
      this.close(CloseCode.violation, frame);
      return;
    }
    // A frame for an unknown channel has crossed that channel's end.
    const channel = this.#channels.get(frame.channel);
    if (frame.type === "credit") channel?.credit(frame.bytes);
    else if (frame.type === "message") channel?.deliver(frame.text);
    else if (frame.type === "end") channel?.gone();
    else if (channel === undefined) this.#open(frame);
    else this.close(CloseCode.violation, `channel ${frame.channel} is open: take a new number`);
  }

  #open(frame: OpenFrame): void {
    // Each request has an answer, so a client that does not read may not go on asking.
    if (this.isFull) this.#ws.pause();
    const channel = new Channel(this, frame);
    const fault = this.#channels.size < CHANNELS_MAX ? requestFaultOf(frame) : TOO_MANY;
    if (fault !== undefined) {
      channel.respond(fault.status, { "content-type": "application/json" }, renderFault(fault));
      return;
    }
    this.#channels.set(frame.channel, channel);
    channel.run(() => this.#handlers.handle(channel));
  }

  #leave(): void {
    for (const channel of this.#channels.values()) channel.gone();
  }
}
