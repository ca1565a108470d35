// Holds the pages of a query against full scans before and after them. It compares values itself,
// and shares no code with the indexes.
import { inspect, isDeepStrictEqual } from "node:util";

import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import type { Bounds, Query, Scalar } from "#api/workload/oaas/classes/indexes.ts";
import { INDEXED_CHARACTERS } from "#api/workload/oaas/classes/indexes.ts";

/** An object as a read or a query has returned it, with its fields parsed. */
export interface Seen {
  readonly id: string;
  readonly version: bigint;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** The results of all pages of a query. */
export interface Paging {
  readonly query: Query;
  readonly results: readonly Seen[];
}

/** What the scans have shown about the time of a paging. */
export interface Known {
  /** The objects that have not changed, by id. Undefined stands for one that has not existed. */
  readonly unchanged: ReadonlyMap<string, Seen | undefined>;
  /** A field that may have expired. Until the sweep, an index with it omits its object. */
  readonly unswept: string | undefined;
}

const TYPES = ["null", "boolean", "number", "string", "object"];

/** Why the paging fits none of the definitions that its index may have had. */
export function pagingViolationOf(
  paging: Paging,
  definitions: readonly IndexDefinition[],
  known: Known,
): string | undefined {
  const problems = definitions
    .filter(({ name }) => name === paging.query.index)
    .map((definition) => problemOf(paging, definition, known));
  if (problems.includes(undefined)) return undefined;
  return `queries: ${JSON.stringify(paging.query)} ${problems.join(", or ")}`;
}

function problemOf(
  { query, results }: Paging,
  index: IndexDefinition,
  { unchanged, unswept }: Known,
): string | undefined {
  const alien = results.find(({ fields }) => !matches(query, fields));
  if (alien !== undefined) return `has returned ${alien.id}, which does not match`;
  const early = results.find((one, at) => {
    const before = results[at - 1];
    return before !== undefined && order(index, before, one) * (query.reverse ? -1 : 1) >= 0;
  });
  if (early !== undefined) return `has returned ${early.id} out of order`;
  for (const [id, stored] of unchanged) {
    const found = results.filter((one) => one.id === id);
    const isUnswept = index.fields.some(
      (key) => key === unswept && !(key in (stored?.fields ?? {})),
    );
    if (found.length === 0 && isUnswept) continue;
    const expected = stored === undefined ? [] : [resultOf(index, stored)];
    const wanted = expected.filter(({ fields }) => matches(query, fields));
    if (found.length !== wanted.length) return `has returned ${id} ${found.length} times`;
    if (!isDeepStrictEqual(found, wanted))
      return `has returned ${textOf(found)}, not ${textOf(wanted)}`;
  }
  return undefined;
}

function textOf(objects: readonly Seen[]): string {
  return inspect(objects, { breakLength: Infinity, compact: true });
}

/** The object with only the fields of the index, and initial values for the absent ones. */
function resultOf({ fields, initial }: IndexDefinition, stored: Seen): Seen {
  const values = fields.map((key, at): [string, unknown] => [
    key,
    key in stored.fields ? stored.fields[key] : JSON.parse(initial[at] ?? ""),
  ]);
  return { ...stored, fields: Object.fromEntries(values) };
}

function matches({ where }: Query, fields: Seen["fields"]): boolean {
  return Object.entries(where).every(([key, condition]) => holds(condition, fields[key]));
}

function holds(condition: Scalar | Bounds, value: unknown): boolean {
  if (condition === null || typeof condition !== "object") return value === condition;
  return Object.entries(condition).every(([name, bound]) => {
    const sign = Math.sign(compare(value, bound));
    const isInside = sign === 0 ? name.endsWith("e") : sign === (name.startsWith("g") ? 1 : -1);
    return typeof value === typeof bound && isInside;
  });
}

function order({ fields }: IndexDefinition, a: Seen, b: Seen): number {
  const start = (value: unknown): unknown =>
    typeof value === "string" ? value.slice(0, INDEXED_CHARACTERS) : value;
  const signs = fields.map((key) => compare(start(a.fields[key]), start(b.fields[key])));
  return signs.find((sign) => sign !== 0) ?? compare(a.id, b.id);
}

function compare(a: unknown, b: unknown): number {
  const rank = (value: unknown): number => TYPES.indexOf(value === null ? "null" : typeof value);
  if (rank(a) !== rank(b) || typeof a === "object") return rank(a) - rank(b);
  if (typeof a !== "string") return Number(a) - Number(b);
  return Buffer.compare(Buffer.from(a), Buffer.from(String(b)));
}
