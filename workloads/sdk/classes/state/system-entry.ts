// The entry `$oaas`, in which the host keeps what it knows about an object beside its fields:
//
//   {"alarms":{"expire":"ID"},"migrations":2,
//    "tables":{"log":{"rows":"000007","next":"000000000009","sum":"5d41402abc4b"}}}
//
// Empty parts are left out, and an object with nothing to record has no such entry. The numbers of
// a table have a fixed width, so that an append has the same size however long the table is.
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { ROWS_MAX } from "#api/workload/oaas/classes/tables.ts";
import { parseChecksum, renderChecksum } from "#workloads/core/grid/feeds/index.ts";

import type { ObjectState } from "../../object-client.ts";
import type { Alarms } from "./alarms.ts";
import { pushKeyOf } from "./row-keys.ts";
import { parseEntry } from "./state.ts";
import { isPlainObject } from "./values.ts";

/** The progress of storing a field that has become a table as rows; see backlog.ts. */
export interface BacklogRecord {
  /** The rows before this index are stored. */
  readonly moved: number;
  /** Keys of later rows that need no move, because a method has written or deleted them. */
  readonly skipped: readonly string[];
}

/** The counters of a table. */
export interface TableRecord {
  /** The number of rows, including those in the backlog. */
  readonly rows: number;
  /** The number of the next key of `push`. */
  readonly next: number;
  /** The checksum of the rows, for feeds. An import and an older release leave it out. */
  readonly sum?: number | undefined;
  readonly backlog?: BacklogRecord | undefined;
}

/** The content of the entry. */
export interface SystemEntry {
  readonly alarms: Alarms;
  /** How many migrations of the class the object has been through. */
  readonly migrations: number;
  /** The tables that have had a row, including those that the class has dropped. */
  readonly tables: ReadonlyMap<string, TableRecord>;
  /** A method has destroyed the object, and only the deletion of its rows is left to do. */
  readonly isDestroyed: boolean;
  /** Parts that a newer release has written. They are kept. */
  readonly others: Readonly<Record<string, unknown>>;
}

/** The state of an object without the entry, which is the usual one. */
const NO_ENTRY: SystemEntry = {
  alarms: new Map(),
  migrations: 0,
  tables: new Map(),
  isDestroyed: false,
  others: {},
};

/** Reads the entry; everything is empty if there is none. */
export function parseSystemEntry(stored: ObjectState | undefined): SystemEntry {
  const entry = stored === undefined ? undefined : parseEntry(stored, SYSTEM_ENTRY);
  if (entry === undefined) return NO_ENTRY;
  const { alarms, migrations, tables, destroyed, ...others } = partsOf(entry);
  const records = Object.entries(partsOf(tables));
  return {
    alarms: new Map(Object.entries(partsOf(alarms))),
    migrations: parseCount(migrations),
    tables: new Map(records.map(([name, record]) => [name, parseTableRecord(record)])),
    isDestroyed: destroyed === true,
    others,
  };
}

/** The JSON of the entry; undefined if the object needs none. */
export function encodeSystemEntry(entry: SystemEntry): string | undefined {
  const { alarms, migrations, tables, isDestroyed, others } = entry;
  const hasParts = alarms.size + migrations + tables.size > 0 || isDestroyed;
  if (!hasParts && others === NO_ENTRY.others) return undefined;
  const records = [...tables].map(([name, { rows, next, sum, backlog }]): [string, object] => [
    name,
    {
      rows: String(rows).padStart(String(ROWS_MAX).length, "0"),
      next: pushKeyOf(next),
      sum: sum === undefined ? undefined : renderChecksum(sum),
      backlog,
    },
  ]);
  const json = JSON.stringify({
    ...others,
    alarms: alarms.size === 0 ? undefined : Object.fromEntries(alarms),
    migrations: migrations === 0 ? undefined : migrations,
    tables: tables.size === 0 ? undefined : Object.fromEntries(records),
    destroyed: isDestroyed ? true : undefined,
  });
  return json === "{}" ? undefined : json;
}

function parseTableRecord(json: unknown): TableRecord {
  const { rows, next, sum, backlog } = partsOf(json);
  const record = { rows: parseCount(rows), next: parseCount(next), sum: parseChecksum(sum) };
  if (!isPlainObject(backlog)) return record;
  const { moved, skipped } = backlog;
  const keys = Array.isArray(skipped) ? skipped.map(String) : [];
  return { ...record, backlog: { moved: parseCount(moved), skipped: keys } };
}

function parseCount(json: unknown): number {
  const count = Number(json);
  return Number.isSafeInteger(count) && count > 0 ? count : 0;
}

function partsOf(json: unknown): Readonly<Record<string, unknown>> {
  return isPlainObject(json) ? json : {};
}
