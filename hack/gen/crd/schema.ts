// The schema type that all steps of the compiler share, and functions to read it.

/** A JSON schema node, or any other part of a document. */
export type Schema = { readonly [key: string]: unknown };

/** True for a node: neither a list nor a scalar. */
export function isSchema(value: unknown): value is Schema {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns `value` if it is a node, otherwise an empty node. */
export function asSchema(value: unknown): Schema {
  return isSchema(value) ? value : {};
}

/** Returns `value` if it is a list, otherwise an empty list. */
export function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as unknown[]) : [];
}
