// A scan of stored records together with changes that the store does not have yet.
import { compareBytes } from "./keys.ts";
import type { ScanOrder, StoreItem, StoreRange } from "./port.ts";
import { byteText } from "./sorted.ts";

/** Changed keys, each as its {@link byteText}. */
export interface ChangedRecords {
  keys(): Iterable<string>;
  /** Undefined if the change removes the key. */
  itemOf(text: string): StoreItem | undefined;
}

/** The records of `base` in the range with the changes applied. Lazy, as the scan of `base` is. */
export function* scanWithChanges(
  base: { scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> },
  changes: ChangedRecords,
  range: StoreRange,
  order: ScanOrder = {},
): Iterable<StoreItem> {
  if (compareBytes(range.start, range.end) >= 0) return;
  const { reverse = false } = order;
  const [start, end] = [byteText(range.start), byteText(range.end)];
  // The next changed key is the last one of the list.
  const newer = [...changes.keys()].filter((key) => key >= start && key < end).sort();
  if (newer.length === 0) {
    yield* base.scan(range, order);
    return;
  }
  if (!reverse) newer.reverse();
  for (const stored of base.scan(range, order)) {
    const text = byteText(stored.key);
    let isChanged = false;
    for (let next = newer.at(-1); next !== undefined; next = newer.at(-1)) {
      if (reverse ? next < text : next > text) break;
      newer.pop();
      isChanged = next === text;
      const item = changes.itemOf(next);
      if (item !== undefined) yield item;
    }
    if (!isChanged) yield stored;
  }
  for (const text of newer.reverse()) {
    const item = changes.itemOf(text);
    if (item !== undefined) yield item;
  }
}
