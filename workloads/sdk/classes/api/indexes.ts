// The declaration of a class's indexes. The mark is a registered symbol, so it is found even if the
// class was built with another copy of this module.
import { types } from "node:util";

import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import {
  INDEX_FIELDS_MAX,
  INDEXES_MAX,
  isDefinition,
  isIndexName,
} from "#api/workload/oaas/classes/indexes.ts";

import { runShifted } from "../shifted-date.ts";
import { migrationsOf } from "../state/migrations.ts";

const MARK = Symbol.for("oaas.index");
/** Changes every part of a date, from its millisecond to its year. */
const SHIFT_MS = 400 * 86_400_000 + 3_661_001;
/** This many new objects reveal an initial value that chance picks from a few. */
const SAMPLES = 256;
const ORDERED = "a text, number, boolean, Date or null";

/** An item of `static indexes`, which {@link index} returns. */
export interface Index {
  /** The indexed fields, in the order by which they sort. */
  readonly fields: readonly string[];
  /** See {@link IndexOptions}. */
  readonly migrations: number;
}

/** The optional last argument of {@link index}. */
export interface IndexOptions {
  /**
   * The number of the last migration that changes one of the fields, counted from 1. Objects that
   * lack it are migrated before the index answers. Default 0.
   */
  readonly migrations?: number;
}

/**
 * Declares an index on one to four fields, for {@link query}. Each field must hold a text, a
 * number, a boolean, a Date or null. A class has at most eight indexes, and fails to load if one is
 * invalid.
 *
 * @example
 * ```ts
 * import { index, OaaSObject } from "oaas";
 *
 * export default class Booking extends OaaSObject {
 *   static indexes = { byDay: index("state", "day") };
 *
 *   state = "new";
 *   day = "";
 * }
 * ```
 */
export function index(...fields: readonly string[] | readonly [...string[], IndexOptions]): Index {
  const last = fields.at(-1);
  const hasOptions = typeof last === "object" && !Array.isArray(last);
  const names = (hasOptions ? fields.slice(0, -1) : fields) as readonly string[];
  const migrations = hasOptions ? (last.migrations ?? 0) : 0;
  return Object.defineProperty({ fields: names, migrations }, MARK, { value: true });
}

/**
 * The indexes of a class. Items of `static indexes` that do not come from {@link index} are
 * ignored. Throws for an invalid one.
 */
export function indexesOf(target: new () => object): readonly IndexDefinition[] {
  const { indexes } = target as { readonly indexes?: unknown };
  if (isIndex(indexes) || (Array.isArray(indexes) && indexes.some(isIndex))) {
    throw new Error('give each index a name: static indexes = { byState: index("state") }');
  }
  const items = Object.entries(indexes ?? {}).filter(([, item]) => isIndex(item));
  if (items.length === 0) return [];
  if (items.length > INDEXES_MAX) throw new Error(`a class has at most ${INDEXES_MAX} indexes`);
  const samples = Array.from({ length: SAMPLES }, () => new target());
  const objects = [runShifted(SHIFT_MS, () => new target()), ...samples];
  const known = migrationsOf(target).length;
  return items.map(([name, item]) => {
    const { fields, migrations } = item as Index;
    if (!Number.isInteger(migrations) || migrations < 0 || migrations > known) {
      const range = `a whole number from 0 to ${known}, the length of static migrations`;
      throw new Error(`migrations of index ${name} must be ${range}`);
    }
    return { ...definitionOf(name, fields, objects), ...(migrations > 0 && { migrations }) };
  });
}

/** A warning for each indexed field of this object whose value its index cannot order. */
export function indexWarnings(
  indexes: readonly IndexDefinition[],
  object: object,
): readonly string[] {
  return indexes.flatMap(({ name, fields }) =>
    fields.flatMap((field) => {
      const value = (object as Record<string, unknown>)[field];
      if (isOrdered(value)) return [];
      const kind = typeof value === "bigint" ? "a bigint" : "an object or array";
      return [`field ${field} holds ${kind}, which index ${name} cannot order: store ${ORDERED}`];
    }),
  );
}

function isIndex(value: unknown): value is Index {
  return typeof value === "object" && value !== null && MARK in value;
}

/** An initial value that depends on the time or on chance counts as null. */
function definitionOf(
  name: string,
  fields: readonly string[],
  objects: readonly object[],
): IndexDefinition {
  if (!isIndexName(name)) throw new Error(`index "${name}" must be named like a variable`);
  const count = new Set(fields).size;
  if (count === 0 || count > INDEX_FIELDS_MAX || count < fields.length) {
    throw new Error(`index ${name} must have 1 to ${INDEX_FIELDS_MAX} different fields`);
  }
  const initial = fields.map((field) => {
    const [json = "null", ...others] = new Set(objects.map((one) => initialOf(name, one, field)));
    return others.length === 0 ? json : "null";
  });
  const definition = { name, fields, initial };
  if (isDefinition(definition)) return definition;
  throw new Error(`index ${name} has a field whose name or initial value is too long`);
}

function initialOf(name: string, object: object, field: string): string {
  if (typeof field !== "string" || !Object.hasOwn(object, field)) {
    const fix = "name a field that has an initial value";
    throw new Error(`index ${name} has ${JSON.stringify(field)}, which is not a field: ${fix}`);
  }
  const value = (object as Record<string, unknown>)[field] ?? null;
  // JSON has no name for infinity, but reads this number as it.
  if (value === Infinity || value === -Infinity) return value < 0 ? "-1e999" : "1e999";
  if (isOrdered(value)) return JSON.stringify(value);
  throw new Error(`index ${name} has ${field}, which is not ${ORDERED}`);
}

function isOrdered(value: unknown): boolean {
  const isPlain = ["string", "number", "boolean", "undefined"].includes(typeof value);
  return value === null || isPlain || types.isDate(value);
}
