// Typed reads of the parsed YAML of a kubeconfig. A value of another type counts as absent.
import { resolve } from "node:path";

/** A mapping of a kubeconfig. */
export type Fields = Readonly<Record<string, unknown>>;

/** A cluster, user or context. */
export interface Entry {
  readonly fields: Fields;
  /** Folder of the file that defines it. */
  readonly directory: string;
}

/** Returns the value if it is a mapping, and otherwise an empty mapping. */
export function fieldsOf(value: unknown): Fields {
  return typeof value === "object" && value !== null ? (value as Fields) : {};
}

/** Returns the value if it is a list, and otherwise an empty list. */
export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/** A text or number as text; undefined if it is empty, as kubectl writes unset fields. */
export function textOf(value: unknown): string | undefined {
  if (typeof value === "number") return String(value);
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** The absolute path of the file that a field names. */
export function pathOf({ fields, directory }: Entry, name: string): string | undefined {
  const path = textOf(fields[name]);
  return path === undefined ? undefined : resolve(directory, path);
}
