import { ropeBytes } from "#api/base/index.ts";
import { encodeFields } from "#workloads/core/net/http2/index.ts";

import { afterRunningFor } from "../clock/index.ts";
import { ClientCall, frameMessage } from "../grpc/index.ts";
import { dial, Http2Transport, type DialTarget } from "../http2/index.ts";
import type { FrameSink } from "./outbox.ts";

/** Offset of the length field in the 5-byte prefix of a gRPC message. */
const LENGTH_OFFSET = 1;
const EMPTY = new Uint8Array(0);

/** Receives the events of a channel. No method is called after {@link Channel.close}. */
export interface ChannelListener {
  /** The peer's HTTP/2 SETTINGS have arrived, so the stream can be opened. */
  ready(): void;
  /** Data of any kind has arrived from the peer, which shows that the peer is alive. */
  activity(): void;
  /** Delivers one gRPC message of the stream. */
  message(frame: Buffer): void;
  /** The peer is shutting down: it answers the calls it has received and accepts no new ones. */
  draining(): void;
  /** The connection or its stream has ended for the given reason. Called at most once. */
  closed(why: string): void;
}

/**
 * One HTTP/2 connection of a lane and the single gRPC stream on it. A channel never reconnects; the
 * lane creates a new one.
 *
 * A channel is ready only when the peer has sent its SETTINGS. A TCP handshake is not enough,
 * because the kernel also accepts connections for a process that is stalled.
 */
export class Channel {
  readonly #target: DialTarget;
  readonly #path: string;
  readonly #listener: ChannelListener;
  readonly #dialTimer: NodeJS.Timeout;
  #transport: Http2Transport | undefined;
  /**
   * The state of the connection, which only moves forward.
   *
   * - `connecting`: the channel waits for the dial delay or for the peer's SETTINGS.
   * - `ready`: the SETTINGS have arrived, and the stream can be opened.
   * - `closed`: `close` was called, by the lane or after a failure.
   */
  #state: "connecting" | "ready" | "closed" = "connecting";
  #call: ClientCall | undefined;

  /** Dials after `delayMs`, and closes the channel if it is not ready `connectMs` later. */
  constructor(
    options: {
      readonly target: DialTarget;
      /** The HTTP/2 path of the gRPC method that `open` calls. */
      readonly path: string;
      readonly delayMs: number;
      readonly connectMs: number;
    },
    listener: ChannelListener,
  ) {
    this.#target = options.target;
    this.#path = options.path;
    this.#listener = listener;
    this.#dialTimer = setTimeout(() => this.#connect(options.connectMs), options.delayMs);
  }

  /** True if the stream can be opened now. */
  get isReady(): boolean {
    return this.#state === "ready" && !this.isClosed;
  }

  /** True if no stream can be opened any more: the connection is closed or is shutting down. */
  get isClosed(): boolean {
    return this.#state === "closed" || this.#transport?.connection.isOpen === false;
  }

  /** Sends an HTTP/2 PING, which the peer answers even while it is not reading messages. */
  ping(): void {
    this.#transport?.connection.ping();
  }

  /** Opens the stream and returns its write side. The channel must be ready. */
  open(metadata: readonly string[] = []): FrameSink {
    const { address, tls } = this.#target;
    const transport = this.#transport;
    const host = {
      isConnected: true,
      get problem() {
        return transport?.problem ?? "the connection was closed";
      },
    };
    let onDrained = (): void => undefined;
    const call = new ClientCall(host, {
      message: (frame) => this.#listener.message(frame),
      ended: ({ message }) =>
        this.#closeAndNotify(message === "" ? "the peer ended the stream" : message),
      drained: () => onDrained(),
      closing: () => this.#listener.draining(),
    });
    const fields = encodeFields([
      ...[":method", "POST", ":scheme", tls === undefined ? "http" : "https"],
      ...[":path", this.#path, ":authority", address],
      ...["te", "trailers", "content-type", "application/grpc"],
      ...metadata,
    ]);
    const stream = transport?.connection.open(fields, call);
    call.stream = stream;
    this.#call = call;
    return {
      write: (frame) => {
        const [first = EMPTY, ...rest] = frame;
        const head = frameMessage(first);
        head.writeUInt32BE(ropeBytes(frame), LENGTH_OFFSET);
        for (const part of [head, ...rest]) stream?.send(part);
        return stream?.unsentBytes === 0;
      },
      once: (_event, listener) => (onDrained = listener),
    };
  }

  /** Cancels the stream and closes the connection without notifying the listener. */
  close(): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    clearTimeout(this.#dialTimer);
    this.#call?.cancel();
    this.#transport?.close();
  }

  #connect(connectMs: number): void {
    const socket = dial(this.#target).unref();
    const transport = new Http2Transport(socket, {
      role: "client",
      isBatched: true,
      onSettings: () => {
        connectTimeout.stop();
        if (this.#state !== "connecting") return;
        this.#state = "ready";
        this.#listener.ready();
      },
      onHeard: () => {
        if (this.#state === "ready") this.#listener.activity();
      },
      onClose: (problem) => {
        connectTimeout.stop();
        this.#closeAndNotify(problem ?? "the connection was closed");
      },
    });
    const connectTimeout = afterRunningFor(connectMs, () => {
      if (this.#state === "connecting") transport.destroy("no connection in time");
    });
    this.#transport = transport;
  }

  #closeAndNotify(why: string): void {
    if (this.#state === "closed") return;
    this.close();
    this.#listener.closed(why);
  }
}
