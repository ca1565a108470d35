// Reads all entries under a prefix of the index, a page at a time. The pages are not a snapshot.
import { type Index, INDEX_LIMITS, type IndexEntry } from "../index/port.ts";

/** The entries in order, from the first one above `after`, in pages of at most `limit`. */
export async function* scanAll(
  index: Index,
  prefix: string,
  after?: string,
  limit: number = INDEX_LIMITS.scanEntries,
): AsyncGenerator<IndexEntry> {
  for (let last = after; ;) {
    const { entries, more } = await index.scan({ prefix, after: last, limit });
    yield* entries;
    if (!more) return;
    last = entries.at(-1)?.key;
  }
}
