// Extracts what some field managers own of a value. Pure. Source: `metav1.FieldsV1`.

import { isDeepStrictEqual } from "node:util";

/** A set of fields in the format of `fieldsV1`. An empty set stands for the whole value. */
export interface Fields {
  readonly [step: string]: Fields;
}

/** The part of `value` that is in one of the sets; undefined without a set. */
export function ownedPart(value: unknown, sets: readonly Fields[]): unknown {
  if (sets.length === 0) return undefined;
  const steps = sets.flatMap((set) => Object.entries(set));
  if (steps.length === 0 || typeof value !== "object" || value === null) return value;
  const partOf = (member: unknown, selects: (step: string) => boolean): unknown =>
    ownedPart(
      member,
      steps.flatMap(([step, set]) => (selects(step) ? [set] : [])),
    );
  if (Array.isArray(value)) {
    const items = value.map((item) => partOf(item, (step) => selectsItem(step, item)));
    return items.filter((item) => item !== undefined);
  }
  const members = Object.entries(value).map(
    ([name, member]) => [name, partOf(member, (step) => step === `f:${name}`)] as const,
  );
  return Object.fromEntries(members.filter(([, member]) => member !== undefined));
}

function selectsItem(step: string, item: unknown): boolean {
  if (step.startsWith("v:")) return isDeepStrictEqual(JSON.parse(step.slice(2)), item);
  if (!step.startsWith("k:")) return false;
  const keys = Object.entries(JSON.parse(step.slice(2)) as object);
  return keys.every(([name, key]) => (item as Readonly<Record<string, unknown>>)[name] === key);
}
