// Arrays for bytes that are soon somewhere else: keys, records and answers on their way to a log or
// a socket. V8 gives an array of more than 64 bytes memory of its own, and a smaller one as soon as
// a view of it is taken. That costs a microsecond, and the collector another one. These lie side by
// side in memory that is shared.

/** Bytes that are shared out before there are new ones. */
const SHARED_BYTES = 16 * 1024;
/** Larger arrays have memory of their own: they are worth it, and would leave much of it unused. */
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
 * As many zeros. A short array that is kept for long keeps 16 KiB with it: make it with `new
 * Uint8Array` instead.
 */
export function shortLivedBytes(length: number): Uint8Array<ArrayBuffer> {
  return length > SHORT_BYTES_MAX ? new Uint8Array(length) : MEMORY.take(length);
}

/** The same bytes, which no other code changes. As short-lived as {@link shortLivedBytes}. */
export function shortLivedCopy(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const copy = shortLivedBytes(bytes.byteLength);
  copy.set(bytes);
  return copy;
}
