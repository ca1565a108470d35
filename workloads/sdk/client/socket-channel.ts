// One request on a WebSocket, which the rest of the client sees as a `Response`.
import type { ClientFrame, HeadFrame } from "#api/workload/oaas/calls/socket.ts";
import { CREDIT_BYTES } from "#api/workload/oaas/calls/socket.ts";

/** Consumed bytes are reported in steps of this size, so that small events need no frame back. */
const REPORT_BYTES = CREDIT_BYTES / 4;

/** What a channel needs from its socket. */
export interface ChannelOwner {
  send(frame: ClientFrame): void;
  /** Ends the channel, because its reader has left. */
  cancel(channel: number, reason: unknown): void;
}

/** The response of one channel. It buffers at most the channel's credit and one more event. */
export class SocketChannel {
  readonly response: Promise<Response>;
  readonly #owner: ChannelOwner;
  readonly #number: number;
  #resolve!: (response: Response) => void;
  #reject!: (reason: unknown) => void;
  /** Set by a head without a body; reset when the stream is closed. */
  #stream: ReadableStreamDefaultController<Uint8Array> | undefined;
  /** The bytes since the last read. The next read gets them all, so a watch can skip results. */
  readonly #backlog: Uint8Array[] = [];
  /** Set by a read that finds no backlog; reset by the next bytes. */
  #isAwaited = false;
  #unreportedBytes = 0;

  constructor(owner: ChannelOwner, number: number) {
    this.#owner = owner;
    this.#number = number;
    this.response = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  answer({ status, headers, body }: HeadFrame): void {
    this.#resolve(new Response(body ?? this.#openStream(), { status, headers }));
  }

  take(bytes: Uint8Array): void {
    if (this.#isAwaited) this.#hand(bytes);
    else this.#backlog.push(bytes);
  }

  /** Ends the body after the bytes that have arrived, or rejects if there is no response yet. */
  end(): void {
    this.#reject(new Error("the WebSocket has closed"));
    if (this.#backlog.length > 0) this.#stream?.enqueue(joined(this.#backlog.splice(0)));
    this.#stream?.close();
    this.#stream = undefined;
  }

  /** Fails the response or its body at once. */
  fail(reason: unknown): void {
    this.#reject(reason);
    this.#stream?.error(reason);
    this.#stream = undefined;
  }

  #openStream(): ReadableStream<Uint8Array> {
    return new ReadableStream<Uint8Array>(
      {
        start: (stream) => void (this.#stream = stream),
        pull: () => {
          if (this.#backlog.length === 0) this.#isAwaited = true;
          else this.#hand(joined(this.#backlog.splice(0)));
        },
        cancel: (reason: unknown) => this.#owner.cancel(this.#number, reason),
      },
      { highWaterMark: 0 },
    );
  }

  #hand(bytes: Uint8Array): void {
    this.#isAwaited = false;
    this.#stream?.enqueue(bytes);
    this.#unreportedBytes += bytes.length;
    if (this.#unreportedBytes < REPORT_BYTES) return;
    this.#owner.send({ type: "credit", channel: this.#number, bytes: this.#unreportedBytes });
    this.#unreportedBytes = 0;
  }
}

function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}
