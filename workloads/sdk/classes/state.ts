// The fields of an object as entries of the grid: one JSON text per field. Changes are found by
// comparing texts, so that a change inside of a list or map counts, too.
import { errorMessage } from "#api/base/index.ts";

const decoder = new TextDecoder("utf-8", { fatal: true });

/** JSON text by field. */
export type StateTexts = ReadonlyMap<string, string>;

/** The value of an entry; throws if it is no JSON. */
export function parseEntry(key: string, bytes: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(bytes));
  } catch (cause: unknown) {
    throw new Error(`entry ${key} is not JSON: ${errorMessage(cause)}`, { cause });
  }
}

/** Fills the fields of a new object with what is stored; entries without a field are left alone. */
export function fill(target: object, entries: ReadonlyMap<string, Uint8Array>): void {
  const fields = target as Record<string, unknown>;
  for (const name of Object.keys(target)) {
    const bytes = entries.get(name);
    if (bytes === undefined) continue;
    const value = parseEntry(name, bytes);
    assertType(name, fields[name], value);
    fields[name] = value;
  }
}

/** The fields as texts. Throws if a field has no JSON. */
export function textsOf(target: object): StateTexts {
  return new Map(
    Object.entries(target).map(([name, value]) => {
      const text = JSON.stringify(value ?? null) as string | undefined;
      if (text === undefined)
        throw new Error(`field ${name}: ${typeof value} cannot be stored as JSON`);
      return [name, text];
    }),
  );
}

/** The fields that differ, as a change of the object. */
export function changesOf(before: StateTexts, after: StateTexts): Readonly<Record<string, string>> {
  return Object.fromEntries([...after].filter(([name, text]) => before.get(name) !== text));
}

/** Length of a field's text from which on its author hears of it. */
const LARGE_FIELD = 262_144;

/** What to tell of the fields among these changes that are large, each once for `told`. */
export function largeFields(
  changes: Readonly<Record<string, string>>,
  told: Set<string>,
): readonly string[] {
  const large = Object.entries(changes).filter(
    ([name, text]) => text.length >= LARGE_FIELD && !told.has(name),
  );
  return large.map(([name, text]) => {
    told.add(name);
    const size = `${Math.round(text.length / 1024)} KiB`;
    return `field ${name} has ${size}, and every change rewrites it: move parts to other objects`;
  });
}

/** Throws if a method has given a field another JSON type than the declared one. */
export function assertTypes(initial: object, target: object): void {
  const declared = initial as Record<string, unknown>;
  for (const [name, value] of Object.entries(target)) assertType(name, declared[name], value);
}

function assertType(name: string, declared: unknown, value: unknown): void {
  const [want, found] = [jsonType(declared), jsonType(value)];
  if (want !== "null" && found !== "null" && want !== found) {
    throw new Error(`field ${name} is declared as ${want} and got ${found}`);
  }
}

function jsonType(value: unknown): string {
  if (value === undefined || value === null) return "null";
  return Array.isArray(value) ? "array" : typeof value;
}
