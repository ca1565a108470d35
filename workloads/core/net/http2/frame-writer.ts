// Buffers outgoing frames (RFC 9113, 4.1). Small ones are packed into shared blocks of memory, so
// that a thousand answers are one write to the socket. Large payloads are passed on without a copy.
import { FRAME_HEAD_BYTES } from "./protocol.ts";

const BLOCK_BYTES = 32 * 1024;
/** Payloads of at least this size are referenced instead of copied. */
const REFERENCE_BYTES = 4 * 1024;

/** Collects frames until they are taken. */
export class FrameWriter {
  readonly #onFirst: () => void;
  #block = new Uint8Array(BLOCK_BYTES);
  /** The range of the block that has not been taken yet. */
  #start = 0;
  #end = 0;
  #pieces: Uint8Array[] = [];
  #isEmpty = true;

  /** `onFirst` is called whenever the writer changes from empty to non-empty. */
  constructor(onFirst: () => void) {
    this.#onFirst = onFirst;
  }

  /** Writes the header of a frame. Exactly `length` bytes of payload must follow. */
  head(type: number, flags: number, id: number, length: number): void {
    const at = this.#room(FRAME_HEAD_BYTES);
    const block = this.#block;
    block[at] = length >>> 16;
    block[at + 1] = length >>> 8;
    block[at + 2] = length;
    block[at + 3] = type;
    block[at + 4] = flags;
    block[at + 5] = id >>> 24;
    block[at + 6] = id >>> 16;
    block[at + 7] = id >>> 8;
    block[at + 8] = id;
  }

  /** Appends payload bytes, which must not change afterwards. */
  payload(bytes: Uint8Array): void {
    if (bytes.length >= REFERENCE_BYTES) {
      this.#seal();
      this.#pieces.push(bytes);
      return;
    }
    const at = this.#room(bytes.length);
    this.#block.set(bytes, at);
  }

  /** Writes a big-endian 32-bit number as payload. */
  uint32(value: number): void {
    const at = this.#room(4);
    this.#block[at] = value >>> 24;
    this.#block[at + 1] = value >>> 16;
    this.#block[at + 2] = value >>> 8;
    this.#block[at + 3] = value;
  }

  /** Writes a 16-bit number as payload. */
  uint16(value: number): void {
    const at = this.#room(2);
    this.#block[at] = value >>> 8;
    this.#block[at + 1] = value;
  }

  /** Returns the output since the last call, in order. The caller owns the memory. */
  take(): readonly Uint8Array[] {
    this.#seal();
    const pieces = this.#pieces;
    this.#pieces = [];
    this.#isEmpty = true;
    return pieces;
  }

  /** Reserves `length` bytes and returns their offset in the block. */
  #room(length: number): number {
    if (this.#end + length > BLOCK_BYTES) {
      this.#seal();
      this.#block = new Uint8Array(BLOCK_BYTES);
      this.#start = 0;
      this.#end = 0;
    }
    const at = this.#end;
    this.#end += length;
    if (this.#isEmpty) {
      this.#isEmpty = false;
      this.#onFirst();
    }
    return at;
  }

  #seal(): void {
    if (this.#start === this.#end) return;
    this.#pieces.push(this.#block.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}
