// The overlay holds in memory the log's changes since the checkpoint. Reads merge it with the
// checkpoint: the newest layer that has a key wins, and a removal hides older values.
import { shortLivedCopy } from "#api/base/index.ts";

import type { LogRecord } from "./frame.ts";
import type { ScanOptions } from "./port.ts";
import { byteText, SortedMap, textBytes, type TextRange } from "./sorted.ts";

/** A key in one layer. `sealed` is undefined if this layer removes the key. */
export interface LayerItem extends LogRecord {
  /** {@link byteText} of the key. */
  readonly text: string;
}

/** One layer of a merged read. */
export interface Layer {
  /**
   * Returns `limit` items in the requested order, or fewer if there are no more. The values of
   * hidden keys are not read, and are arbitrary in the result.
   */
  page(
    range: TextRange,
    options: Required<ScanOptions>,
    isHidden?: (text: string) => boolean,
  ): readonly LayerItem[];
}

/**
 * The location of a sealed value within a frame that is in memory anyway. A hundred thousand are
 * held at a time, and this takes a third of the memory of views of key and value.
 */
interface Place {
  readonly frame: ArrayBufferLike;
  readonly at: number;
  readonly length: number;
}

/** The placeholder location that marks a key as removed. */
const REMOVED: Place = { frame: new ArrayBuffer(0), at: 0, length: 0 };

/** The newest change of each key. It keeps the log frames that hold those changes in memory. */
export class Overlay implements Layer {
  readonly #places = new SortedMap<Place>();
  #liveBytes = 0;
  #removedKeys = 0;

  get size(): number {
    return this.#places.size;
  }

  get removedKeys(): number {
    return this.#removedKeys;
  }

  /** The total size of the keys and values that are set. */
  get liveBytes(): number {
    return this.#liveBytes;
  }

  /**
   * Looks up a key; undefined if the overlay has no change of it. `sealed` is a copy of the value,
   * or undefined if the key is removed.
   */
  get(text: string): { readonly sealed: Uint8Array | undefined } | undefined {
    const place = this.#places.get(text);
    if (place === undefined) return undefined;
    const sealed = viewOf(place);
    return { sealed: sealed && shortLivedCopy(sealed) };
  }

  /** Applies one log record, and returns the {@link byteText} of its key. */
  apply({ key, text = byteText(key), sealed }: LogRecord): string {
    const place =
      sealed === undefined
        ? REMOVED
        : { frame: sealed.buffer, at: sealed.byteOffset, length: sealed.byteLength };
    const before = this.#places.set(text, place);
    this.#liveBytes += bytesOf(text, place) - bytesOf(text, before);
    this.#removedKeys += Number(place === REMOVED) - Number(before === REMOVED);
    return text;
  }

  page(
    range: TextRange,
    options: Required<ScanOptions>,
    isHidden: (text: string) => boolean = () => false,
  ): readonly LayerItem[] {
    return this.views(range, options).map((item) =>
      isHidden(item.text) ? item : { ...item, sealed: item.sealed?.slice() },
    );
  }

  /** Like {@link page}, but the values are views of their frames and must not be changed. */
  views(range: TextRange, options: Required<ScanOptions>): readonly LayerItem[] {
    return this.#places
      .page(range, options)
      .map(([text, place]) => ({ text, key: textBytes(text), sealed: viewOf(place) }));
  }
}

/** A merged page. `rest` is the range of the next page, or undefined after the last page. */
export interface MergedPage {
  readonly items: readonly (LayerItem & { readonly sealed: Uint8Array })[];
  readonly rest: TextRange | undefined;
}

/**
 * Reads up to `limit` items from every layer, the newest layer first, and merges them up to the
 * last key that all layers have been read to.
 */
export function mergedPage(
  layers: readonly Layer[],
  range: TextRange,
  options: Required<ScanOptions>,
): MergedPage {
  const { reverse, limit } = options;
  const pages: (readonly LayerItem[])[] = [];
  for (const layer of layers) {
    const isNewest = pages.every((page) => page.length === 0);
    pages.push(layer.page(range, options, isNewest ? undefined : isAmong(pages)));
  }
  // A layer that returned a full page may hold more keys after the last item of that page.
  let horizon: string | undefined;
  for (const page of pages) {
    const last = page.length < limit ? undefined : page.at(-1)?.text;
    if (last === undefined) continue;
    if (horizon === undefined || isBefore(last, horizon, reverse)) horizon = last;
  }
  const items = mergeUpTo(pages, horizon, reverse);
  if (horizon === undefined) return { items, rest: undefined };
  const rest = reverse
    ? { start: range.start, end: horizon }
    : { start: `${horizon}\u0000`, end: range.end };
  return { items, rest };
}

/** Returns a test for keys that a newer layer has already supplied. */
function isAmong(pages: readonly (readonly LayerItem[])[]): (text: string) => boolean {
  const texts = new Set(pages.flatMap((page) => page.map(({ text }) => text)));
  return (text) => texts.has(text);
}

function mergeUpTo(
  pages: readonly (readonly LayerItem[])[],
  horizon: string | undefined,
  reverse: boolean,
): MergedPage["items"] {
  const heads = pages.map(() => 0);
  const items: (LayerItem & { readonly sealed: Uint8Array })[] = [];
  for (;;) {
    const next = nextItem(pages, heads, reverse);
    if (next === undefined) break;
    if (horizon !== undefined && isBefore(horizon, next.text, reverse)) break;
    for (const [at, page] of pages.entries()) {
      const head = heads[at] ?? 0;
      if (page[head]?.text === next.text) heads[at] = head + 1;
    }
    const { text, key, sealed } = next;
    if (sealed !== undefined) items.push({ text, key, sealed });
  }
  return items;
}

/** The next item in reading order among the layers' heads. For equal keys the newest layer wins. */
function nextItem(
  pages: readonly (readonly LayerItem[])[],
  heads: readonly number[],
  reverse: boolean,
): LayerItem | undefined {
  let first: LayerItem | undefined;
  for (const [at, page] of pages.entries()) {
    const item = page[heads[at] ?? 0];
    if (item === undefined) continue;
    if (first === undefined || isBefore(item.text, first.text, reverse)) first = item;
  }
  return first;
}

function isBefore(a: string, b: string, reverse: boolean): boolean {
  return reverse ? a > b : a < b;
}

function viewOf(place: Place): Uint8Array | undefined {
  return place === REMOVED ? undefined : new Uint8Array(place.frame, place.at, place.length);
}

function bytesOf(text: string, place: Place | undefined): number {
  return place === undefined || place === REMOVED ? 0 : text.length + place.length;
}
