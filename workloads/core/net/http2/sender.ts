import type { FrameWriter } from "./frame-writer.ts";
import { DEFAULT_WINDOW_BYTES, Flag, FrameType, INT31_MAX } from "./protocol.ts";
import { INITIAL_SETTINGS, type PeerSettings } from "./settings.ts";
import type { Stream } from "./stream.ts";
import type { Unsent } from "./unsent.ts";

/**
 * The sending half of a connection. It observes the peer's flow control windows (RFC 9113, 5.2),
 * and serves waiting streams round-robin, one frame each.
 */
export class Sender {
  readonly #writer: FrameWriter;
  readonly #onEnd: (stream: Stream) => void;
  readonly #waiting = new Set<Stream>();
  #window = DEFAULT_WINDOW_BYTES;
  #isHeld = false;
  #isPumping = false;
  peer: PeerSettings = INITIAL_SETTINGS;
  /** The number of data bytes sent to the peer so far. */
  sentBytes = 0;

  /** `onEnd` is called for every stream whose last frame has been written. */
  constructor(writer: FrameWriter, onEnd: (stream: Stream) => void) {
    this.#writer = writer;
    this.#onEnd = onEnd;
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** The number of bytes that are waiting to be sent to the peer. */
  get unsentBytes(): number {
    let bytes = 0;
    for (const stream of this.#waiting) bytes += stream.unsentBytes;
    return bytes;
  }

  /** Writes the item at once if the windows allow, and otherwise queues it. */
  send(stream: Stream, item: Unsent): void {
    // Fields wait only behind their own stream's data, because HPACK blocks must stay in order.
    const isFree = stream.unsent.isEmpty && (item.kind === "fields" || !this.#isHeld);
    if (isFree && this.#fits(stream, item)) {
      this.#write(stream, item);
      return;
    }
    stream.unsent.add(item);
    this.#waiting.add(stream);
    if (isFree) this.#pump();
  }

  /** Discards the queued output of a closed stream. */
  drop(stream: Stream): void {
    stream.unsent.clear();
    this.#waiting.delete(stream);
  }

  /** Pauses or resumes sending. While paused, data waits here instead of in the transport. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    this.#pump();
  }

  /** Enlarges the connection's send window. Returns false if it overflows. */
  widen(bytes: number): boolean {
    this.#window += bytes;
    if (this.#window > INT31_MAX) return false;
    this.#pump();
    return true;
  }

  /** Enlarges a stream's send window. Returns false if it overflows. */
  widenStream(stream: Stream, bytes: number): boolean {
    stream.sendWindow += bytes;
    if (stream.sendWindow > INT31_MAX) return false;
    if (this.#waiting.has(stream)) this.#pump();
    return true;
  }

  #fits(stream: Stream, { kind, bytes }: Unsent): boolean {
    if (kind === "fields" || bytes.length === 0) return true;
    return (
      bytes.length <= this.peer.frameBytesMax &&
      bytes.length <= stream.sendWindow &&
      bytes.length <= this.#window
    );
  }

  /** Sends one frame of each waiting stream in turn, until none can continue. */
  #pump(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    for (const stream of this.#waiting) {
      if (this.#isHeld) break;
      // Round robin: a stream that has sent a frame moves to the end of the queue, and keeps that
      // place when the window opens again.
      if (this.#advance(stream) && this.#waiting.delete(stream)) this.#waiting.add(stream);
    }
    this.#isPumping = false;
  }

  /** Sends one frame of this stream. Returns false if the stream has to wait. */
  #advance(stream: Stream): boolean {
    const item = stream.unsent.first;
    if (item === undefined) return false;
    if (this.#fits(stream, item)) {
      stream.unsent.consume(item.bytes.length);
      this.#write(stream, item);
    } else {
      const room = Math.min(stream.sendWindow, this.#window, this.peer.frameBytesMax);
      if (room <= 0) return false;
      stream.unsent.consume(room);
      this.#write(stream, { kind: "data", bytes: item.bytes.subarray(0, room), isEnd: false });
    }
    if (stream.unsent.isEmpty) {
      this.#waiting.delete(stream);
      if (!stream.closed) stream.listener?.drained?.();
    }
    return true;
  }

  #write(stream: Stream, { kind, bytes, isEnd }: Unsent): void {
    if (kind === "fields") this.#writeFields(stream.id, bytes, isEnd);
    else {
      this.#writer.head(
        FrameType.data,
        isEnd ? Flag.endStream : Flag.none,
        stream.id,
        bytes.length,
      );
      this.#writer.payload(bytes);
      stream.sendWindow -= bytes.length;
      this.#window -= bytes.length;
      this.sentBytes += bytes.length;
    }
    if (!isEnd) return;
    stream.localEnded = true;
    this.#onEnd(stream);
  }

  #writeFields(id: number, block: Uint8Array, isEnd: boolean): void {
    const max = this.peer.frameBytesMax;
    const ending = isEnd ? Flag.endStream : Flag.none;
    let at = Math.min(max, block.length);
    const whole = at === block.length ? Flag.endHeaders : Flag.none;
    this.#writer.head(FrameType.headers, ending | whole, id, at);
    this.#writer.payload(whole === Flag.none ? block.subarray(0, at) : block);
    while (at < block.length) {
      const end = Math.min(at + max, block.length);
      const last = end === block.length ? Flag.endHeaders : Flag.none;
      this.#writer.head(FrameType.continuation, last, id, end - at);
      this.#writer.payload(block.subarray(at, end));
      at = end;
    }
  }
}
