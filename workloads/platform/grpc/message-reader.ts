// Cuts the body of an HTTP/2 stream into gRPC messages: one flag byte, a big-endian u32 length, the
// message (gRPC over HTTP2). Never holds more than one message over the limit's size.
import { Gathering } from "../bytes/index.ts";

/** Bytes in front of each message. */
export const MESSAGE_PREFIX_BYTES = 5;

/** The result of a {@link MessageReader}. After a reject, the reader must not be used again. */
export type MessageResult =
  | { readonly kind: "messages"; readonly messages: readonly Buffer[] }
  /** A compressed message follows `messages`. The next push returns the input after it. */
  | {
      readonly kind: "compressed";
      readonly messages: readonly Buffer[];
      readonly compressed: Buffer;
    }
  | { readonly kind: "reject"; readonly reason: "malformed" | "too-large" };

const COMPRESSED = 1;

/**
 * Splits a byte stream into gRPC messages, regardless of how the stream was chunked. A message that
 * arrived in one chunk is a view of that chunk.
 */
export class MessageReader {
  readonly #messageBytesMax: number;
  /** How many bytes of the current message's prefix have been read. */
  #prefixBytes = 0;
  #flag = 0;
  #length = 0;
  readonly #message = new Gathering();
  /** The input that arrived after a compressed message. */
  #rest: Buffer | undefined;

  constructor(messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
  }

  /** The number of buffered bytes that do not form a whole message yet. */
  get pendingBytes(): number {
    return this.#prefixBytes + this.#message.size + (this.#rest?.length ?? 0);
  }

  /** The memory that the buffered bytes keep alive. */
  get heldBytes(): number {
    return this.#message.heldBytes + (this.#rest?.buffer.byteLength ?? 0);
  }

  /** Frees the buffered bytes. The reader must not be used again. */
  drop(): void {
    if (this.#message.size > 0) this.#message.take();
    this.#rest = undefined;
  }

  push(chunk: Buffer): MessageResult {
    const bytes = this.#rest === undefined ? chunk : Buffer.concat([this.#rest, chunk]);
    this.#rest = undefined;
    const messages: Buffer[] = [];
    for (let at = 0; at < bytes.length;) {
      at = this.#readPrefix(bytes, at);
      if (this.#prefixBytes < MESSAGE_PREFIX_BYTES) break;
      if (this.#flag > COMPRESSED) return { kind: "reject", reason: "malformed" };
      if (this.#length > this.#messageBytesMax) return { kind: "reject", reason: "too-large" };
      const end = at + this.#length - this.#message.size;
      this.#message.add(bytes.subarray(at, end), this.#length);
      if (end > bytes.length) break;
      at = end;
      this.#prefixBytes = 0;
      const message = this.#message.take();
      if (this.#flag === COMPRESSED) {
        if (at < bytes.length) this.#rest = bytes.subarray(at);
        return { kind: "compressed", messages, compressed: message };
      }
      messages.push(message);
    }
    return { kind: "messages", messages };
  }

  /** Reads the missing bytes of the prefix, and returns the offset after them. */
  #readPrefix(bytes: Buffer, start: number): number {
    let at = start;
    while (this.#prefixBytes < MESSAGE_PREFIX_BYTES && at < bytes.length) {
      const byte = bytes[at] ?? 0;
      if (this.#prefixBytes === 0) [this.#flag, this.#length] = [byte, 0];
      else this.#length = this.#length * 256 + byte;
      this.#prefixBytes += 1;
      at += 1;
    }
    return at;
  }
}

/** The message with its prefix, in one buffer. */
export function frameMessage(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, MESSAGE_PREFIX_BYTES);
  return frame;
}
