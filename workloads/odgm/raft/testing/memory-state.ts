// An in-memory state for tests of state machines. Writes are readable at once.
import type {
  ScanOrder,
  StoreItem,
  StoreRange,
  StoreValue,
} from "#workloads/core/grid/store/index.ts";

import type { GroupWriter } from "../group.ts";
import { keyBytes, keyText } from "../keys.ts";

/** A group's state in memory. Its keys are sorted when they are read. */
export class MemoryState implements GroupWriter {
  readonly number: number;
  readonly values = new Map<string, Uint8Array>();
  /** The current time, for readers of objects that can expire. */
  nowMs = 0;

  constructor(number: number) {
    this.number = number;
  }

  get(key: Uint8Array): StoreValue | undefined {
    const value = this.values.get(keyText(key));
    return value === undefined ? undefined : { value, index: 1 };
  }

  *scan(range: StoreRange, order: ScanOrder = {}): Iterable<StoreItem> {
    const [start, end] = [keyText(range.start), keyText(range.end)];
    const keys = [...this.values.keys()].sort();
    for (const key of order.reverse === true ? keys.reverse() : keys) {
      if (key < start || key >= end) continue;
      yield { key: keyBytes(key), value: this.values.get(key) ?? new Uint8Array(0), index: 1 };
    }
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    if (value === undefined) this.values.delete(keyText(key));
    else this.values.set(keyText(key), value);
  }
}
