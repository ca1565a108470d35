// The field type for many rows. It only forwards to the rows of the running call (state/rows.ts).
import type { Feed } from "../../client/live-types.ts";
import { hiddenField } from "../../hidden-field.ts";
import { isRowKey } from "../state/row-keys.ts";
import type { ListOptions, Row, Rows } from "../state/rows.ts";
import { Granted } from "./grants.ts";

const opened = hiddenField<Rows>();

/**
 * A field whose rows are stored one by one, sorted by key, and read on demand. Reads see the writes
 * of the running method. Writes are stored with the fields when the method returns, and so is a
 * change inside a row that the method has read or written. Values keep their types, as in fields.
 *
 * A key is a non-empty string; any other key causes an {@link OaaSError}. Every method fails with
 * an Error in the constructor, after the running method has returned, and if the table is not a
 * field of its own.
 *
 * @example
 * ```ts
 * import { method, OaaSObject, Table } from "oaas";
 *
 * export default class Room extends OaaSObject {
 *   messages = new Table<{ text: string; at: Date }>();
 *
 *   @method()
 *   post(text: string) {
 *     return this.messages.push({ text, at: new Date() });
 *   }
 *
 *   @method({ readonly: true })
 *   async recent() {
 *     return await this.messages.list({ reverse: true, limit: 50 });
 *   }
 * }
 * ```
 */
export class Table<T = unknown> {
  /** Returns the value of a row; undefined if there is no such row. */
  async get(key: string): Promise<T | undefined> {
    return (await rowsOf(this).get(key)) as T | undefined;
  }

  /** Returns whether there is a row with this key. */
  async has(key: string): Promise<boolean> {
    return await rowsOf(this).has(key);
  }

  /** Adds or replaces a row. */
  set(key: string, value: T): void {
    rowsOf(this).set(key, value);
  }

  /** Adds a row and returns its key, which sorts after all keys that `push` has ever returned. */
  push(value: T): string {
    return rowsOf(this).push(value);
  }

  /** Removes a row, if there is one. */
  delete(key: string): void {
    rowsOf(this).delete(key);
  }

  /**
   * Returns rows in the order of their keys' UTF-8 bytes; all rows if there are no options. Rejects
   * with {@link OaaSError} for an invalid option.
   */
  async list(options: ListOptions = {}): Promise<Row<T>[]> {
    return (await rowsOf(this).list(options)) as Row<T>[];
  }

  /** Returns the number of rows, without reading them. */
  async size(): Promise<number> {
    return await rowsOf(this).size();
  }

  /**
   * Returned by a readonly method, lets its caller follow this table: first the stored rows, and
   * then each added one. Editing or deleting a row makes the feed start again.
   *
   * With `last`, the feed starts with at most so many of the newest rows, up to 1,000. That is no
   * permission: the caller may read the whole table. The method runs again while rows arrive, and a
   * refusal ends the feed within five seconds. Throws {@link OaaSError} for an invalid `last`.
   */
  feed(options: { readonly last?: number | undefined } = {}): Feed<T> {
    return new Granted(rowsOf(this).feed(options.last));
  }

  /** Always throws, because a table cannot be returned or nested in a value. */
  toJSON(): never {
    throw new Error(
      "a Table is not a value: declare it as a field of its own, and return rows from list()",
    );
  }
}

function rowsOf(table: object): Rows {
  const rows = opened.get(table);
  if (rows !== undefined) return rows;
  throw new Error("a Table works as a field of a class, and in methods, not in the constructor");
}

/** Gives a table its rows for the time of one call. */
export function openTable(name: string, table: Table, rows: Rows): void {
  if (opened.get(table) !== undefined) {
    throw new Error(`field ${name} shares its Table: declare it as ${name} = new Table()`);
  }
  opened.set(table, rows);
}

/** The fields of a new object that are tables. Throws if another field could be taken for a row. */
export function tablesOf(object: object): ReadonlyMap<string, Table> {
  const tables = new Map<string, Table>();
  for (const [name, value] of Object.entries(object)) {
    if (value instanceof Table) tables.set(name, value as Table);
  }
  const confusable = tables.size === 0 ? undefined : Object.keys(object).find(isRowKey);
  if (confusable === undefined) return tables;
  throw new Error(`field ${confusable}: in a class with a Table, no field's name may contain "/"`);
}
