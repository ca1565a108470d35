// Reads the value at a path in a spec, and copies a spec with another value at that path.
import { schemaAt, type Schema, type Step } from "./schema.ts";
import { leastValue } from "./values.ts";

/** A spec, or a part of one. */
export type Json = unknown;

/**
 * Returns the value at the path, or undefined if there is none. In a list, the path follows the
 * first element.
 */
export function valueAt(document: Json, steps: readonly Step[]): Json {
  return steps.reduce<Json>((at, step) => {
    if (at === undefined || at === null) return undefined;
    if (step === "[]") return Array.isArray(at) ? (at[0] as Json) : undefined;
    return (at as Readonly<Record<string, Json>>)[step];
  }, document);
}

/**
 * Returns the document with this value at the path. Missing parents are created with only their
 * required fields. `undefined` removes the property and keeps its neighbours.
 */
export function withValue(
  document: Json,
  steps: readonly Step[],
  value: Json,
  schema: Schema,
): Json {
  const [step, ...rest] = steps;
  if (step === undefined) return value;
  if (step === "[]") {
    const list = Array.isArray(document) ? (document as readonly Json[]) : [];
    const first = list[0] ?? leastValue(schemaAt(schema, ["[]"]));
    return [withValue(first, rest, value, schemaAt(schema, ["[]"])), ...list.slice(1)];
  }
  const object = (document ?? leastValue(schema)) as Readonly<Record<string, Json>>;
  const { [step]: before, ...others } = object;
  if (rest.length === 0 && value === undefined) return others;
  if (before === undefined && value === undefined) return object;
  return { ...object, [step]: withValue(before, rest, value, schemaAt(schema, [step])) };
}

/**
 * Returns variants of the document without the siblings of the property or of its parents, which
 * may exclude it. The nearest parent comes first. Required fields are kept.
 */
export function withoutNeighbours(
  document: Json,
  steps: readonly Step[],
  schema: Schema,
): readonly Json[] {
  const found: Json[] = [];
  for (let depth = steps.length - 1; depth >= 0; depth -= 1) {
    const parent = steps.slice(0, depth);
    const own = steps[depth];
    const at = valueAt(document, parent);
    const parentSchema = schemaAt(schema, parent);
    if (own === "[]" || own === undefined || typeof at !== "object" || at === null) continue;
    const kept = Object.entries(at).filter(
      ([name]) => name === own || (parentSchema.required ?? []).includes(name),
    );
    found.push(withValue(document, parent, Object.fromEntries(kept), schema));
  }
  return found;
}

/** Returns one variant of the document for each part, with that part's value set at its path. */
export function withParts(
  document: Json,
  parts: readonly { readonly steps: readonly Step[]; readonly value: Json }[],
  schema: Schema,
): readonly Json[] {
  return parts.map(({ steps, value }) =>
    withValue(document, steps, known(value, schemaAt(schema, steps)), schema),
  );
}

/** Returns the value without the fields that the schema does not know. */
function known(value: Json, schema: Schema): Json {
  if (Array.isArray(value)) return value.map((item: Json) => known(item, schema.items ?? {}));
  const { properties } = schema;
  if (properties === undefined || typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, below]): [string, Json][] => {
      const own = properties[name];
      return own === undefined ? [] : [[name, known(below, own)]];
    }),
  );
}

/** Returns all values at the path, following every element of every list on the way. */
export function elementsAt(document: Json, steps: readonly Step[]): readonly Json[] {
  return steps.reduce<readonly Json[]>(
    (found, step) =>
      found.flatMap((at): readonly Json[] => {
        if (at === undefined || at === null) return [];
        if (step === "[]") return Array.isArray(at) ? (at as readonly Json[]) : [];
        const below = (at as Readonly<Record<string, Json>>)[step];
        return below === undefined ? [] : [below];
      }),
    [document],
  );
}

/** Formats the path with the first element of each list, as in `spec.classes[0].keys[0].type`. */
export function placeOf(steps: readonly Step[]): string {
  return steps.reduce<string>(
    (text, step) => (step === "[]" ? `${text}[0]` : `${text}.${step}`),
    "spec",
  );
}

/** Whether the message names this field, or refuses an enclosing field as a whole. */
export function namesPlace(message: string, steps: readonly Step[]): boolean {
  // A rule about two fields is reported at one of them, and names the other by the end of its path.
  if (steps.length > 2 && message.includes(steps.slice(-2).join("."))) return true;
  for (let depth = steps.length; depth > 0; depth -= 1) {
    const place = placeOf(steps.slice(0, depth)).replace("spec.", "");
    const after = depth === steps.length ? /^([^A-Za-z0-9_]|$)/ : /^([:,; ]|$)/;
    for (let at = message.indexOf(place); at >= 0; at = message.indexOf(place, at + 1)) {
      if (after.test(message.slice(at + place.length))) return true;
    }
  }
  return false;
}
