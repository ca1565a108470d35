// A scan of stored records together with changes that the store does not have yet.
import { compareBytes } from "./keys.ts";
import type { ScanOrder, StoreItem, StoreRange } from "./port.ts";
import { byteText, SortedMap } from "./sorted.ts";

/** Up to this many changes, a scan looks at all of them instead of building an index. */
const UNSORTED_MAX = 64;

/**
 * Changes by the {@link byteText} of their keys. A scan that meets many of them builds a sorted
 * index, so that a command with a scan per change takes linear time.
 */
export class ChangeMap<Change> {
  readonly #changes = new Map<string, Change>();
  /** Built by `keysIn`, and dropped by `delete` once few changes are left. */
  #index: SortedMap<true> | undefined;

  get(text: string): Change | undefined {
    return this.#changes.get(text);
  }

  set(text: string, change: Change): void {
    this.#changes.set(text, change);
    this.#index?.set(text, true);
  }

  delete(text: string): void {
    this.#changes.delete(text);
    if (this.#changes.size < UNSORTED_MAX / 2) this.#index = undefined;
    this.#index?.delete(text);
  }

  forEach(visit: (change: Change, text: string) => void): void {
    this.#changes.forEach(visit);
  }

  keys(): Iterable<string> {
    return this.#changes.keys();
  }

  /** The changed keys with `start` <= key < `end`, in ascending order. */
  keysIn(start: string, end: string): string[] {
    if (this.#index === undefined) {
      const keys = [...this.#changes.keys()];
      if (keys.length <= UNSORTED_MAX)
        return keys.filter((key) => key >= start && key < end).sort();
      this.#index = new SortedMap();
      for (const key of keys) this.#index.set(key, true);
    }
    const page = this.#index.page({ start, end }, { reverse: false, limit: Infinity });
    return page.map(([key]) => key);
  }
}

/** The changes that a scan applies. */
export interface ChangedRecords {
  readonly changes: Pick<ChangeMap<unknown>, "keysIn">;
  /** Returns the changed item, or undefined if the change removes the key. */
  readonly itemOf: (text: string) => StoreItem | undefined;
}

/** The records of `base` in the range with the changes applied. Lazy, as the scan of `base` is. */
export function* scanWithChanges(
  base: { scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> },
  { changes, itemOf }: ChangedRecords,
  range: StoreRange,
  order: ScanOrder = {},
): Iterable<StoreItem> {
  if (compareBytes(range.start, range.end) >= 0) return;
  const { reverse = false } = order;
  const [start, end] = [byteText(range.start), byteText(range.end)];
  // The next changed key is the last one of the list.
  const newer = changes.keysIn(start, end);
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
      const item = itemOf(next);
      if (item !== undefined) yield item;
    }
    if (!isChanged) yield stored;
  }
  for (const text of newer.reverse()) {
    const item = itemOf(text);
    if (item !== undefined) yield item;
  }
}
