// The fields of an object as entries of the grid: one JSON text per field, with its type note.
// Changes are found by comparing texts, so that a change inside of a list or map counts, too.
import { types } from "node:util";

import { errorMessage } from "#api/base/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";

import type { Batch, ObjectState } from "../../object-client.ts";
import { decodeValue, impliesTypes, withTypesOf } from "./revive.ts";
import { isRowKey, isTableMarker, TABLE_MARKER } from "./row-keys.ts";
import type { Encoded } from "./values.ts";
import { builtInOf, classNameOf, encodeValue, isPlainObject, PLAIN_NOTE } from "./values.ts";

const decoder = new TextDecoder("utf-8", { fatal: true });

/** A field whose JSON has at least this length causes a warning. */
const LARGE_FIELD = 262_144;

/** Encoded values by entry. */
export type Entries = ReadonlyMap<string, Encoded>;

/** The value of an entry; undefined if there is none. Throws if it is not JSON. */
export function parseEntry({ entries, notes }: ObjectState, key: string): unknown {
  const bytes = entries.get(key);
  if (bytes === undefined) return undefined;
  try {
    return decodeValue(decoder.decode(bytes), notes?.get(key) ?? "");
  } catch (cause: unknown) {
    throw new Error(`entry ${key} is not JSON: ${errorMessage(cause)}`, { cause });
  }
}

/** The part of a batch that writes these entries. */
export function setOf(entries: Entries): Pick<Batch, "set" | "notes"> {
  const texts: [string, string][] = [];
  const notes = new Map<string, string>();
  for (const [key, { json, note }] of entries) {
    texts.push([key, json]);
    if (note !== "") notes.set(key, note);
  }
  return { set: Object.fromEntries(texts), notes };
}

/** Gives a new object copies of its initial values, which may be constants of its module. */
export function copyInitialValues(object: object): void {
  const fields = object as Record<string, unknown>;
  const copies = new Map<object, unknown>();
  for (const name of Object.keys(fields)) fields[name] = copyOf(fields[name], copies);
}

/** The fields of one object during one call, except its tables. */
export class Fields {
  readonly #fields: Record<string, unknown>;
  readonly #initial: Readonly<Record<string, unknown>>;
  readonly #stored: ObjectState | undefined;
  readonly #tables: ReadonlyMap<string, object>;
  readonly #before = new Map<string, Encoded>();

  /** Fills a new object with the stored values; entries without a field are ignored. */
  constructor(
    object: object,
    stored: ObjectState | undefined,
    tables: ReadonlyMap<string, object> = new Map(),
  ) {
    this.#fields = object as Record<string, unknown>;
    this.#initial = { ...object };
    this.#stored = stored;
    this.#tables = tables;
    const copies = new Map<object, unknown>();
    for (const [name, initial] of Object.entries(this.#initial)) {
      if (tables.has(name)) continue;
      const value =
        stored?.entries.has(name) === true
          ? storedValue(stored, name, initial)
          : copyOf(initial, copies);
      this.#fields[name] = value;
      this.#before.set(name, encodeValue(value, `field ${name}`, { allowsNaN: () => true }));
    }
  }

  /**
   * The names of the fields that the method has changed, and the entries to write: those fields and
   * the `unstored` ones, which keep their initial values. Throws for a value that cannot be stored.
   */
  changes(warn: (message: string) => void): {
    readonly changed: readonly string[];
    readonly unstored: readonly string[];
    readonly entries: Entries;
  } {
    const changed: string[] = [];
    const unstored: string[] = [];
    const entries = new Map<string, Encoded>();
    for (const [name, table] of this.#tables) {
      if (this.#fields[name] === table) continue;
      throw new Error(`field ${name} is a Table and cannot be replaced: delete its rows instead`);
    }
    // A field that the method has removed with `delete` is stored as undefined.
    for (const name of new Set([...this.#before.keys(), ...Object.keys(this.#fields)])) {
      if (this.#tables.has(name)) continue;
      const value = this.#fields[name];
      const [initial, before] = [this.#initial[name], this.#before.get(name)];
      assertType(name, initial, value);
      const allowsNaN = (): boolean => hasNaN(initial);
      const { json, note } = encodeValue(value, `field ${name}`, { warn, allowsNaN });
      const isChanged = before?.json !== json || before.note !== note;
      if (isChanged) changed.push(name);
      else if (this.#stored?.entries.has(name) === true) continue;
      else unstored.push(name);
      assertLoadable(name, initial, value, { json, note });
      // The added space keeps readers from taking this value for the marker of a table.
      const text = json === TABLE_MARKER ? `${json} ` : json;
      entries.set(name, {
        json: text,
        note: note === "" && impliesTypes(initial) ? PLAIN_NOTE : note,
      });
    }
    this.#warnOfRenames(warn);
    return { changed, unstored, entries };
  }

  /** A stored entry without a field, beside a field without an entry, suggests a rename. */
  #warnOfRenames(warn: (message: string) => void): void {
    const entries = this.#stored?.entries;
    if (entries === undefined) return;
    const added = Object.keys(this.#initial).filter((name) => !entries.has(name));
    if (added.length === 0) return;
    for (const [key, bytes] of entries) {
      if (Object.hasOwn(this.#initial, key) || key === SYSTEM_ENTRY || isRowKey(key)) continue;
      const isTable = isTableMarker(bytes);
      const names = added.filter((name) => this.#tables.has(name) === isTable);
      if (names.length === 0) continue;
      const fix = isTable
        ? "if the table was renamed, give it its former name"
        : "if the field was renamed, move its value with static migrations";
      warn(
        `the stored entry ${key} has no field, and ${names.join(", ")} is not stored yet: ${fix}`,
      );
      return;
    }
  }
}

/** Returns warnings for the large entries. `told` has the fields that were already warned of. */
export function largeFields(entries: Entries, told: Set<string>): readonly string[] {
  const large = [...entries].filter(
    ([name, { json }]) => json.length >= LARGE_FIELD && !told.has(name),
  );
  return large.map(([name, { json }]) => {
    told.add(name);
    const size = `${Math.round(json.length / 1024)} KiB`;
    return `field ${name} has ${size}, and every change rewrites it: make it a Table`;
  });
}

function storedValue(stored: ObjectState, name: string, initial: unknown): unknown {
  const parsed = parseEntry(stored, name);
  const value = stored.notes?.has(name) === true ? parsed : withTypesOf(initial, parsed);
  assertType(name, initial, value);
  return value;
}

/** NaN in an initial value is deliberate, so that field may hold it. */
function hasNaN(initial: unknown): boolean {
  let isFound = false;
  encodeValue(initial, "initial value", { allowsNaN: () => (isFound = true) });
  return isFound;
}

/** A deep copy. Instances of other classes are kept, since a copy would lack private state. */
function copyOf(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const copy = (part: unknown): unknown => copyOf(part, copies);
  const started = <T>(made: T): T => {
    copies.set(value, made);
    return made;
  };
  if (isPlainObject(value)) {
    // Spreading makes every key an own property, also "__proto__".
    const made = started({ ...value });
    for (const key of Object.keys(made)) made[key] = copy(made[key]);
    return Object.getPrototypeOf(value) === null ? Object.setPrototypeOf(made, null) : made;
  }
  if (builtInOf(value) !== classNameOf(value)) return value;
  if (types.isDate(value)) return started(new Date(value));
  if (types.isUint8Array(value)) return started(Uint8Array.prototype.slice.call(value));
  if (types.isArrayBuffer(value)) return started(value.slice(0));
  if (types.isMap(value)) {
    const made = started(new Map<unknown, unknown>());
    for (const [key, item] of value) made.set(copy(key), copy(item));
    return made;
  }
  if (types.isSet(value)) {
    const made = started(new Set<unknown>());
    for (const item of value) made.add(copy(item));
    return made;
  }
  const made = started<unknown[]>([]);
  for (const item of value as readonly unknown[]) made.push(copy(item));
  return made;
}

function assertType(name: string, declared: unknown, value: unknown): void {
  if (fitsType(declared, value)) return;
  throw new Error(`field ${name} is declared as ${typeOf(declared)} and got ${typeOf(value)}`);
}

/** Refuses a value that JSON turns into another type, because no later call could load it. */
function assertLoadable(name: string, declared: unknown, value: unknown, stored: Encoded): void {
  if (typeof value !== "object" || value === null) return;
  if (!("toJSON" in value) && !types.isBoxedPrimitive(value)) return;
  const loaded = decodeValue(stored.json, stored.note);
  if (fitsType(declared, loaded)) return;
  const [cls, type] = [classNameOf(value), typeOf(loaded)];
  const fix = `declare the field as ${type}, and make the ${cls} from it in the method`;
  throw new Error(`field ${name} is an instance of ${cls}, which would return as ${type}: ${fix}`);
}

function fitsType(declared: unknown, value: unknown): boolean {
  const [want, found] = [typeOf(declared), typeOf(value)];
  return want === "null" || found === "null" || want === found;
}

function typeOf(value: unknown): string {
  if (value === undefined || value === null) return "null";
  return Array.isArray(value) ? "array" : typeof value;
}
