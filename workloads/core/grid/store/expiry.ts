// Expiry of objects and entries. The expiry times are stored in the object's record. From then on a
// reader sees the same as after a deletion, so no result depends on when the sweep runs. The sweep
// finds expired objects through one index record per object, ordered by time (`dueKey`).
import type { ObjectChange, ObjectReader } from "./changes.ts";
import type { Expiry, ObjectRecord } from "./record.ts";

/** The earliest expiry time of the object or any of its entries; undefined if there is none. */
export function firstEndMs(expiry: Expiry | undefined): number | undefined {
  if (expiry === undefined) return undefined;
  let first = expiry.objectMs;
  for (const atMs of expiry.entries.values()) {
    if (first === undefined || atMs < first) first = atMs;
  }
  return first;
}

/** Whether the entry has expired. */
export function hasEnded(expiry: Expiry | undefined, key: string, nowMs: number): boolean {
  const atMs = expiry?.entries.get(key);
  return atMs !== undefined && atMs <= nowMs;
}

/**
 * The record as a reader sees it at this time. Each expiry counts as a deletion and raises the
 * version. Entries with separate records must still be filtered with {@link hasEnded}.
 */
export function recordAsOf(record: ObjectRecord, nowMs: number): ObjectRecord {
  const { expiry } = record;
  const firstMs = firstEndMs(expiry);
  if (expiry === undefined || firstMs === undefined || firstMs > nowMs) return record;
  const { objectMs } = expiry;
  const isOver = objectMs !== undefined && objectMs <= nowMs;
  // Ignore entries that expire after the object, so that its version no longer changes.
  const atMs = isOver ? objectMs : nowMs;
  const left = new Map([...expiry.entries].filter(([, endMs]) => endMs > atMs));
  const ended = expiry.entries.size - left.size;
  const version = record.version + ended;
  if (isOver) return { ...TOMBSTONE, version: version + 1 };
  return {
    ...record,
    version,
    entryCount: record.entryCount - ended,
    inline: record.inline?.filter(({ key }) => !hasEnded(expiry, key, nowMs)),
    expiry: objectMs === undefined && left.size === 0 ? undefined : { objectMs, entries: left },
  };
}

const TOMBSTONE = { tombstone: true, entryCount: 0, hasEvent: false, inline: [] } as const;

/** The store changes that remove an object's expired data. */
export interface Ending {
  readonly changes: readonly ObjectChange[];
  readonly objects: -1 | 0;
}

/**
 * Plans the removal of the object's data that has expired by this time; undefined if there is none.
 * A caller that has already read the object's record passes it.
 */
export function planEnding(
  reader: ObjectReader,
  id: string,
  nowMs: number,
  stored = reader.record(id),
): Ending | undefined {
  const record = stored === undefined ? undefined : recordAsOf(stored, nowMs);
  if (stored === undefined || record === undefined || record === stored) return undefined;
  const changes: ObjectChange[] = [{ kind: "record", id, record }];
  if (stored.inline === undefined && record.tombstone) changes.push({ kind: "clear", id });
  else if (stored.inline === undefined) {
    for (const key of endedKeys(stored.expiry, nowMs)) {
      changes.push({ kind: "entry", id, key, value: undefined });
    }
  }
  if (record.tombstone && stored.hasEvent) changes.push({ kind: "event", id, value: undefined });
  changes.push(...dueChanges(id, stored.expiry, record.expiry));
  return { changes, objects: record.tombstone ? -1 : 0 };
}

function endedKeys(expiry: Expiry | undefined, nowMs: number): readonly string[] {
  return [...(expiry?.entries.keys() ?? [])].filter((key) => hasEnded(expiry, key, nowMs));
}

/** A reader that sees the object with these changes applied. */
export function readerAfter(
  reader: ObjectReader,
  id: string,
  changes: readonly ObjectChange[],
): ObjectReader {
  const gone = new Set(changes.flatMap((one) => (one.kind === "entry" ? [one.key] : [])));
  const changed = changes.find((one) => one.kind === "record");
  const isCleared = changes.some((one) => one.kind === "clear");
  return {
    record: (asked) => (asked === id ? changed?.record : reader.record(asked)),
    entry: (asked, key) => (isCleared || gone.has(key) ? undefined : reader.entry(asked, key)),
    keys: (asked) => (isCleared ? [] : [...reader.keys(asked)].filter((key) => !gone.has(key))),
    versionFloor: () => reader.versionFloor(),
  };
}

/** The changes to the object's expiry index record. */
export function dueChanges(
  id: string,
  before: Expiry | undefined,
  after: Expiry | undefined,
): readonly ObjectChange[] {
  const [oldMs, newMs] = [firstEndMs(before), firstEndMs(after)];
  if (oldMs === newMs) return [];
  return [
    ...(oldMs === undefined ? [] : [{ kind: "due", id, atMs: oldMs, isSet: false } as const]),
    ...(newMs === undefined ? [] : [{ kind: "due", id, atMs: newMs, isSet: true } as const]),
  ];
}
