import type { FieldList } from "./hpack/index.ts";
import { UnsentQueue, type Unsent } from "./unsent.ts";

/**
 * Receives the events of a stream. Its methods must not throw.
 *
 * A client gets either `end` or `gone`, once. A server gets `end` when it has the whole request,
 * and `gone`, before or after that, if the client no longer waits for the answer. No event follows
 * `gone`, {@link Stream.reset}, or the sending of a server's complete answer.
 */
export interface StreamListener {
  /** Receives a header list after the one that opened the stream: response headers or trailers. */
  fields?(fields: FieldList): void;
  /**
   * Receives body data as a view of the receive buffer. Copy it before keeping a small part for
   * long.
   */
  data(bytes: Uint8Array): void;
  /** Called when the peer has sent its whole message. */
  end(): void;
  /** Called when the stream is reset with this code; undefined if the connection is gone. */
  gone(code: number | undefined): void;
  /** Called when all output that waited for the peer's window has been sent. */
  drained?(): void;
  /**
   * Called once both sides know that the connection will end after its last stream. Long-running
   * streams should end. The peer sent any later data in the knowledge of the shutdown.
   */
  closing?(): void;
}

/** The operations that a stream needs from its connection. */
export interface StreamHost {
  send(stream: Stream, item: Unsent): void;
  reset(stream: Stream, code: number): void;
  renew(stream: Stream): void;
  readonly load: { setServed(stream: Stream, isServed: boolean): void };
}

/**
 * One stream of a connection (RFC 9113, 5): its user's operations and the connection's state.
 *
 * Output is dropped once the stream has ended or is closed.
 */
export class Stream {
  readonly id: number;
  readonly #host: StreamHost;
  /** The client's IP address, or empty. A server's driver sets it before it hands the stream on. */
  peerAddress = "";

  // This field and the following ones are managed by the connection.
  listener: StreamListener | undefined;
  /** Whether the peer's END_STREAM has arrived. */
  remoteEnded = false;
  /** Whether this side has sent its END_STREAM. */
  localEnded = false;
  closed = false;
  /** The bytes that we may send now. Negative if the peer has shrunk its initial window. */
  sendWindow: number;
  readonly unsent = new UnsentQueue();
  /** The bytes that the peer may send now. */
  receiveWindow: number;
  /** Bytes that were consumed but not yet returned to the peer in a WINDOW_UPDATE. */
  usedBytes = 0;
  isHeld = false;
  /** The declared `content-length` minus the bytes received. */
  missingBytes: number | undefined;
  /** Whether the message's initial header fields have arrived. */
  hasHead: boolean;
  /** `isServed` and `costBytes` are maintained by stream-load.ts. */
  isServed = false;
  costBytes = 0;
  #ending = false;

  constructor(
    id: number,
    parts: {
      readonly host: StreamHost;
      readonly sendWindow: number;
      readonly receiveWindow: number;
      readonly hasHead: boolean;
    },
  ) {
    this.id = id;
    this.#host = parts.host;
    this.sendWindow = parts.sendWindow;
    this.receiveWindow = parts.receiveWindow;
    this.hasHead = parts.hasHead;
  }

  /** False once our side has ended its message, or the stream is closed. */
  get isWritable(): boolean {
    return !this.#ending && !this.closed;
  }

  /** The number of bytes that are queued until the peer accepts more data. */
  get unsentBytes(): number {
    return this.unsent.bytes;
  }

  /** Sends a field block: the head of a response, or trailers (`isEnd`). */
  sendFields(block: Uint8Array, isEnd: boolean): void {
    if (!this.isWritable) return;
    this.#ending = isEnd;
    this.#host.send(this, { kind: "fields", bytes: block, isEnd });
  }

  /** Sends data. The caller must not modify the bytes afterwards. */
  send(bytes: Uint8Array, isEnd = false): void {
    if (!this.isWritable) return;
    this.#ending = isEnd;
    this.#host.send(this, { kind: "data", bytes, isEnd });
  }

  /** Aborts the stream in both directions. The listener gets no further events. */
  reset(code: number): void {
    if (!this.closed) this.#host.reset(this, code);
  }

  /** Records whether a server is carrying out the request. The end of the response resets it. */
  setServed(isServed: boolean): void {
    if (this.isWritable) this.#host.load.setServed(this, isServed);
  }

  /** Applies backpressure: from now on, the peer may send at most one more flow-control window. */
  hold(): void {
    this.isHeld = true;
  }

  /** Ends the backpressure of {@link Stream.hold}. */
  release(): void {
    if (!this.isHeld) return;
    this.isHeld = false;
    this.#host.renew(this);
  }
}
