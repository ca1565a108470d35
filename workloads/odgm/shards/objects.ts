// Reads the objects of a shard from any source of records: their records, entries and triggers,
// under the keys of workloads/core/grid/store.
import { assert, assertNever, utf8Decode } from "#api/base/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { WHOLE_READ_BYTES_MAX, WHOLE_READ_ROWS_MAX } from "#api/workload/oaas/classes/tables.ts";
import { parseTables } from "#workloads/core/grid/entries/index.ts";
import type { RecordWriter } from "#workloads/core/grid/moves/index.ts";
import {
  ALL_TABLES,
  clearRange,
  compareBytes,
  decodeRecord,
  dueKey,
  encodeRecord,
  entryKey,
  entryRange,
  eventKey,
  hasEnded,
  isInBounds,
  keysIn,
  objectKey,
  parseKey,
  readVersionFloor,
  recordAsOf,
  tableBounds,
  tableOf,
  withoutTables,
  type Entry,
  type EntryBounds,
  type EntryCondition,
  type ObjectChange,
  type ObjectReader,
  type ObjectRecord,
  type ObjectWrite,
  type ScanOrder,
  type StoreItem,
  type StoreRange,
  type StoreValue,
  type TableFilter,
} from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";
import { PAGE_BYTES_MAX, type ObjectView, type StoredObject, type ValuesPage } from "./shard.ts";

/** A source of stored records. `number` is the shard number in their keys. */
export interface ObjectSource {
  readonly number: number;
  get(key: Uint8Array): StoreValue | undefined;
  scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem>;
  /** The time of the read; data that has expired by then is hidden. It never decreases. */
  readonly nowMs: number;
}

/** The reader for {@link planWrite}, which also sees expired data that is still stored. */
export function objectReader(source: Records): ObjectReader {
  return {
    record: (id) => storedRecord(source, id),
    entry: (id, key) => source.get(entryKey(source.number, id, key))?.value,
    keys: (id) => entryKeysOf(source, id),
    versionFloor: () => readVersionFloor(source),
  };
}

function* entryKeysOf(source: Records, id: string): Iterable<string> {
  const range = entryRange(source.number, id, {});
  for (const key of keysIn(source, range)) {
    const text = utf8Decode(key.subarray(range.start.byteLength));
    assert(text !== undefined, "keys of the store are UTF-8");
    yield text;
  }
}

/** See `Shard.get`. Reads a bounded number of rows, however many the object has. */
export function readObject(
  source: ObjectSource,
  id: string,
  omits?: TableFilter,
): StoredObject | undefined {
  const { record, isThere } = presentRecord(source, id);
  if (record === undefined || record.tombstone) return undefined;
  const { version, inline } = record;
  const event = record.hasEvent ? source.get(eventKey(source.number, id))?.value : undefined;
  if (inline !== undefined) return { version, entries: withoutTables(inline, omits), event };
  const all = entriesWithout(source, id, { omits, isThere });
  if (omits === ALL_TABLES) return { version, entries: [...all], event };
  const tables = storedTables(source, id);
  const entries = withinLimits(all, tables);
  if (entries !== undefined) return { version, entries, event };
  const fields = entriesWithout(source, id, { omits: (name) => tables.has(name), isThere });
  return { version, entries: [...fields], event, hasTooManyRows: true };
}

/** The names of the object's tables. */
export function readTables(view: Pick<ObjectView, "getValue">, id: string): ReadonlySet<string> {
  return parseTables(view.getValue(id, SYSTEM_ENTRY).value);
}

function storedTables(source: ObjectSource, id: string): ReadonlySet<string> {
  return parseTables(readValue(source, id, SYSTEM_ENTRY).value);
}

/** The refusal of a read of a whole object whose rows exceed the limits. */
export function tooManyRows(id: string): GrpcFailure {
  const limits = `${WHOLE_READ_ROWS_MAX} rows or ${WHOLE_READ_BYTES_MAX / 2 ** 20} MiB of rows`;
  const advice =
    "read it with rows=false (gRPC: without_rows), and list its entries in pages for the rows";
  return refuse("TOO_MANY_ROWS", `object "${id}" has more than ${limits}: ${advice}`);
}

/**
 * Reads the object for the answer to a Merge. The answer leaves out the rows if there are too many.
 */
export function readMerged(source: ObjectSource, id: string): StoredObject | undefined {
  const count = storedRecord(source, id)?.entryCount ?? 0;
  if (count <= WHOLE_READ_ROWS_MAX) return readObject(source, id);
  const tables = storedTables(source, id);
  return readObject(source, id, (name) => tables.has(name));
}

/** The version of the object; 0 if it does not exist. */
export function readVersion(source: ObjectSource, id: string): number {
  const { record } = presentRecord(source, id);
  return record === undefined || record.tombstone ? 0 : record.version;
}

/**
 * Returns the entries, or undefined as soon as the rows of these tables exceed the limits for
 * reading a whole object.
 */
function withinLimits(
  all: Iterable<Entry>,
  tables: ReadonlySet<string>,
): readonly Entry[] | undefined {
  const entries: Entry[] = [];
  let [rows, bytes] = [0, 0];
  for (const entry of all) {
    entries.push(entry);
    const table = tableOf(entry.key);
    if (table === undefined || !tables.has(table)) continue;
    rows += 1;
    bytes += entry.key.length + entry.value.byteLength;
    if (rows > WHOLE_READ_ROWS_MAX || bytes > WHOLE_READ_BYTES_MAX) return undefined;
  }
  return entries;
}

/** Seeks past an omitted table at its second row, because a seek costs more than one row. */
function* entriesWithout(
  source: Records,
  id: string,
  { omits, isThere }: { readonly omits: TableFilter | undefined } & Pick<Wanted, "isThere">,
): Iterable<Entry> {
  for (let start: string | undefined = ""; start !== undefined;) {
    const rest: Iterable<Entry> = entriesOf(source, id, { start, isThere });
    let omitted: string | undefined;
    start = undefined;
    for (const entry of rest) {
      const table = tableOf(entry.key);
      if (table === undefined || omits?.(table) !== true) yield entry;
      else if (table !== omitted) omitted = table;
      else start = tableBounds(table).end;
      if (start !== undefined) break;
    }
  }
}

/** Returns an entry, and the version of the object or of its tombstone if there is one. */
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

/** The key of the first condition that does not hold; undefined if all do. */
export function failedCondition(
  source: ObjectSource,
  id: string,
  conditions: readonly EntryCondition[],
): string | undefined {
  return conditions.find(({ key, value }) => {
    const stored = readValue(source, id, key).value;
    if (stored === undefined || value === undefined) return stored !== value;
    return compareBytes(stored, value) !== 0;
  })?.key;
}

type ListedValues = ReturnType<ObjectView["listValues"]>;

/** See `Shard.listValues`. */
export function listValues(source: ObjectSource, id: string, page: ValuesPage): ListedValues {
  const { record, isThere } = presentRecord(source, id);
  if (record === undefined || record.tombstone) return { version: 0, entries: [], more: false };
  const { version, inline } = record;
  if (inline !== undefined) return listSorted({ version, entries: inline }, page);
  return firstPage(version, entriesOf(source, id, { ...page, isThere }), page.limit);
}

/** Like {@link listValues}, but for an object whose entries are in memory, sorted by key. */
export function listSorted(
  { version, entries }: Pick<StoredObject, "version" | "entries">,
  page: ValuesPage,
): ListedValues {
  const inside = entries.filter(({ key }) => isInBounds(key, page));
  return firstPage(version, page.reverse === true ? inside.reverse() : inside, page.limit);
}

function firstPage(version: number, candidates: Iterable<Entry>, limit: number): ListedValues {
  const entries: Entry[] = [];
  let bytes = 0;
  for (const entry of candidates) {
    entries.push(entry);
    bytes += entry.value.byteLength;
    if (entries.length === limit || bytes >= PAGE_BYTES_MAX)
      return { version, entries, more: true };
  }
  return { version, entries, more: false };
}

type Records = Omit<ObjectSource, "nowMs">;

function storedRecord(source: Records, id: string): ObjectRecord | undefined {
  const stored = source.get(objectKey(source.number, id));
  return stored === undefined ? undefined : decodeRecord(stored.value);
}

/** The record with expiry applied, and a filter for its live entries; undefined if all are live. */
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

interface Wanted extends EntryBounds {
  readonly isThere?: ((key: string) => boolean) | undefined;
}

function* entriesOf(source: Records, id: string, page: Wanted): Iterable<Entry> {
  const range = entryRange(source.number, id, page);
  for (const item of source.scan(range, { reverse: page.reverse === true })) {
    const key = parseKey(item.key).entryKey;
    if (page.isThere?.(key) !== false) yield { key, value: item.value };
  }
}

/** Applies a planned change of an object to the writer. */
export function keepChange(change: ObjectChange, writer: RecordWriter): void {
  const { number } = writer;
  switch (change.kind) {
    case "record":
      writer.set(objectKey(number, change.id), encodeRecord(change.record));
      return;
    case "entry":
      writer.set(entryKey(number, change.id, change.key), change.value);
      return;
    case "clear":
      clearRange(writer, entryRange(number, change.id, {}));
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

/** Whether a write may make the store larger, judged by the request alone. Deletes never do. */
export function mayGrow(write: ObjectWrite): boolean {
  if (write.kind === "delete") return false;
  return write.sets.length > 0 || write.event !== undefined || write.create;
}
