// A pool of reusable buffers. New memory costs a page fault for every 4 KiB, so the first write to
// a MiB takes longer than copying it.

/** Smaller buffers are not pooled, because Node's own slab already serves them cheaply. */
const POOLED_BYTES_MIN = 4 << 10;
/** Maximum total size of the free buffers that are kept. */
const FREE_BYTES_MAX = 64 << 20;

interface Entry {
  readonly whole: Buffer;
  /** True while the buffer is lent out. `take` sets it; `give` and `forget` reset it. */
  isLent: boolean;
}

/** Lends buffers. A buffer that does not come back is left to the garbage collector. */
export class BufferPool {
  /** The free buffers, by capacity. */
  readonly #free = new Map<number, Entry[]>();
  readonly #entries = new WeakMap<ArrayBufferLike, Entry>();
  #freeBytes = 0;

  /** Returns a buffer whose content is not initialized. */
  take(lengthBytes: number): Buffer {
    if (lengthBytes < POOLED_BYTES_MIN) return Buffer.allocUnsafe(lengthBytes);
    const capacity = capacityFor(lengthBytes);
    const kept = this.#free.get(capacity)?.pop();
    if (kept !== undefined) this.#freeBytes -= capacity;
    const entry = kept ?? this.#allocate(capacity);
    entry.isLent = true;
    return lengthBytes === capacity ? entry.whole : entry.whole.subarray(0, lengthBytes);
  }

  /** Makes {@link give} ignore a buffer that may still be read after its owner is done with it. */
  forget(bytes: Uint8Array): void {
    const entry = this.#entries.get(bytes.buffer);
    if (entry !== undefined) entry.isLent = false;
  }

  /**
   * Takes back a buffer that is no longer read or written. Ignores buffers that the pool has not
   * lent.
   */
  give(bytes: Uint8Array): void {
    const entry = this.#entries.get(bytes.buffer);
    if (entry?.isLent !== true) return;
    entry.isLent = false;
    const capacity = entry.whole.byteLength;
    if (this.#freeBytes + capacity > FREE_BYTES_MAX && !this.#makeRoom(capacity)) return;
    this.#freeBytes += capacity;
    const free = this.#free.get(capacity);
    if (free === undefined) this.#free.set(capacity, [entry]);
    else free.push(entry);
  }

  /**
   * Drops free buffers of other sizes, which an earlier load has left. Returns false if there are
   * too few of them.
   */
  #makeRoom(capacity: number): boolean {
    if (capacity > FREE_BYTES_MAX) return false;
    for (const [other, free] of this.#free) {
      while (other !== capacity && free.pop() !== undefined) {
        this.#freeBytes -= other;
        if (this.#freeBytes + capacity <= FREE_BYTES_MAX) return true;
      }
    }
    return false;
  }

  #allocate(capacity: number): Entry {
    const entry = { whole: Buffer.allocUnsafeSlow(capacity), isLent: false };
    this.#entries.set(entry.whole.buffer, entry);
    return entry;
  }
}

/**
 * Rounds up to a power of two or to the midpoint between two powers. Few distinct sizes make
 * buffers reusable.
 */
function capacityFor(lengthBytes: number): number {
  const half = 1 << (31 - Math.clz32(lengthBytes - 1));
  return lengthBytes <= half * 1.5 ? half * 1.5 : half * 2;
}
