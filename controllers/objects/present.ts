// Removes undefined fields. Under server-side apply, an absent field is one that we do not own,
// which differs from a field set to undefined, and the compiler keeps the two apart. These
// functions are the only way to turn an optional value into an absent field.

/** `T` without the keys that may be undefined; those become optional. */
export type Present<T> = {
  [K in keyof T as undefined extends T[K] ? never : K]: T[K];
} & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>;
};

/** A shallow copy of `value` without the keys whose value is undefined, in the same order. */
export function present<T extends object>(value: T): Present<T> {
  const kept: Record<string, unknown> = {};
  for (const [key, field] of Object.entries(value)) if (field !== undefined) kept[key] = field;
  return kept as Present<T>; // Safe cast: the loop matches the type.
}

/**
 * Returns `list`, or undefined if it is empty or absent. Applying an empty list would claim
 * ownership of the field.
 */
export function nonEmpty<T>(list: readonly T[] | undefined): T[] | undefined {
  return list === undefined || list.length === 0 ? undefined : [...list];
}

/** `map` with its keys sorted, or undefined if it is empty or not there. */
export function nonEmptyMap(
  map: Readonly<Record<string, string>> | undefined,
): Record<string, string> | undefined {
  if (map === undefined) return undefined;
  const keys = Object.keys(map).sort(compareText);
  return keys.length === 0 ? undefined : Object.fromEntries(keys.map((k) => [k, map[k] ?? ""]));
}

/**
 * Compares by UTF-16 code units, so that the order is the same on every machine and in every
 * locale.
 */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
