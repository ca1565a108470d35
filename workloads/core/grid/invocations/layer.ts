import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import type {
  ScanOrder,
  StoreItem,
  StoreRange,
  StoreValue,
} from "#workloads/core/grid/store/index.ts";
import { byteText, scanWithChanges, textBytes } from "#workloads/core/grid/store/index.ts";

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

  scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> {
    const itemOf = (text: string): StoreItem | undefined => {
      const value = this.changed.get(text);
      return value === undefined ? undefined : { key: textBytes(text), value, index: 0 };
    };
    return scanWithChanges(this.base, { keys: () => this.changed.keys(), itemOf }, range, order);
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
