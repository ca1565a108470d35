// Reads the fields of JSON that a function has written. A field of the wrong type counts as absent.

/** The fields of a JSON object. */
export type JsonFields = Readonly<Record<string, unknown>>;

/** The fields of this text; undefined if it is not a JSON object. */
export function parseFields(text: string | undefined): JsonFields | undefined {
  if (text === undefined) return undefined;
  try {
    return fieldsOf(JSON.parse(text));
  } catch (cause: unknown) {
    if (cause instanceof SyntaxError) return undefined;
    throw cause;
  }
}

/** Returns the value if it is an object. */
export function fieldsOf(value: unknown): JsonFields | undefined {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  return isObject ? (value as JsonFields) : undefined;
}

/** Returns the value if it is a string. */
export function textOf(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}

/** The strings of a list. */
export function textsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((one) => typeof one === "string") : [];
}

/** Returns the value if it is a non-negative integer. */
export function countOf(value: unknown): number | undefined {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0 ? value : undefined;
}
