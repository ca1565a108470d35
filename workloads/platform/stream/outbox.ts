import type { Rope } from "#api/base/index.ts";

/** Size limit of a frame. A single item above the limit is sent in a frame of its own. */
export const FRAME_BYTES_MAX = 256 * 1024;
const FRAME_ITEMS_MAX = 1024;
/**
 * A queue of this many items is flushed before the event-loop turn ends, so that the peer can start
 * on them while this process produces more.
 */
const EARLY_FLUSH_ITEMS = 16;
/** Estimated encoded size of an item without its payload. */
const ITEM_OVERHEAD_BYTES = 32;

/** The write side of a stream. `write` returns false to signal backpressure until "drain". */
export interface FrameSink {
  write(frame: Rope): boolean;
  once(event: "drain", listener: () => void): unknown;
}

/**
 * The send queue of one stream. It batches the items added in one event-loop turn into frames of at
 * most 256 KiB, and stops writing while the sink signals backpressure.
 */
export class Outbox<Item> {
  readonly #encode: (items: readonly Item[]) => Rope;
  readonly #sizeOf: (item: Item) => number;
  readonly #onDrain: () => void;
  #sink: FrameSink | undefined;
  #items: Item[] = [];
  #bytes = 0;
  /** True from `#scheduleFlush` until its callback runs, so that only one such flush is pending. */
  #isFlushScheduled = false;
  /**
   * Set by `#flush` when the sink's `write` returns false; reset by the sink's "drain" event or by
   * `attach`. Nothing is written while it is true.
   */
  #isBackpressured = false;

  constructor(options: {
    readonly encode: (items: readonly Item[]) => Rope;
    /** Returns the payload size of an item in bytes. */
    readonly sizeOf: (item: Item) => number;
    /** Called whenever the queue has been written completely and the sink can accept more. */
    readonly onDrain?: () => void;
  }) {
    this.#encode = options.encode;
    this.#sizeOf = options.sizeOf;
    this.#onDrain = options.onDrain ?? (() => undefined);
  }

  /** Estimated size of the items that have not been written to the sink. */
  get queuedBytes(): number {
    return this.#bytes;
  }

  /** Sets the sink that frames are written to. With undefined, items stay queued. */
  attach(sink: FrameSink | undefined): void {
    this.#sink = sink;
    this.#isBackpressured = false;
    if (sink !== undefined && this.#items.length > 0) this.#scheduleFlush();
  }

  /** Queues an item. The item is written asynchronously, never during this call. */
  add(item: Item): void {
    this.#items.push(item);
    this.#bytes += this.#sizeOf(item) + ITEM_OVERHEAD_BYTES;
    this.#scheduleFlush();
    if (this.#items.length === EARLY_FLUSH_ITEMS) process.nextTick(() => this.#flush());
  }

  /** Empties the queue and returns the items that were not written. */
  takeAll(): readonly Item[] {
    const items = this.#items;
    this.#items = [];
    this.#bytes = 0;
    return items;
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#isBackpressured || this.#sink === undefined) return;
    this.#isFlushScheduled = true;
    setImmediate(() => {
      this.#isFlushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#isBackpressured || this.#sink === undefined) return;
    let start = 0;
    while (start < this.#items.length && this.#sink !== undefined && !this.#isBackpressured) {
      const end = this.#frameEnd(start);
      const sink = this.#sink;
      const items =
        start === 0 && end === this.#items.length ? this.#items : this.#items.slice(start, end);
      const canWriteMore = sink.write(this.#encode(items));
      start = end;
      if (canWriteMore) continue;
      this.#isBackpressured = true;
      sink.once("drain", () => {
        if (this.#sink !== sink) return;
        this.#isBackpressured = false;
        if (this.#items.length > 0) this.#scheduleFlush();
        else this.#onDrain();
      });
    }
    this.#removeWritten(start);
    if (this.#items.length === 0 && !this.#isBackpressured) this.#onDrain();
  }

  /** Returns the index after the last item that fits into the frame that begins at `start`. */
  #frameEnd(start: number): number {
    const { length } = this.#items;
    // Fast path: the whole queue fits into one frame.
    if (start === 0 && length <= FRAME_ITEMS_MAX && this.#bytes <= FRAME_BYTES_MAX) return length;
    let bytes = 0;
    let end = start;
    while (end < this.#items.length && end - start < FRAME_ITEMS_MAX) {
      const item = this.#items[end];
      if (item === undefined) break;
      bytes += this.#sizeOf(item) + ITEM_OVERHEAD_BYTES;
      if (bytes > FRAME_BYTES_MAX && end > start) break;
      end += 1;
    }
    return end;
  }

  #removeWritten(count: number): void {
    if (count === 0) return;
    if (count === this.#items.length) {
      this.takeAll();
      return;
    }
    const rest = this.#items.slice(count);
    this.#items = rest;
    this.#bytes = rest.reduce((sum, item) => sum + this.#sizeOf(item) + ITEM_OVERHEAD_BYTES, 0);
  }
}
