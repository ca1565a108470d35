import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import type { StoreItem, StoreRange, StoreValue } from "#workloads/core/grid/store/index.ts";
import { byteText, textBytes } from "#workloads/core/grid/store/index.ts";

/**
 * Changes over records that others hold, read as one with them: what is decided and not durable
 * yet, or what an exclusive call has written and others do not see yet.
 */
export class RecordLayer implements RecordWriter {
  readonly number: number;
  private readonly base: RecordReader;
  private readonly changed = new Map<string, Uint8Array | undefined>();

  constructor(base: RecordReader) {
    this.base = base;
    this.number = base.number;
  }

  get(key: Uint8Array): StoreValue | undefined {
    const text = byteText(key);
    if (!this.changed.has(text)) return this.base.get(key);
    const value = this.changed.get(text);
    return value === undefined ? undefined : { value, index: 0 };
  }

  *scan(range: StoreRange): Iterable<StoreItem> {
    const [start, end] = [byteText(range.start), byteText(range.end)];
    const newer = [...this.changed.keys()].filter((key) => key >= start && key < end).sort();
    let at = 0;
    for (const item of this.base.scan(range)) {
      const text = byteText(item.key);
      for (; at < newer.length && (newer[at] ?? "") < text; at += 1) yield* this.item(newer[at]);
      if (newer[at] !== text) yield item;
    }
    for (; at < newer.length; at += 1) yield* this.item(newer[at]);
  }

  private *item(text = ""): Iterable<StoreItem> {
    const value = this.changed.get(text);
    if (value !== undefined) yield { key: textBytes(text), value, index: 0 };
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    this.changed.set(byteText(key), value);
  }

  /** The records beneath say the same by now, unless it was changed again. */
  settled(key: Uint8Array, value: Uint8Array | undefined): void {
    const text = byteText(key);
    if (this.changed.has(text) && this.changed.get(text) === value) this.changed.delete(text);
  }
}
