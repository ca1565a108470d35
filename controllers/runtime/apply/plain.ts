// Objects are sent to the API server as JSON, so they are normalized to JSON before comparing.

/**
 * Returns `value` as it would be after a round trip through JSON: without undefined members or
 * prototypes. Usually `value` is already plain and is returned without a copy, so never mutate the
 * result.
 */
export function plain<T extends object>(value: T): T {
  return isPlain(value) ? value : (JSON.parse(JSON.stringify(value)) as T);
}

function isPlain(value: unknown): boolean {
  switch (typeof value) {
    case "string":
    case "boolean":
      return true;
    case "number":
      return Number.isFinite(value) && !Object.is(value, -0);
    case "object":
      return value === null || (Array.isArray(value) ? isPlainList(value) : isPlainMap(value));
    default:
      return false;
  }
}

function isPlainList(value: readonly unknown[]): boolean {
  // A loop instead of `every`, which skips the holes of a sparse array.
  for (const item of value) if (!isPlain(item)) return false;
  return true;
}

function isPlainMap(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) return false;
  for (const key of Object.keys(value)) {
    if (key === "toJSON" || !isPlain((value as Record<string, unknown>)[key])) return false;
  }
  return true;
}
