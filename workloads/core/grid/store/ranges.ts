// Lists or removes all keys of a range, using the state's fast path if it offers one.
import type { StoreItem, StoreRange } from "./port.ts";

/** Operations that a state can offer if it does them faster than by a scan. */
export interface RangeShortcuts {
  /** The keys of the range, in byte order. */
  keysIn?(range: StoreRange): Iterable<Uint8Array>;
  /** Removes every key of the range. */
  clear?(range: StoreRange): void;
}

interface RangeReader extends RangeShortcuts {
  scan(range: StoreRange): Iterable<StoreItem>;
}

/** The keys of the range, in byte order. Holds none of the values. */
export function keysIn(reader: RangeReader, range: StoreRange): Iterable<Uint8Array> {
  return reader.keysIn?.(range) ?? Array.from(reader.scan(range), ({ key }) => key);
}

/** Removes every key of the range. */
export function clearRange(
  writer: RangeReader & { set(key: Uint8Array, value: undefined): void },
  range: StoreRange,
): void {
  if (writer.clear !== undefined) writer.clear(range);
  else for (const key of keysIn(writer, range)) writer.set(key, undefined);
}
