// Reads the objects of a partition in the order of their ids, a bounded number in each step.
import { assert } from "#api/base/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { ObjectItem, ObjectRecord, StoreRange } from "#workloads/core/grid/store/index.ts";
import {
  afterObject,
  afterShard,
  compareText,
  decodeRecord,
  firstObject,
  parseKey,
  RECORD_KIND,
  recordAsOf,
} from "#workloads/core/grid/store/index.ts";

import type { ObjectSource } from "./objects.ts";
import type { ObjectPage, PageOf } from "./shard.ts";

/** The most records that one step passes over without listing them. */
export const SKIPPED_MAX = 1_000;

/** See `Shard.listObjects`. */
export function listObjects(source: ObjectSource, page: PageOf): ObjectPage {
  const records = objectRecords(source, pageStart(source.number, page));
  return collectPage(records, page, (stored) => {
    const record = stored.expiry === undefined ? stored : recordAsOf(stored, source.nowMs);
    return record.tombstone ? undefined : record;
  });
}

/** The key at which a page begins. */
export function pageStart(
  shard: number,
  { prefix, after }: Pick<PageOf, "prefix" | "after">,
): Uint8Array {
  const isInside = after !== undefined && compareText(after, prefix) >= 0;
  return isInside ? afterObject(shard, after) : firstObject(shard, prefix);
}

/** One step of a listing. `describe` returns undefined for an object that does not exist. */
export function collectPage<Stored>(
  records: Iterable<readonly [string, Stored]>,
  page: PageOf,
  describe: (stored: Stored) => Omit<ObjectItem, "id"> | undefined,
): ObjectPage {
  const items: ObjectItem[] = [];
  let skipped = 0;
  for (const [id, stored] of records) {
    if (!id.startsWith(page.prefix)) break;
    const found = page.has?.(id) === false ? undefined : describe(stored);
    if (found === undefined) skipped += 1;
    else items.push({ id, version: found.version, entryCount: found.entryCount });
    if (items.length === page.limit) break;
    if (skipped === SKIPPED_MAX) return { items, resumeAfter: id };
  }
  return { items, resumeAfter: undefined };
}

/** The stored record of each object from a key on. It seeks past entries and triggers. */
export function* objectRecords(
  reader: RecordReader,
  from: Uint8Array,
): Iterable<readonly [string, ObjectRecord]> {
  const end = afterShard(reader.number);
  for (let start: Uint8Array | undefined = from; start !== undefined;) {
    const range: StoreRange = { start, end };
    start = undefined;
    for (const { key, value } of reader.scan(range)) {
      const { id, kind } = parseKey(key);
      assert(kind === RECORD_KIND.object, "an object's record comes before its entries");
      const record = decodeRecord(value);
      yield [id, record];
      if (record.inline !== undefined && !record.hasEvent) continue;
      start = afterObject(reader.number, id);
      break;
    }
  }
}
