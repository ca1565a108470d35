import { ropeBytes } from "#api/base/index.ts";
import { encodeFields } from "#workloads/core/net/http2/index.ts";

import { afterRunningFor } from "../clock/index.ts";
import { ClientCall, frameMessage } from "../grpc/index.ts";
import type { DialTarget } from "../http2/index.ts";
import { dial, Http2Transport } from "../http2/index.ts";
import type { FrameSink } from "./outbox.ts";

/** Where a gRPC message says how long it is. */
const LENGTH_AT = 1;
const EMPTY = new Uint8Array(0);

/** What the user of a channel hears. Nothing after {@link Channel.close}. */
export interface ChannelListener {
  ready(): void;
  /** Something came from the peer, whatever it was. */
  heard(): void;
  /** One message of the stream. */
  message(frame: Buffer): void;
  /** The peer ends: it answers what it has, and takes no more. */
  leaving(): void;
  /** The connection or its stream has ended, and why. Once. */
  gone(why: string): void;
}

/**
 * One connection of a link's lane and the stream on it. It is ready when the peer has spoken: a
 * kernel accepts connections also for a program that does not run.
 *
 * It never connects again.
 */
export class Channel {
  readonly #target: DialTarget;
  readonly #path: string;
  readonly #listener: ChannelListener;
  readonly #timer: NodeJS.Timeout;
  #transport: Http2Transport | undefined;
  #state: "connecting" | "ready" | "gone" = "connecting";
  #call: ClientCall | undefined;

  /** Connects after `delayMs`, and gives up when that takes longer than `connectMs`. */
  constructor(
    about: {
      readonly target: DialTarget;
      /** Of the method whose stream is opened. */
      readonly path: string;
      readonly delayMs: number;
      readonly connectMs: number;
    },
    listener: ChannelListener,
  ) {
    this.#target = about.target;
    this.#path = about.path;
    this.#listener = listener;
    this.#timer = setTimeout(() => this.#connect(about.connectMs), about.delayMs);
  }

  /** Whether a stream can be opened now. */
  get isReady(): boolean {
    return this.#state === "ready" && !this.isGone;
  }

  /** Whether no stream can be opened any more: a peer that ends says so before it does. */
  get isGone(): boolean {
    return this.#state === "gone" || this.#transport?.connection.isOpen === false;
  }

  /** Asks for a sign of life, which the peer gives also while it reads no messages. */
  ping(): void {
    this.#transport?.connection.ping();
  }

  /** Opens the stream of a channel that is ready; answers where its frames go. */
  open(): FrameSink {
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
      ended: ({ message }) => this.#end(message === "" ? "the peer ended the stream" : message),
      drained: () => onDrained(),
      closing: () => this.#listener.leaving(),
    });
    const fields = encodeFields([
      ...[":method", "POST", ":scheme", tls === undefined ? "http" : "https"],
      ...[":path", this.#path, ":authority", address],
      ...["te", "trailers", "content-type", "application/grpc"],
    ]);
    const stream = transport?.connection.open(fields, call);
    call.stream = stream;
    this.#call = call;
    return {
      write: (frame) => {
        const [first = EMPTY, ...rest] = frame;
        const head = frameMessage(first);
        head.writeUInt32BE(ropeBytes(frame), LENGTH_AT);
        for (const part of [head, ...rest]) stream?.send(part);
        return stream?.unsentBytes === 0;
      },
      once: (_event, listener) => (onDrained = listener),
    };
  }

  /** Cuts the connection. */
  close(): void {
    if (this.#state === "gone") return;
    this.#state = "gone";
    clearTimeout(this.#timer);
    this.#call?.cancel();
    this.#transport?.close();
  }

  #connect(connectMs: number): void {
    const socket = dial(this.#target).unref();
    const transport = new Http2Transport(socket, {
      role: "client",
      isBatched: true,
      onSettings: () => {
        late.stop();
        if (this.#state !== "connecting") return;
        this.#state = "ready";
        this.#listener.ready();
      },
      onHeard: () => {
        if (this.#state === "ready") this.#listener.heard();
      },
      onClose: (problem) => {
        late.stop();
        this.#end(problem ?? "the connection was closed");
      },
    });
    const late = afterRunningFor(connectMs, () => {
      if (this.#state === "connecting") transport.destroy("no connection in time");
    });
    this.#transport = transport;
  }

  #end(why: string): void {
    if (this.#state === "gone") return;
    this.close();
    this.#listener.gone(why);
  }
}
