// Allocates arrays for short-lived bytes, such as keys, records and responses on their way to a log
// or a socket. V8 gives an array its own buffer if it has more than 64 bytes, or as soon as a view
// of it is taken. That costs a microsecond, and collecting it costs another. These arrays are
// instead slices of one shared buffer.

/** Size of the shared buffer from which small arrays are cut. A full buffer is replaced. */
const SHARED_BYTES = 16 * 1024;
/**
 * Larger arrays get their own buffer: the allocation pays off, and they would waste much of the
 * shared one.
 */
const SHORT_BYTES_MAX = 2048;

class SharedMemory {
  #memory = new ArrayBuffer(SHARED_BYTES);
  #given = 0;

  take(length: number): Uint8Array<ArrayBuffer> {
    if (this.#given + length > SHARED_BYTES) {
      this.#memory = new ArrayBuffer(SHARED_BYTES);
      this.#given = 0;
    }
    const bytes = new Uint8Array(this.#memory, this.#given, length);
    this.#given += length;
    return bytes;
  }
}

const MEMORY = new SharedMemory();

/**
 * Allocates `length` zero bytes. A short array keeps its 16 KiB buffer alive, so use `new
 * Uint8Array` for one that is kept for long.
 */
export function shortLivedBytes(length: number): Uint8Array<ArrayBuffer> {
  return length > SHORT_BYTES_MAX ? new Uint8Array(length) : MEMORY.take(length);
}

/** A private copy of `bytes`, allocated by {@link shortLivedBytes}. */
export function shortLivedCopy(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const copy = shortLivedBytes(bytes.byteLength);
  copy.set(bytes);
  return copy;
}
