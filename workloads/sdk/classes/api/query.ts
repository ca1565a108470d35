// Queries across the objects of a class.
import { types } from "node:util";

import type { Query } from "#api/workload/oaas/classes/indexes.ts";
import { parseQuery, QUERY_LIMIT_MAX, shapeOf } from "#api/workload/oaas/classes/indexes.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";

import { OaaSError } from "../errors.ts";
import { decodeValue } from "../state/revive.ts";
import { runningBinding } from "./binding.ts";
import type { World } from "./world.ts";

const LIMIT_DEFAULT = 100;

/** The bounds of a range. It matches only values of their type. */
export interface Range<Value> {
  /** Above this value. */
  readonly gt?: Value;
  /** At or above this value. */
  readonly gte?: Value;
  /** Below this value. */
  readonly lt?: Value;
  /** At or below this value. */
  readonly lte?: Value;
}

/** Settings of {@link query} on the class `T`. */
export interface QueryOptions<T> {
  /** Values for the first fields of the index. The last of those may have a range instead. */
  readonly where?: { readonly [Field in keyof T]?: T[Field] | Range<NonNullable<T[Field]>> };
  /** The fields to return. Default: those of the index. */
  readonly select?: readonly (keyof T & string)[];
  /** Begins with the highest values. Default false. */
  readonly reverse?: boolean;
  /** The most results, up to 1,000. Default 100. */
  readonly limit?: number;
  /** The `cursor` of the page before, whose other settings must be repeated. */
  readonly cursor?: string | null | undefined;
}

/** One page of the results of {@link query}. */
export interface QueryPage<T> {
  /** The objects in the order of the index, each with its id, version and selected fields. */
  readonly items: readonly {
    readonly id: string;
    readonly version: number;
    readonly fields: Partial<T>;
  }[];
  /** Continues the query; undefined after the last page. Any page may be short or empty. */
  readonly cursor: string | undefined;
}

/**
 * Finds objects of a class of the same package by one of its indexes. It sees every write
 * that has been answered, and waits for no object's turn. The results are no snapshot, so check
 * them again in the method that changes an object. A durable method or a workflow queries inside a
 * step.
 *
 * Rejects with {@link OaaSError} for an invalid value or cursor, and with another error if the
 * index cannot serve the query. While the index is being built, it waits until the method times
 * out.
 *
 * @example
 * ```ts
 * import { index, method, OaaSObject, query } from "oaas";
 *
 * export default class Booking extends OaaSObject {
 *   static indexes = { byDay: index("state", "day") };
 *
 *   state = "new";
 *   day = "";
 *
 *   @method({ stateless: true, readonly: true })
 *   async unpaid(day: string) {
 *     const where = { state: "unpaid", day: { lte: day } };
 *     const { items } = await query<Booking>("shop.Booking", "byDay", { where });
 *     return items.map(({ id }) => id);
 *   }
 * }
 * ```
 */
export async function query<T = Record<string, unknown>>(
  cls: string,
  index: string,
  options: QueryOptions<NoInfer<T>> = {},
): Promise<QueryPage<T>> {
  const { world, ref, indexes } = runningBinding("query");
  if (packageOf(cls) !== packageOf(ref.cls)) {
    throw new OaaSError(`${cls} is not of this package: call one of its methods, which may query`);
  }
  // During a rollout, the data pods have the indexes of two versions under one name.
  const own = cls === ref.cls ? indexes.find(({ name }) => name === index) : undefined;
  const page = await queryIn<T>(world, cls, index, { ...options, shape: own && shapeOf(own) });
  // Only the results tell which fields another class has.
  for (const field of page.items.length === 0 ? [] : (options.select ?? [])) {
    if (page.items.some(({ fields }) => Object.hasOwn(fields, field))) continue;
    const subject = `select names ${JSON.stringify(field)}`;
    world.warn(`${subject}, which no result of ${cls} has stored: check its spelling`, ref);
  }
  return page;
}

/** Validates a query, and runs it in a world. */
export async function queryIn<T>(
  world: Pick<World, "find">,
  cls: string,
  index: string,
  { limit = LIMIT_DEFAULT, cursor, ...options }: QueryOptions<T> & Pick<Query, "shape">,
): Promise<QueryPage<T>> {
  if (!Number.isInteger(limit) || limit < 1 || limit > QUERY_LIMIT_MAX) {
    throw new OaaSError(`limit must be a whole number from 1 to ${QUERY_LIMIT_MAX}`);
  }
  if (typeof (cursor ?? "") !== "string") {
    throw new OaaSError("cursor must be a text: give the cursor of the page before, or none");
  }
  assertComparable(options.where ?? {}, "where");
  const json = JSON.stringify({ ...options, index });
  const parsed = parseQuery(json);
  if (typeof parsed === "string") throw new OaaSError(parsed);
  const after = typeof cursor === "string" ? Buffer.from(cursor, "base64url") : undefined;
  const found = await world.find({ class: cls, query: json, limit, cursor: after });
  const items = found.items.map(({ id, version, fields }) => {
    const decoded = fields.map(({ key, data, note }) => [
      key,
      decodeValue(Buffer.from(data).toString(), note),
    ]);
    return { id, version, fields: Object.fromEntries(decoded) as Partial<T> };
  });
  return { items, cursor: found.cursor && Buffer.from(found.cursor).toString("base64url") };
}

/** JSON would drop `undefined` and turn NaN into null, and so change what the query matches. */
function assertComparable(value: unknown, path: string): void {
  if (typeof value === "object" && value !== null && !types.isDate(value)) {
    for (const [key, one] of Object.entries(value)) assertComparable(one, `${path}.${key}`);
    return;
  }
  const isNumeric = typeof value === "number" || types.isDate(value);
  const isPlain = value === null || typeof value === "string" || typeof value === "boolean";
  if (isNumeric ? Number.isFinite(Number(value)) : isPlain) return;
  const fix = "give a text, a finite number, a boolean, a Date or null";
  throw new OaaSError(
    `${path} is ${typeof value === "bigint" ? "a bigint" : String(value)}: ${fix}`,
  );
}
