// Turns a field into a table. Its rows take more bytes than the field did, often more than one call
// may write. So the value stays in the field's entry, as the table's backlog, and each call that
// writes stores as many rows as fit beside its own changes. Methods see all rows from the start.
import { types } from "node:util";

import { errorMessage } from "#api/base/index.ts";

import { assertRowKey, entryKeyOf, nextPushAfter, pushKeyOf } from "./row-keys.ts";
import type { RowChanges } from "./rows.ts";
import type { Entries } from "./state.ts";
import type { BacklogRecord, TableRecord } from "./system-entry.ts";
import { encodeValue, isPlainObject, type Encoded } from "./values.ts";
import { entryBytes } from "./write-size.ts";

type BacklogRow = readonly [key: string, value: Encoded];

/** The part of a backlog that one call stores. */
export interface Move {
  /** The rows to store, by key. */
  readonly rows: Entries;
  /** The progress after this move; undefined if no row is left. */
  readonly record: BacklogRecord | undefined;
}

/** The value of a field as rows, with the record of which rows are already stored. */
export class Backlog {
  readonly #table: string;
  readonly #rows: readonly BacklogRow[];
  readonly #record: BacklogRecord;

  /** Throws if the value is no collection, or has a key that a table refuses. */
  constructor(table: string, value: unknown, record: BacklogRecord = { moved: 0, skipped: [] }) {
    this.#table = table;
    this.#record = record;
    try {
      this.#rows = pairsOf(value).map(([key, item]) => {
        assertRowKey(table, key);
        return [key, encodeValue(item, `row ${JSON.stringify(key)}`)];
      });
    } catch (cause: unknown) {
      throw new Error(`field ${table} cannot become a Table: ${errorMessage(cause)}`, { cause });
    }
  }

  /** The record of a table that has exactly these rows. */
  get firstRecord(): TableRecord {
    const next = this.#rows.reduce((max, [key]) => Math.max(max, nextPushAfter(key)), 0);
    return { rows: this.waiting.size, next, backlog: this.#record };
  }

  /** The rows that are not stored as entries yet. */
  get waiting(): Entries {
    const skipped = new Set(this.#record.skipped);
    return new Map(this.#rows.slice(this.#record.moved).filter(([key]) => !skipped.has(key)));
  }

  /** The next rows that fit into `bytesMax`, without those that the method has changed. */
  planMove({ sets, deletes }: RowChanges, bytesMax: number): Move {
    const done = new Set([...this.#record.skipped, ...sets.keys(), ...deletes]);
    const rest = this.#rows.slice(this.#record.moved);
    const rows = new Map<string, Encoded>();
    // The list of skipped keys is written too, so it counts toward the size.
    let bytes = Buffer.byteLength(JSON.stringify([...done]));
    for (const [at, [key, value]] of rest.entries()) {
      if (done.has(key)) continue;
      bytes += entryBytes(entryKeyOf(this.#table, key), value.json, value.note);
      if (bytes > bytesMax) {
        const skipped = rest.slice(at).flatMap(([later]) => (done.has(later) ? [later] : []));
        return { rows, record: { moved: this.#record.moved + at, skipped } };
      }
      rows.set(key, value);
    }
    return { rows, record: undefined };
  }
}

function pairsOf(value: unknown): readonly (readonly [string, unknown])[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value) || types.isSet(value)) {
    return [...(value as Iterable<unknown>)].map((item, at) => [pushKeyOf(at), item]);
  }
  if (isPlainObject(value)) return Object.entries(value);
  // The caller checks the keys.
  if (types.isMap(value)) return [...(value as ReadonlyMap<string, unknown>)];
  throw new Error("a migration must turn it into an array, a Set, a Map or a plain object");
}
