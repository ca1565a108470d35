/** Queued output of an HTTP/2 stream: body data, or header fields that must follow queued data. */
export interface Unsent {
  readonly kind: "data" | "fields";
  readonly bytes: Uint8Array;
  /** True if this item ends the stream (END_STREAM). */
  readonly isEnd: boolean;
}

/** The queue is compacted once this many items, and at least half of all items, are consumed. */
const COMPACT_AFTER_ITEMS = 64;

/**
 * The FIFO queue of an HTTP/2 stream's output that cannot be sent yet because of flow control.
 * Adding and consuming take amortised constant time, since a million small messages may be queued.
 */
export class UnsentQueue {
  #items: Unsent[] = [];
  /**
   * Index of the first item that is not fully sent. `consume` advances it; compaction and `clear`
   * reset it to 0. It equals the length of `#items` when the queue is empty.
   */
  #head = 0;
  #bytes = 0;

  /** Total size of the queued output. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#head === this.#items.length;
  }

  /** The next item to send; undefined if the queue is empty. */
  get first(): Unsent | undefined {
    return this.#items[this.#head];
  }

  add(item: Unsent): void {
    this.#items.push(item);
    this.#bytes += item.bytes.length;
  }

  /** Removes `bytes` bytes, at most the item's length, from the front of the first item. */
  consume(bytes: number): void {
    const first = this.first;
    if (first === undefined) return;
    this.#bytes -= bytes;
    if (bytes < first.bytes.length) {
      this.#items[this.#head] = { ...first, bytes: first.bytes.subarray(bytes) };
      return;
    }
    this.#head += 1;
    if (this.#head < COMPACT_AFTER_ITEMS || this.#head * 2 < this.#items.length) return;
    this.#items = this.#items.slice(this.#head);
    this.#head = 0;
  }

  clear(): void {
    this.#items = [];
    this.#head = 0;
    this.#bytes = 0;
  }
}
