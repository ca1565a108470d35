// The rows of one table during one call: the rows that were read, overlaid with the method's
// writes. A row is decoded once, so the method always gets the same object for it. As with fields,
// changes are found at the end by comparing texts, so a row that was changed in place is written
// too.
import { errorMessage } from "#api/base/index.ts";
import { FEED_LAST_MAX, type FeedGrant } from "#api/workload/oaas/calls/grants.ts";
import { addHashes, rowHashOf } from "#workloads/core/grid/feeds/index.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";

import type { EntryPage, EntryRange, EntryState } from "../../object-client.ts";
import { OaaSError } from "../errors.ts";
import { decodeValue } from "./revive.ts";
import {
  assertKeyText,
  assertRowKey,
  entryKeyOf,
  isPushKey,
  nextPushAfter,
  pushKeyOf,
} from "./row-keys.ts";
import type { Entries } from "./state.ts";
import type { TableRecord } from "./system-entry.ts";
import { encodeValue, type Encoded } from "./values.ts";

/** The most entries that the data service lists at once. */
const PAGE = 1_024;
/** The most concurrent reads that check which of the written rows are new. */
const PARALLEL_READS = 32;

/** One row that `list` of a {@link Table} returns. */
export interface Row<T> {
  /** The key of the row, without the name of the table. */
  readonly key: string;
  /** The value. A change inside it is stored when the method returns. */
  readonly value: T;
}

/** Selects the rows that `list` of a {@link Table} returns. All conditions apply together. */
export interface ListOptions {
  /** Only keys that begin with this. */
  readonly prefix?: string | undefined;
  /** Only keys from this one on. */
  readonly start?: string | undefined;
  /** Only keys below this one. */
  readonly end?: string | undefined;
  /** From the highest key down. `start` and `end` keep their meaning. */
  readonly reverse?: boolean | undefined;
  /** At most so many rows, counted in the direction of the listing. */
  readonly limit?: number | undefined;
}

/** The stored entries of the object. */
export interface EntrySource {
  read(key: string): Promise<EntryState>;
  list(range: EntryRange): Promise<EntryPage>;
}

/** The state of a table when a call begins. */
export interface RowsStart {
  readonly record: TableRecord;
  /** Reads the stored rows; undefined if the object does not exist. */
  readonly source: EntrySource | undefined;
  /** Rows that are not stored as entries yet, by key. */
  readonly waiting: Entries;
}

/** The rows that a method has written and deleted, by key. */
export interface RowChanges {
  readonly sets: Entries;
  readonly deletes: readonly string[];
}

/** The rows of one table during one call. */
export class Rows {
  readonly #name: string;
  readonly #start: RowsStart;
  /**
   * The known rows at the start of the call, by key. Undefined means that the row did not exist.
   */
  readonly #before: Map<string, Encoded | undefined>;
  /** The values that the method has read or written, and not deleted since. */
  readonly #values = new Map<string, unknown>();
  /** The keys that the method has written or deleted; it has deleted those without a value. */
  readonly #written = new Set<string>();
  #next: number;
  #isClosed = false;

  constructor(name: string, start: RowsStart) {
    this.#name = name;
    this.#start = start;
    this.#before = new Map(start.waiting);
    this.#next = start.record.next;
  }

  /** The number of the next key of `push`. */
  get next(): number {
    return this.#next;
  }

  async get(key: string): Promise<unknown> {
    return (await this.has(key)) ? this.#valueOf(key) : undefined;
  }

  async has(key: string): Promise<boolean> {
    this.#assertOpen("a read");
    assertRowKey(this.#name, key);
    if (!this.#written.has(key)) await this.#load(key);
    return this.#isPresent(key);
  }

  set(key: string, value: unknown): void {
    this.#assertOpen("a write");
    assertRowKey(this.#name, key);
    this.#written.add(key);
    this.#values.set(key, value);
    this.#next = Math.max(this.#next, nextPushAfter(key));
  }

  push(value: unknown): string {
    const key = pushKeyOf(this.#next);
    if (!isPushKey(key)) throw new Error(`table ${this.#name}: push has no higher key left`);
    this.set(key, value);
    if (!this.#before.has(key)) this.#before.set(key, undefined);
    return key;
  }

  delete(key: string): void {
    this.#assertOpen("a delete");
    assertRowKey(this.#name, key);
    this.#written.add(key);
    this.#values.delete(key);
  }

  async list(options: ListOptions): Promise<Row<unknown>[]> {
    this.#assertOpen("a read");
    assertListOptions(this.#name, options);
    const { reverse = false, limit = Number.POSITIVE_INFINITY } = options;
    const stored = await this.#listStored(options, limit);
    const unstored = [...this.#written, ...this.#start.waiting.keys()];
    return [...new Set([...stored, ...unstored.filter((key) => isInRange(key, options))])]
      .filter((key) => this.#isPresent(key))
      .sort(reverse ? (a, b) => compareText(b, a) : compareText)
      .slice(0, limit)
      .map((key) => ({ key, value: this.#valueOf(key) }));
  }

  /**
   * Counts the rows, also after `close`. Rows that were set or deleted unread are read for that.
   */
  async size(): Promise<number> {
    const { rows } = this.#start.record;
    const isUnknown = (key: string): boolean => !this.#before.has(key);
    const unknown = rows === 0 ? [] : [...this.#written].filter(isUnknown);
    for (let at = 0; at < unknown.length; at += PARALLEL_READS) {
      await Promise.all(unknown.slice(at, at + PARALLEL_READS).map((key) => this.#load(key)));
    }
    let size = rows;
    for (const key of this.#written) {
      size += Number(this.#values.has(key)) - Number(this.#before.get(key) !== undefined);
    }
    // The count can fall below 0: a row written over REST is not counted, but a method can delete
    // it.
    return Math.max(0, size);
  }

  /** The checksum of the table after these changes. `size` must have read the former rows. */
  checksumAfter({ sets, deletes }: RowChanges): number {
    let checksum = this.#start.record.sum ?? 0;
    for (const key of [...sets.keys(), ...deletes]) {
      const hashOf = (row: Encoded | undefined): number =>
        row === undefined ? 0 : rowHashOf({ key: entryKeyOf(this.#name, key), ...row });
      checksum = addHashes(checksum, hashOf(sets.get(key)) - hashOf(this.#before.get(key)));
    }
    return checksum;
  }

  /** The grant of this table's feed. Throws while the table has rows that are no entries yet. */
  feed(last: number | undefined): FeedGrant {
    const table = this.#name;
    if (last !== undefined && !(Number.isInteger(last) && last >= 0 && last <= FEED_LAST_MAX)) {
      throw new OaaSError(`table ${table}: last must be a whole number from 0 to ${FEED_LAST_MAX}`);
    }
    if (this.#start.waiting.size === 0) return { kind: "feed", table, last };
    const fix = "call a writing method of the object until its rows are stored";
    throw new OaaSError(`table ${table} has no feed while it is migrated from a field: ${fix}`);
  }

  /** Called when the method has returned. Later writes throw, because they would be lost. */
  close(): void {
    this.#isClosed = true;
  }

  /** Computes the rows to write and delete. Throws for a value that cannot be stored. */
  changes(warn: (message: string) => void): RowChanges {
    const sets = new Map<string, Encoded>();
    // One warning for a table, not one for each of its rows.
    const warnOfTable = (message: string): void =>
      warn(message.replace(/\["(?:\\.|[^"])*"]/, "[]"));
    for (const [key, value] of this.#values) {
      const name = `row ${this.#name}[${JSON.stringify(key)}]`;
      const encoded = encodeValue(value, name, { warn: warnOfTable });
      if (!this.#isUnchanged(key, encoded)) sets.set(key, encoded);
    }
    const wasAbsent = (key: string): boolean =>
      this.#before.has(key) && this.#before.get(key) === undefined;
    const deletes = [...this.#written].filter((key) => !this.#values.has(key) && !wasAbsent(key));
    return { sets, deletes };
  }

  #isUnchanged(key: string, now: Encoded): boolean {
    const before = this.#before.get(key);
    if (before === undefined) return false;
    if (isSame(before, now)) return true;
    // Another client may have written the same value with other spacing.
    return !this.#written.has(key) && isSame(encodeValue(this.#decode(key, before), "row"), now);
  }

  /**
   * Lists the stored keys in the range, until it has `limit` keys that the method has not deleted.
   */
  async #listStored(options: ListOptions, limit: number): Promise<readonly string[]> {
    const { source } = this.#start;
    if (source === undefined) return [];
    const range = entryRangeOf(this.#name, options);
    const keyAt = entryKeyOf(this.#name, "").length;
    const keys: string[] = [];
    let cursor: Uint8Array | undefined;
    for (let missing = limit; missing > 0;) {
      const deleted = [...this.#written].filter((key) => !this.#values.has(key)).length;
      const page = await source.list({
        ...range,
        limit: Math.min(PAGE, missing + deleted),
        cursor,
      });
      for (const { key: entryKey, value, note } of page.entries) {
        const key = entryKey.slice(keyAt);
        keys.push(key);
        this.#learn(key, value, note);
        if (this.#isPresent(key)) missing -= 1;
      }
      ({ cursor } = page);
      if (cursor === undefined) break;
    }
    return keys;
  }

  async #load(key: string): Promise<void> {
    if (this.#before.has(key)) return;
    const found = await this.#start.source?.read(entryKeyOf(this.#name, key));
    this.#learn(key, found?.value, found?.note);
  }

  /** Remembers a stored row. Only its first read is kept, so that the method sees one value. */
  #learn(key: string, value: Uint8Array | undefined, note = ""): void {
    if (this.#before.has(key)) return;
    this.#before.set(key, value && { json: Buffer.from(value).toString(), note });
  }

  #isPresent(key: string): boolean {
    return this.#written.has(key) ? this.#values.has(key) : this.#before.get(key) !== undefined;
  }

  #valueOf(key: string): unknown {
    const before = this.#before.get(key);
    if (before !== undefined && !this.#values.has(key) && !this.#written.has(key)) {
      this.#values.set(key, this.#decode(key, before));
    }
    return this.#values.get(key);
  }

  #decode(key: string, { json, note }: Encoded): unknown {
    try {
      return decodeValue(json, note);
    } catch (cause: unknown) {
      const entry = entryKeyOf(this.#name, key);
      throw new Error(`entry ${entry} is not JSON: ${errorMessage(cause)}`, { cause });
    }
  }

  #assertOpen(action: string): void {
    if (!this.#isClosed) return;
    const subject = `${action} of table ${this.#name}`;
    throw new Error(`${subject} came after the method had ended: await it before the return`);
  }
}

function isSame(a: Encoded, b: Encoded): boolean {
  return a.json === b.json && a.note === b.note;
}

function assertListOptions(table: string, options: ListOptions): void {
  for (const name of ["prefix", "start", "end"] as const) {
    if (options[name] !== undefined) assertKeyText(table, name, options[name]);
  }
  const { limit = 0 } = options;
  if (limit === Number.POSITIVE_INFINITY || (Number.isInteger(limit) && limit >= 0)) return;
  throw new OaaSError(`table ${table}: limit must be a whole number of 0 or more`);
}

function entryRangeOf(
  table: string,
  { prefix = "", start, end, reverse }: ListOptions,
): EntryRange {
  return {
    prefix: entryKeyOf(table, prefix),
    start: start === undefined ? undefined : entryKeyOf(table, start),
    end: end === undefined ? undefined : entryKeyOf(table, end),
    reverse: Boolean(reverse),
  };
}

/** Whether a key meets the conditions of a listing. */
export function isInRange(key: string, { prefix = "", start, end }: ListOptions): boolean {
  if (start !== undefined && compareText(key, start) < 0) return false;
  return key.startsWith(prefix) && (end === undefined || compareText(key, end) < 0);
}
