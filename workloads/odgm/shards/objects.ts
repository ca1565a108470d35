// Reading the objects of a shard out of records, whatever holds these: records, entries and
// triggers under the keys of workloads/core/grid/store.
import { assert, assertNever } from "#api/base/index.ts";
import type { RecordWriter } from "#workloads/core/grid/moves/index.ts";
import type {
  Entry,
  ObjectChange,
  ObjectItem,
  ObjectReader,
  ObjectRecord,
  ObjectWrite,
  StoreItem,
  StoreRange,
  StoreValue,
} from "#workloads/core/grid/store/index.ts";
import {
  afterObject,
  afterShard,
  compareText,
  decodeRecord,
  dueKey,
  encodeRecord,
  entryKey,
  entryRange,
  eventKey,
  firstObject,
  hasEnded,
  objectKey,
  parseKey,
  RECORD_KIND,
  recordAsOf,
} from "#workloads/core/grid/store/index.ts";

import type { PageOf, StoredObject } from "./shard.ts";
import { PAGE_BYTES_MAX } from "./shard.ts";

/** What holds the records; `number` is the shard in their keys. */
export interface ObjectSource {
  readonly number: number;
  get(key: Uint8Array): StoreValue | undefined;
  scan(range: StoreRange): Iterable<StoreItem>;
  /** What ended up to now is not there for readers. Never goes back. */
  readonly nowMs: number;
}

/** What {@link planWrite} reads: also what has ended and is still stored. */
export function objectReader(source: Records): ObjectReader {
  return {
    record: (id) => storedRecord(source, id),
    entry: (id, key) => source.get(entryKey(source.number, id, key))?.value,
    entries: (id) => entriesOf(source, id, {}),
  };
}

/** The object, or undefined if it does not exist. */
export function readObject(source: ObjectSource, id: string): StoredObject | undefined {
  const { record, isThere } = presentRecord(source, id);
  if (record === undefined || record.tombstone) return undefined;
  const entries = record.inline ?? [...entriesOf(source, id, { isThere })];
  const event = record.hasEvent ? source.get(eventKey(source.number, id))?.value : undefined;
  return { version: record.version, entries, event };
}

/** An entry, and the version of the object or its tombstone if there is one. */
export function readValue(
  source: ObjectSource,
  id: string,
  key: string,
): { readonly value: Uint8Array | undefined; readonly version: number | undefined } {
  const { record, isThere } = presentRecord(source, id);
  if (record === undefined) return { value: undefined, version: undefined };
  if (isThere?.(key) === false) return { value: undefined, version: record.version };
  const value =
    record.inline === undefined
      ? source.get(entryKey(source.number, id, key))?.value
      : record.inline.find((entry) => entry.key === key)?.value;
  return { value, version: record.version };
}

/** Entries after `after` that start with `prefix`, in byte order; `more` if the page is full. */
export function listValues(
  source: ObjectSource,
  id: string,
  page: PageOf,
): { readonly version: number; readonly entries: readonly Entry[]; readonly more: boolean } {
  const { record, isThere } = presentRecord(source, id);
  if (record === undefined || record.tombstone) return { version: 0, entries: [], more: false };
  const candidates = record.inline ?? entriesOf(source, id, { ...page, isThere });
  const entries: Entry[] = [];
  let bytes = 0;
  for (const entry of candidates) {
    if (!entry.key.startsWith(page.prefix)) continue;
    if (page.after !== undefined && compareText(entry.key, page.after) <= 0) continue;
    entries.push(entry);
    bytes += entry.value.byteLength;
    if (entries.length === page.limit || bytes >= PAGE_BYTES_MAX) {
      return { version: record.version, entries, more: true };
    }
  }
  return { version: record.version, entries, more: false };
}

/** At most `limit` objects after `after` whose id starts with `prefix`, in byte order. */
export function listObjects(source: ObjectSource, page: PageOf): readonly ObjectItem[] {
  const items: ObjectItem[] = [];
  let start: Uint8Array | undefined = firstObject(source.number, page.prefix);
  if (page.after !== undefined && compareText(page.after, page.prefix) >= 0) {
    start = afterObject(source.number, page.after);
  }
  while (start !== undefined && items.length < page.limit) {
    start = nextObjects(source, start, { ...page, items });
  }
  return items;
}

/** Scans until an object with records of its own is met, and answers where to go on after it. */
function nextObjects(
  source: ObjectSource,
  start: Uint8Array,
  page: PageOf & { readonly items: ObjectItem[] },
): Uint8Array | undefined {
  for (const item of source.scan({ start, end: afterShard(source.number) })) {
    const { id, kind } = parseKey(item.key);
    assert(kind === RECORD_KIND.object, "an object's record comes before its entries");
    if (!id.startsWith(page.prefix)) return undefined;
    const stored = decodeRecord(item.value);
    const record = stored.expiry === undefined ? stored : recordAsOf(stored, source.nowMs);
    if (!record.tombstone && page.has?.(id) !== false) {
      page.items.push({ id, version: record.version, entryCount: record.entryCount });
    }
    if (page.items.length === page.limit) return undefined;
    if (stored.inline === undefined || stored.hasEvent) return afterObject(source.number, id);
  }
  return undefined;
}

type Records = Omit<ObjectSource, "nowMs">;

function storedRecord(source: Records, id: string): ObjectRecord | undefined {
  const stored = source.get(objectKey(source.number, id));
  return stored === undefined ? undefined : decodeRecord(stored.value);
}

/** The record as of now, and which entries are; undefined: all that are stored. */
function presentRecord(
  source: ObjectSource,
  id: string,
): {
  readonly record: ObjectRecord | undefined;
  readonly isThere?: (key: string) => boolean;
} {
  const stored = storedRecord(source, id);
  if (stored?.expiry === undefined) return { record: stored };
  const { expiry } = stored;
  const { nowMs } = source;
  const isThere = (key: string): boolean => !hasEnded(expiry, key, nowMs);
  return { record: recordAsOf(stored, nowMs), isThere };
}

function* entriesOf(
  source: Records,
  id: string,
  page: {
    readonly prefix?: string;
    readonly after?: string | undefined;
    readonly isThere?: ((key: string) => boolean) | undefined;
  },
): Iterable<Entry> {
  const range = entryRange(source.number, id, {
    ...(page.prefix === undefined ? {} : { prefix: page.prefix }),
    ...(page.after === undefined ? {} : { after: page.after }),
  });
  for (const item of source.scan(range)) {
    const key = parseKey(item.key).entryKey;
    if (page.isThere?.(key) !== false) yield { key, value: item.value };
  }
}

/** Makes a planned change of an object. */
export function keepChange(change: ObjectChange, writer: RecordWriter): void {
  const { number } = writer;
  switch (change.kind) {
    case "record":
      writer.set(objectKey(number, change.id), encodeRecord(change.record));
      return;
    case "entry":
      writer.set(entryKey(number, change.id, change.key), change.value);
      return;
    case "event":
      writer.set(eventKey(number, change.id), change.value);
      return;
    case "due": {
      const value = change.isSet ? new Uint8Array(0) : undefined;
      writer.set(dueKey(number, change.atMs, change.id), value);
      return;
    }
    default:
      assertNever(change);
  }
}

/** Whether a write may make the store larger, as far as it says itself; deletes never do. */
export function mayGrow(write: ObjectWrite): boolean {
  if (write.kind === "delete") return false;
  return write.sets.length > 0 || write.event !== undefined || write.create;
}
