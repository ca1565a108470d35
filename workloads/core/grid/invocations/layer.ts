import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import {
  byteText,
  ChangeMap,
  scanWithChanges,
  textBytes,
  type ScanOrder,
  type StoreItem,
  type StoreRange,
  type StoreValue,
} from "#workloads/core/grid/store/index.ts";

/**
 * The newest value of a key, and the number of its changes that the underlying records do not have
 * yet.
 */
interface Change {
  readonly value: Uint8Array | undefined;
  unsettled: number;
}

/**
 * An overlay of changes on other records, read as one with them. It holds writes that are decided
 * but not durable yet, or those of an exclusive call that others cannot see yet.
 */
export class RecordLayer implements RecordWriter {
  readonly number: number;
  private readonly base: RecordReader;
  private readonly changed = new ChangeMap<Change>();

  constructor(base: RecordReader) {
    this.base = base;
    this.number = base.number;
  }

  get(key: Uint8Array): StoreValue | undefined {
    const change = this.changed.get(byteText(key));
    if (change === undefined) return this.base.get(key);
    const { value } = change;
    return value === undefined ? undefined : { value, index: 0 };
  }

  scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> {
    const itemOf = (text: string): StoreItem | undefined => {
      const value = this.changed.get(text)?.value;
      return value === undefined ? undefined : { key: textBytes(text), value, index: 0 };
    };
    return scanWithChanges(this.base, { changes: this.changed, itemOf }, range, order);
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    const text = byteText(key);
    this.changed.set(text, { value, unsettled: (this.changed.get(text)?.unsettled ?? 0) + 1 });
  }

  /**
   * Reports that one more `set` of the key has reached the underlying records. The last report
   * removes the key from this layer.
   */
  settled(key: Uint8Array): void {
    const text = byteText(key);
    const change = this.changed.get(text);
    if (change !== undefined && change.unsettled > 1) change.unsettled -= 1;
    else this.changed.delete(text);
  }
}
