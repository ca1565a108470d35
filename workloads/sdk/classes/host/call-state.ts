// The state of one object during one call: migrates what was read, fills fields and tables, and
// turns what the method has changed into one write. It reads rows, but writes nothing itself.
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { ROWS_MAX } from "#api/workload/oaas/classes/tables.ts";
import { EFFECT_BYTES_MAX } from "#api/workload/oaas/calls/write-limits.ts";
import { rowHashOf } from "#workloads/core/grid/feeds/index.ts";

import type { Batch, ObjectState } from "../../object-client.ts";
import { Backlog } from "../state/backlog.ts";
import type { Later } from "../api/deferred-effects.ts";
import { migrate, type Migrated, type Migration } from "../state/migrations.ts";
import { entryKeyOf, isTableMarker, TABLE_MARKER } from "../state/row-keys.ts";
import { Rows, type EntrySource, type RowChanges } from "../state/rows.ts";
import { Fields, parseEntry, setOf, type Entries } from "../state/state.ts";
import { encodeSystemEntry, type SystemEntry, type TableRecord } from "../state/system-entry.ts";
import { openTable, tablesOf } from "../api/table.ts";
import type { Encoded } from "../state/values.ts";
import { batchBytes, entryBytes } from "../state/write-size.ts";

/** Bytes of a write that a backlog leaves free, for `$oaas` and for errors of the size estimate. */
const RESERVED_BYTES = 64 * 1024;
const NO_ROWS: TableRecord = { rows: 0, next: 0 };

/** An object as it was read. */
export interface Loaded {
  /** The stored object; undefined if it does not exist. */
  readonly stored: ObjectState | undefined;
  readonly system: SystemEntry;
}

/** The inputs from which the state of a call is built. */
export interface StateSource extends Loaded {
  readonly migrations: readonly Migration[];
  readonly entries: EntrySource;
  readonly warn: (message: string) => void;
}

/** The changes that a method has made to fields and tables. */
export interface Changes {
  /** The names of the changed fields and tables. */
  readonly changed: readonly string[];
  /** The fields to write: the changed ones, and those that are not stored yet. */
  readonly fields: Entries;
  /** The names of the latter. */
  readonly unstored: readonly string[];
  readonly tables: readonly (OpenTable & RowChanges)[];
}

interface OpenTable {
  readonly name: string;
  readonly rows: Rows;
  /** The table's record in `$oaas`; undefined if the table has never had a row. */
  readonly record: TableRecord | undefined;
  readonly backlog: Backlog | undefined;
}

/** A write that is being assembled. */
interface Draft {
  readonly sets: Map<string, Encoded>;
  readonly deletes: string[];
  readonly records: Map<string, TableRecord>;
}

/** The fields and tables of one object during one call. */
export class CallState {
  readonly #source: StateSource;
  readonly #migrated: Migrated;
  readonly #fields: Fields;
  readonly #tables: readonly OpenTable[];

  /** Fills a new object with the stored state. Throws if that state does not fit the class. */
  constructor(object: object, source: StateSource) {
    const { stored, system, migrations, warn } = source;
    const tables = tablesOf(object);
    const plain = Object.keys(object).find((name) => system.tables.has(name) && !tables.has(name));
    if (plain !== undefined) {
      throw new Error(`field ${plain} is stored as a Table: give the plain field another name`);
    }
    this.#source = source;
    this.#migrated = migrate(stored, system, migrations, warn);
    this.#fields = new Fields(object, this.#migrated.state, tables);
    this.#tables = [...tables].map(([name, table]) => {
      const opened = this.#open(name);
      openTable(name, table, opened.rows);
      return opened;
    });
  }

  /** Called when the method has returned; its tables then refuse further writes. */
  close(): void {
    for (const { rows } of this.#tables) rows.close();
  }

  /** Computes the method's changes. Throws for a value that cannot be stored. */
  changes(): Changes {
    const { warn } = this.#source;
    const { changed, unstored, entries } = this.#fields.changes(warn);
    const tables = this.#tables.map((table) => ({ ...table, ...table.rows.changes(warn) }));
    const changedTables = tables.filter(({ sets, deletes }) => sets.size + deletes.length > 0);
    const names = [...changed, ...changedTables.map(({ name }) => name)];
    return { changed: names, fields: entries, unstored, tables };
  }

  /**
   * The write that stores the migration, these changes, the alarms and the queued calls, at the
   * version that was read. Undefined if it would change nothing. Throws for too many rows.
   */
  async planWrite(changes: Changes, { alarms, calls }: Later): Promise<Batch | undefined> {
    const { stored, system, migrations } = this.#source;
    const draft: Draft = {
      sets: new Map([...this.#migrated.sets, ...changes.fields]),
      // A field that a migration has left out is stored again with its initial value.
      deletes: this.#migrated.deletes.filter((key) => !changes.fields.has(key)),
      records: new Map(system.tables),
    };
    for (const table of changes.tables) await addRows(draft, table);
    assertRowCount(system.tables, draft.records);
    for (const table of changes.tables) addBacklog(draft, table, calls);
    const tables = draft.records;
    const json = encodeSystemEntry({ ...system, alarms, migrations: migrations.length, tables });
    if (json !== encodeSystemEntry(system)) {
      if (json === undefined) draft.deletes.push(SYSTEM_ENTRY);
      else draft.sets.set(SYSTEM_ENTRY, { json, note: "" });
    }
    const { sets } = draft;
    // A delete is applied after the sets, so it would remove a marker that replaces a field.
    const deletes = draft.deletes.filter((key) => !sets.has(key));
    if (sets.size + deletes.length + calls.length === 0 && stored !== undefined) return undefined;
    return {
      ...setOf(sets),
      initial: changes.unstored,
      delete: deletes,
      expectedVersion: stored?.version ?? 0n,
      later: calls,
    };
  }

  #open(name: string): OpenTable {
    const { stored, system, entries } = this.#source;
    const recorded = system.tables.get(name);
    const backlog = this.#backlogOf(name, recorded);
    const known = recorded ?? backlog?.firstRecord;
    // Rows that were written without a checksum start one at a value that tells them from others.
    const first = (): number => rowHashOf({ key: name, json: `v${stored?.version}`, note: "" });
    const record = known && { ...known, sum: known.sum ?? first() };
    const rows = new Rows(name, {
      record: record ?? NO_ROWS,
      source: stored === undefined ? undefined : entries,
      waiting: backlog?.waiting ?? new Map(),
    });
    return { name, rows, record, backlog };
  }

  #backlogOf(name: string, record: TableRecord | undefined): Backlog | undefined {
    const { state, isMigrated } = this.#migrated;
    if (state === undefined || (record !== undefined && record.backlog === undefined)) {
      return undefined;
    }
    const bytes = state.entries.get(name);
    if (bytes === undefined || isTableMarker(bytes)) return undefined;
    // A field can become a table only by a migration, because only the count of migrations stops
    // older code, which still has the plain field, from using the object.
    if (record === undefined && !isMigrated) {
      const fix = "to turn it into rows, add (old) => old to static migrations";
      throw new Error(`field ${name} is a Table, but the object has a plain value there: ${fix}`);
    }
    return new Backlog(name, parseEntry(state, name), record?.backlog);
  }
}

/** Opens the tables of an object without stored state as empty, as in a stateless method. */
export function openEmptyTables(object: object): void {
  for (const [name, table] of tablesOf(object)) {
    openTable(
      name,
      table,
      new Rows(name, { record: NO_ROWS, source: undefined, waiting: new Map() }),
    );
  }
}

async function addRows(draft: Draft, table: OpenTable & RowChanges): Promise<void> {
  const { name, rows, record, sets, deletes } = table;
  for (const [key, value] of sets) draft.sets.set(entryKeyOf(name, key), value);
  for (const key of deletes) draft.deletes.push(entryKeyOf(name, key));
  if (record === undefined && sets.size === 0 && rows.next === 0) return;
  if (record === undefined) draft.sets.set(name, { json: TABLE_MARKER, note: "" });
  const count = await rows.size();
  draft.records.set(name, { rows: count, next: rows.next, sum: rows.checksumAfter(table) });
}

function addBacklog(draft: Draft, table: OpenTable & RowChanges, later: Later["calls"]): void {
  const { name, backlog } = table;
  if (backlog === undefined) return;
  const used = batchBytes({ ...setOf(draft.sets), delete: draft.deletes, later });
  const free = EFFECT_BYTES_MAX - RESERVED_BYTES - used;
  // If all rows fit into this write, the migrated value itself is not written, which saves its
  // bytes.
  const value = draft.sets.get(name);
  const saved = value === undefined ? 0 : entryBytes(name, value.json, value.note);
  const whole = backlog.planMove(table, free + saved);
  const isPlanned = whole.record === undefined || saved === 0;
  const { rows, record } = isPlanned ? whole : backlog.planMove(table, free);
  for (const [key, row] of rows) draft.sets.set(entryKeyOf(name, key), row);
  if (record === undefined) draft.sets.set(name, { json: TABLE_MARKER, note: "" });
  draft.records.set(name, { ...(draft.records.get(name) ?? NO_ROWS), backlog: record });
}

function assertRowCount(before: SystemEntry["tables"], after: SystemEntry["tables"]): void {
  const total = (tables: SystemEntry["tables"]): number =>
    [...tables.values()].reduce((sum, { rows }) => sum + rows, 0);
  const count = total(after);
  if (count <= ROWS_MAX || count <= total(before)) return;
  const limit = `an object holds at most ${ROWS_MAX} rows, and its tables would have ${count}`;
  throw new Error(`${limit}: delete rows, or spread them over several objects`);
}
