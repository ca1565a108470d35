// Splits a byte stream into frames (RFC 9113, 4.1), wherever its chunks end. DATA frames are not
// reassembled: each part that arrives is delivered as a frame of its own.
import { FRAME_HEAD_BYTES, Flag, FrameType } from "./protocol.ts";

/** Receives one frame. `payload` is a view of the received bytes. */
export type OnFrame = (type: number, flags: number, id: number, payload: Uint8Array) => void;

/** A DATA frame that has been received only in part. */
interface Begun {
  readonly flags: number;
  readonly id: number;
  readonly missingBytes: number;
}

/** Estimated memory of a received chunk besides its bytes. */
const CHUNK_BYTES = 256;

/** Estimated memory that a view keeps alive. */
export function retainedBytes(view: Uint8Array): number {
  return view.buffer.byteLength + CHUNK_BYTES;
}

/** Splits received bytes into frames. It buffers at most one incomplete frame. */
export class FrameReader {
  readonly #payloadBytesMax: number;
  #chunks: Uint8Array[] = [];
  #size = 0;
  #heldBytes = 0;
  #begun: Begun | undefined;

  constructor(payloadBytesMax: number) {
    this.#payloadBytesMax = payloadBytesMax;
  }

  /** Estimated memory of the unfinished frame. */
  get heldBytes(): number {
    return this.#size === 0 ? 0 : this.#heldBytes;
  }

  /**
   * Delivers every complete frame while `goesOn` returns true. Returns "too-large" at the header of
   * a frame over the limit, after which the reader is unusable.
   */
  push(chunk: Uint8Array, onFrame: OnFrame, goesOn: () => boolean): "ok" | "too-large" {
    let bytes = chunk;
    if (this.#size > 0) {
      this.#chunks.push(chunk);
      this.#size += chunk.length;
      this.#heldBytes += retainedBytes(chunk);
      if (this.#size < this.#needed()) return "ok";
      bytes = concat(this.#chunks);
      this.#chunks = [];
      this.#size = 0;
    }
    let at = this.#begun === undefined ? 0 : this.#data(this.#begun, bytes, onFrame);
    while (bytes.length - at >= FRAME_HEAD_BYTES && goesOn()) {
      const length = uint24(bytes, at);
      if (length > this.#payloadBytesMax) return "too-large";
      const start = at + FRAME_HEAD_BYTES;
      const type = bytes[start - 6] ?? 0;
      const flags = bytes[start - 5] ?? 0;
      const id = uint32(bytes, start - 4) & 0x7fff_ffff;
      if (bytes.length < start + length) {
        if (type !== FrameType.data || (flags & Flag.padded) !== 0) break;
        const begun = { flags, id, missingBytes: length };
        at = start + this.#data(begun, bytes.subarray(start), onFrame);
        break;
      }
      at = start + length;
      onFrame(type, flags, id, bytes.subarray(start, at));
    }
    if (at < bytes.length) {
      this.#chunks = [at === 0 ? bytes : bytes.subarray(at)];
      this.#size = bytes.length - at;
      this.#heldBytes = retainedBytes(bytes);
    }
    return "ok";
  }

  /** Delivers the available part of a DATA frame, and returns its length. */
  #data({ flags, id, missingBytes }: Begun, bytes: Uint8Array, onFrame: OnFrame): number {
    const isWhole = bytes.length >= missingBytes;
    const part = isWhole ? bytes.subarray(0, missingBytes) : bytes;
    this.#begun = isWhole ? undefined : { flags, id, missingBytes: missingBytes - part.length };
    if (part.length > 0) onFrame(FrameType.data, isWhole ? flags : Flag.none, id, part);
    return part.length;
  }

  /** The size of the unfinished frame, or of a frame header if that is still incomplete. */
  #needed(): number {
    const [first] = this.#chunks;
    if (first === undefined || first.length < FRAME_HEAD_BYTES) return FRAME_HEAD_BYTES;
    return FRAME_HEAD_BYTES + uint24(first, 0);
  }
}

/** Reads an unsigned big-endian 32-bit integer. */
export function uint32(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] ?? 0) * 0x100_0000 +
    (((bytes[at + 1] ?? 0) << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0))
  );
}

function uint24(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
}

/** Concatenates the parts into one array. */
export function concat(parts: readonly Uint8Array[]): Uint8Array {
  let size = 0;
  for (const part of parts) size += part.length;
  const whole = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
