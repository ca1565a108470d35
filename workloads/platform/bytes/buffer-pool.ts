// Large buffers that are used again. New memory costs a page fault for every 4 KiB: a MiB that is
// written to for the first time takes longer than copying it.

/** Below this, new memory comes from a slab that is warm anyway. */
const LARGE_BYTES = 32 << 10;
/** Kept for later at most. */
const FREE_BYTES_MAX = 64 << 20;

/** Lends buffers. A buffer that does not come back is left to the garbage collector. */
export class BufferPool {
  readonly #free = new Map<number, Buffer[]>();
  readonly #lent = new WeakSet<ArrayBufferLike>();
  #freeBytes = 0;

  /** A buffer with anything in it. */
  take(lengthBytes: number): Buffer {
    if (lengthBytes < LARGE_BYTES) return Buffer.allocUnsafe(lengthBytes);
    const capacity = capacityFor(lengthBytes);
    const kept = this.#free.get(capacity)?.pop();
    if (kept !== undefined) this.#freeBytes -= capacity;
    const whole = kept ?? Buffer.allocUnsafeSlow(capacity);
    this.#lent.add(whole.buffer);
    return whole.subarray(0, lengthBytes);
  }

  /** Makes {@link give} ignore a buffer that may still be read after its owner is done with it. */
  forget(bytes: Uint8Array): void {
    this.#lent.delete(bytes.buffer);
  }

  /** Takes back a buffer that nothing reads or writes any more; ignores those it has not lent. */
  give(bytes: Uint8Array): void {
    const { buffer } = bytes;
    if (!this.#lent.delete(buffer)) return;
    const capacity = buffer.byteLength;
    if (this.#freeBytes + capacity > FREE_BYTES_MAX) return;
    this.#freeBytes += capacity;
    const free = this.#free.get(capacity);
    const whole = Buffer.from(buffer as ArrayBuffer);
    if (free === undefined) this.#free.set(capacity, [whole]);
    else free.push(whole);
  }
}

/** Few sizes, so that buffers fit again: powers of two and the middles between them. */
function capacityFor(lengthBytes: number): number {
  const power = 2 ** Math.ceil(Math.log2(lengthBytes));
  return lengthBytes <= power * 0.75 ? power * 0.75 : power;
}
