// Creates views of byte arrays, and gathers pieces of any size into one buffer.

/** Memory grows by this factor, so that each byte is copied about once. */
const GROWTH = 8;
const NO_BYTES = Buffer.alloc(0);

/** A Buffer over the same memory. */
export function bufferOf(bytes: Uint8Array): Buffer {
  if (Buffer.isBuffer(bytes)) return bytes;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** The piece, or a copy if the view would keep a far larger buffer alive. */
export function compacted(piece: Uint8Array): Uint8Array {
  return piece.length * GROWTH < piece.buffer.byteLength ? new Uint8Array(piece) : piece;
}

/**
 * Concatenates pieces. A single piece stays a view. Several are copied into one buffer, so that a
 * peer that sends tiny pieces costs no extra memory.
 */
export class Gathering {
  /** The buffer, whose first `#size` bytes are in use. */
  #bytes: Buffer = NO_BYTES;
  #size = 0;

  /** The number of bytes that have been gathered so far. */
  get size(): number {
    return this.#size;
  }

  /** The size of the memory that the gathered pieces keep alive. */
  get heldBytes(): number {
    return this.#size === 0 ? 0 : this.#bytes.buffer.byteLength;
  }

  /**
   * Adds a piece, which must not change afterwards. `bytesMax` is an upper bound of the total size.
   */
  add(piece: Uint8Array, bytesMax: number): void {
    if (piece.length === 0) return;
    const start = this.#size;
    this.#size += piece.length;
    if (start === 0) {
      this.#bytes = bufferOf(piece);
      return;
    }
    if (this.#size > this.#bytes.length) {
      const room = Math.max(this.#size, Math.min(bytesMax, start * GROWTH));
      const bytes = Buffer.allocUnsafeSlow(room);
      this.#bytes.copy(bytes, 0, 0, start);
      this.#bytes = bytes;
    }
    this.#bytes.set(piece, start);
  }

  /** Returns all gathered bytes and empties the buffer. */
  take(): Buffer {
    const whole = this.#bytes.subarray(0, this.#size);
    this.#bytes = NO_BYTES;
    this.#size = 0;
    return whole;
  }
}
