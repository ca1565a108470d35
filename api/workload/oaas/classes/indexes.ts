// The indexes of a class, and the queries that use them. A query travels as JSON in a listing of
// objects, from the SDK or the gateway to the data pods.
import { isRecord, isTextList, parseJson } from "#api/base/index.ts";

import type { IndexDefinition } from "../../../oaas/v1alpha1/index.ts";

/** The most indexes of one version of a class. */
export const INDEXES_MAX = 8;
/** The most fields of one index. */
export const INDEX_FIELDS_MAX = 4;
/** Texts are ordered by this many characters, and beyond them by the ids of their objects. */
export const INDEXED_CHARACTERS = 64;
/** The most results in one page. */
export const QUERY_LIMIT_MAX = 1_000;
/** The empty method by which a data pod has an object migrated. No method can have this name. */
export const MIGRATE_FUNCTION = "oaas.migrate";
const SELECT_MAX = 64;
const NAME = /^[A-Za-z_][A-Za-z0-9_]{0,62}$/;
const BOUNDS = ["gt", "gte", "lt", "lte"] as const;

/** A value that an index can hold. */
export type Scalar = string | number | boolean | null;
/** The bounds of a range. It matches only values of their type. */
export type Bounds = { readonly [Name in (typeof BOUNDS)[number]]?: NonNullable<Scalar> };

/** A query without its page. */
export interface Query {
  readonly index: string;
  /** Values for the first fields of the index. The last of those may have bounds instead. */
  readonly where: Readonly<Record<string, Scalar | Bounds>>;
  readonly reverse: boolean;
  /** The fields to return; absent for those of the index. */
  readonly select?: readonly string[] | undefined;
  /** The {@link shapeOf} that the asking code declares, if it is of the queried class. */
  readonly shape?: string | undefined;
}

/** Whether a text can name an index. */
export function isIndexName(name: string): boolean {
  return NAME.test(name);
}

/** Whether a value of JSON is a {@link Scalar}. */
export function isScalar(value: unknown): value is Scalar {
  return value === null || typeof value !== "object";
}

/** Identifies the content of an index. The name has no part in it, so a rename rebuilds nothing. */
export function contentOf({ fields, initial, migrations }: Omit<IndexDefinition, "name">): string {
  return JSON.stringify({ fields, initial, migrations });
}

/** Tells the versions of one index apart, except by initial values, which pods may compute. */
export function shapeOf({ fields, migrations = 0 }: IndexDefinition): string {
  return JSON.stringify([migrations, ...fields]);
}

/** Encodes definitions for the runner's report, without spaces and colons. */
export function encodeIndexes(indexes: readonly IndexDefinition[]): string {
  const lists = indexes.map(({ name, fields, initial, migrations }) => [
    name,
    fields,
    initial,
    ...(migrations === undefined ? [] : [migrations]),
  ]);
  return JSON.stringify(lists).replace(/[ :]|[^ -~]/g, (unit) => {
    return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

/** Reads the text of {@link encodeIndexes}; undefined if it is malformed. */
export function parseIndexes(text: string): readonly IndexDefinition[] | undefined {
  const lists = parseJson(text);
  if (!Array.isArray(lists) || lists.length > INDEXES_MAX) return undefined;
  const indexes = lists.flatMap((list: unknown) => {
    const [name, fields, initial, count] = Array.isArray(list) ? (list as unknown[]) : [];
    if (typeof name !== "string" || !isTextList(fields) || !isTextList(initial)) return [];
    const index = {
      name,
      fields,
      initial,
      ...(count !== undefined && { migrations: Number(count) }),
    };
    return isDefinition(index) ? [index] : [];
  });
  return indexes.length === lists.length ? indexes : undefined;
}

/** Whether a definition is within the limits, and has a scalar of JSON for each of its fields. */
export function isDefinition({ name, fields, initial, migrations = 1 }: IndexDefinition): boolean {
  if (!Number.isInteger(migrations) || migrations < 1) return false;
  const isValue = (text: string): boolean => {
    const value = parseJson(text);
    return value !== undefined && isScalar(value) && text.length <= 1_024;
  };
  const isCounted = fields.length > 0 && fields.length <= INDEX_FIELDS_MAX;
  const isNamed = isIndexName(name) && fields.every(({ length }) => length > 0 && length <= 128);
  return isNamed && isCounted && initial.length === fields.length && initial.every(isValue);
}

/** Reads a query from JSON. A text in its place says what is wrong. */
export function parseQuery(json: string): Query | string {
  const value = parseJson(json);
  if (!isRecord(value)) return "a query must be a JSON object";
  const { index, where = {}, reverse = false, select, shape, ...rest } = value;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) return `a query has no option ${unknown}`;
  if (typeof index !== "string" || !isIndexName(index)) return "index must name an index";
  if (shape !== undefined && typeof shape !== "string") return "shape must be a text";
  if (typeof reverse !== "boolean") return "reverse must be true or false";
  if (select !== undefined && !(isTextList(select) && select.length <= SELECT_MAX)) {
    return `select must list at most ${SELECT_MAX} fields`;
  }
  if (!isRecord(where)) return 'where must be an object, such as {"state":"unpaid"}';
  const problem = Object.entries(where).flatMap(([field, one]) => problemOf(field, one) ?? []);
  return problem[0] ?? { index, where: where as Query["where"], reverse, select, shape };
}

function problemOf(field: string, condition: unknown): string | undefined {
  if (isScalar(condition)) return undefined;
  const names = isRecord(condition) ? Object.keys(condition) : [];
  const known: readonly string[] = BOUNDS;
  const has = (start: string): number => names.filter((name) => name.startsWith(start)).length;
  if (names.length === 0 || !names.every((name) => known.includes(name))) {
    return `where.${field} must be a text, a number, a boolean, null, or bounds such as {"gte":1}`;
  }
  if (has("g") > 1 || has("l") > 1) return `where.${field} has two bounds on the same side`;
  const bounds: readonly unknown[] = Object.values(condition as object);
  const isLike = (bound: unknown): boolean => typeof bound === typeof bounds[0];
  if (bounds.every((bound) => bound !== null && isScalar(bound) && isLike(bound))) return undefined;
  return `the bounds of where.${field} must all be texts, all numbers or all booleans`;
}
