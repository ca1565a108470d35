// `static migrations` of a class: functions from the stored entries of an object to those that the
// class expects. An object is migrated in memory when it is loaded, and its next write stores that.
import { errorMessage } from "#api/base/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";

import { needsRollout } from "../../errors.ts";
import type { ObjectState } from "../../object-client.ts";
import { readsOwnMigrations } from "./own-migrations.ts";
import { isRowKey } from "./row-keys.ts";
import { parseEntry, type Entries } from "./state.ts";
import type { SystemEntry } from "./system-entry.ts";
import { encodeValue, isPlainObject, type Encoded } from "./values.ts";

/**
 * An item of `static migrations`: a function from the stored fields of an object to its new ones. A
 * field that it leaves out is removed. It must be synchronous and free of side effects, because it
 * can run many times. If it throws, the call fails and the object stays unchanged.
 *
 * @example
 * ```ts
 * import { type Migration, OaaSObject } from "oaas";
 *
 * export default class Account extends OaaSObject {
 *   static migrations: Migration[] = [({ euros, ...rest }) => ({ ...rest, cents: euros * 100 })];
 *
 *   cents = 0;
 * }
 * ```
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- the old class's types are gone
export type Migration = (old: Record<string, any>) => object;

/** An object after its migrations, and the entries that differ from the stored ones. */
export interface Migrated {
  readonly state: ObjectState | undefined;
  /** At least one migration was applied. */
  readonly isMigrated: boolean;
  readonly sets: Entries;
  readonly deletes: readonly string[];
}

/**
 * The migrations of a class. A static member of this name is ignored if it is not a list of
 * functions, or if the class reads it itself. Throws if only some of its items are functions.
 */
export function migrationsOf(target: abstract new () => object): readonly Migration[] {
  const { migrations } = target as { readonly migrations?: unknown };
  const list: readonly unknown[] = Array.isArray(migrations) ? [...(migrations as unknown[])] : [];
  const isFunction = (item: unknown): item is Migration => typeof item === "function";
  if (!list.some(isFunction) || readsOwnMigrations(target)) return [];
  if (list.every(isFunction)) return list;
  const at = list.findIndex((item) => !isFunction(item));
  throw new Error(`migrations[${at}] is not a function; to retire a migration, use (old) => old`);
}

/**
 * Throws a retryable error for an object that newer code has migrated, so that another pod can run
 * the call.
 */
export function assertKnownMigrations(system: SystemEntry, known: number): void {
  if (system.migrations <= known) return;
  const counts = `${system.migrations} migrations, and this version of the class has ${known}`;
  throw needsRollout(`the object has been through ${counts}`);
}

/** Applies the migrations that an object lacks. Throws if one fails. */
export function migrate(
  stored: ObjectState | undefined,
  system: SystemEntry,
  migrations: readonly Migration[],
  warn: (message: string) => void,
): Migrated {
  if (stored === undefined || stored.entries.size === 0 || system.migrations >= migrations.length) {
    return { state: stored, isMigrated: false, sets: new Map(), deletes: [] };
  }
  const old = oldFields(stored, system);
  // A migration may change its argument in place, so the old texts are taken first.
  const before = new Map([...old].map(([key, value]) => [key, encodeField(key, value)]));
  let fields: Record<string, unknown> = Object.fromEntries(old);
  for (const [at, migration] of migrations.entries()) {
    if (at >= system.migrations) fields = applied(migration, at, fields);
  }
  // An undefined field is dropped, so `{ name: old.title }` without a title gives the initial
  // value.
  const kept = Object.entries(fields).filter(([key, value]) => value !== undefined || old.has(key));
  const sets = new Map<string, Encoded>();
  for (const [key, value] of kept) {
    assertWritable(key, system);
    const was = before.get(key);
    const now = encodeField(key, value);
    if (was?.json === now.json && was.note === now.note) continue;
    sets.set(key, encodeValue(value, `migrated field ${key}`, { warn }));
  }
  const deletes = [...old.keys()].filter((key) => !Object.hasOwn(fields, key));
  return { state: changed(stored, sets, deletes), isMigrated: true, sets, deletes };
}

/** The entries that are JSON and belong neither to the host nor to a table. */
function oldFields(stored: ObjectState, system: SystemEntry): ReadonlyMap<string, unknown> {
  const fields = new Map<string, unknown>();
  for (const [key, bytes] of stored.entries) {
    const isOfTable = system.tables.has(key) || isRowKey(key);
    if (key !== SYSTEM_ENTRY && !isOfTable && isJson(bytes))
      fields.set(key, parseEntry(stored, key));
  }
  return fields;
}

/** Another client may keep binary entries in the object. */
function isJson(bytes: Uint8Array): boolean {
  try {
    JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
    return true;
  } catch {
    return false;
  }
}

function encodeField(key: string, value: unknown): Encoded {
  return encodeValue(value, `migrated field ${key}`, { allowsNaN: () => true });
}

function applied(
  migration: Migration,
  at: number,
  old: Record<string, unknown>,
): Record<string, unknown> {
  let next: unknown;
  try {
    next = migration(old);
  } catch (cause: unknown) {
    throw new Error(`migrations[${at}] failed: ${errorMessage(cause)}`, { cause });
  }
  if (isPlainObject(next)) return next;
  throw new Error(
    `migrations[${at}] must return the new fields as a plain object, not a promise or nothing`,
  );
}

function assertWritable(key: string, system: SystemEntry): void {
  if (system.tables.has(key)) {
    throw new Error(`a migration returned ${key}, which is a Table: change its rows in a method`);
  }
  if (key === SYSTEM_ENTRY || isRowKey(key)) {
    throw new Error(`a migration returned ${key}, which is not a name that it may write`);
  }
}

function changed(stored: ObjectState, sets: Entries, deletes: readonly string[]): ObjectState {
  const entries = new Map(stored.entries);
  const notes = new Map(stored.notes);
  for (const key of [...deletes, ...sets.keys()]) {
    entries.delete(key);
    notes.delete(key);
  }
  for (const [key, { json, note }] of sets) {
    entries.set(key, Buffer.from(json));
    if (note !== "") notes.set(key, note);
  }
  return { version: stored.version, entries, notes };
}
