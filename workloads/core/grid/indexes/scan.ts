// One step of a query on one partition. Each position is checked against its object, because the
// index still has values that have expired, and only the start of long texts.
import { parseJson, utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { contentOf, type Query } from "#api/workload/oaas/classes/indexes.ts";
import { dataOf } from "#workloads/core/grid/entries/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { Entry, ObjectItem, ObjectReader } from "#workloads/core/grid/store/index.ts";
import { compareText, hasEnded, parseKey, recordAsOf } from "#workloads/core/grid/store/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

import { NUMBER_DIGITS, positionKey, readCatalog, type KeptIndex } from "./catalog.ts";
import { planQuery, positionOf, valuesOf, type QueryPlan } from "./positions.ts";
import { decodeField, storedFields } from "./stored-fields.ts";
import { unmigratedObjects } from "./unmigrated.ts";

/** A page ends after the object that brings its fields to this size. */
export const QUERY_PAGE_BYTES = 1024 * 1024;
/** The most positions that one step passes over without a result. */
const SKIPPED_MAX = 1_000;

/** A query on the index that serves it. */
export interface IndexScan {
  readonly definition: IndexDefinition;
  readonly plan: QueryPlan;
  readonly reverse: boolean;
  readonly select: readonly string[];
}

/** The part of the results that one step is asked for. */
export interface IndexPage {
  /** The position of the last result so far. */
  readonly after: string | undefined;
  readonly limit: number;
  /** Selects the objects that the partition serves. */
  readonly has?: ((id: string) => boolean) | undefined;
}

/** The committed records of a partition, at the time of the query. */
interface Source {
  readonly records: RecordReader;
  readonly objects: Pick<ObjectReader, "entry" | "record">;
  readonly nowMs: number;
}

/**
 * Chooses the oldest index of the query's name that can serve it; there are several during a
 * rollout. A text in its place says why none can.
 */
export function chooseIndex(query: Query, indexes: readonly IndexDefinition[]): IndexScan | string {
  const names = [...new Set(indexes.map(({ name }) => name))].join(", ");
  const others = names === "" ? "declare it in static indexes" : `the class has ${names}`;
  let problem = `there is no index ${query.index}: ${others}`;
  for (const definition of indexes.filter(({ name }) => name === query.index)) {
    const plan = planQuery(query, definition);
    const select = [...new Set(query.select ?? definition.fields)];
    if (typeof plan !== "string") return { definition, plan, reverse: query.reverse, select };
    problem = plan;
  }
  return problem;
}

/** The size of the selected fields of a result. */
export function fieldBytesOf({ fields = [] }: ObjectItem): number {
  return fields.reduce((sum, { value }) => sum + value.byteLength, 0);
}

/**
 * Returns results in the order of the query, and the position after which a further step continues
 * if this one has ended early. A text in their place says why the index is not ready.
 */
export function scanIndex(
  source: Source,
  scan: IndexScan,
  { after, limit, has }: IndexPage,
): { readonly items: readonly ObjectItem[]; readonly resumeAfter: string | undefined } | string {
  const { records } = source;
  const { name } = scan.definition;
  const { index, unmigrated } = readinessOf(records, scan.definition, has);
  if (index === undefined) return `is still building index ${name}; a full disk pauses the build`;
  if (unmigrated !== undefined)
    return `must migrate object ${JSON.stringify(unmigrated)} for index ${name}`;
  const items: ObjectItem[] = [];
  const [start, end] = restOf(scan, after);
  if (compareText(start, end) >= 0) return { items, resumeAfter: undefined };
  const keyOf = (text: string): Uint8Array => positionKey(records.number, index.number + text);
  const range = { start: keyOf(start), end: keyOf(end) };
  let [skipped, bytes] = [0, 0];
  for (const { key, value } of records.scan(range, { reverse: scan.reverse })) {
    const position = parseKey(key).entryKey.slice(NUMBER_DIGITS);
    const id = utf8Decode(value) ?? "";
    const item = has?.(id) === false ? undefined : resultOf(source, scan, id, position);
    if (item === undefined) skipped += 1;
    else items.push(item);
    bytes += item === undefined ? 0 : fieldBytesOf(item);
    if (items.length === limit) break;
    if (skipped === SKIPPED_MAX || bytes >= QUERY_PAGE_BYTES) {
      return { items, resumeAfter: position };
    }
  }
  return { items, resumeAfter: undefined };
}

/** The stored index once it is built, and an object that it then still waits for. */
export function readinessOf(
  records: RecordReader,
  definition: IndexDefinition,
  has?: IndexPage["has"],
): { readonly index?: KeptIndex; readonly unmigrated?: string | undefined } {
  const content = contentOf(definition);
  const index = readCatalog(records).kept.find((one) => contentOf(one) === content);
  if (index === undefined || index.builtTo !== undefined) return {};
  if (index.migrations === undefined) return { index };
  return { index, unmigrated: firstUnmigrated(records, index, has) };
}

/** Skips the objects that a move has yet to delete here, unless they are many. */
function firstUnmigrated(
  records: RecordReader,
  index: KeptIndex,
  has: IndexPage["has"],
): string | undefined {
  let skipped = 0;
  for (const id of unmigratedObjects(records, index)) {
    if (has?.(id) !== false || (skipped += 1) === SKIPPED_MAX) return id;
  }
  return undefined;
}

/** The part of the plan's range that follows a position. */
function restOf({ plan, reverse }: IndexScan, after: string | undefined): [string, string] {
  const { start, end } = plan;
  if (after === undefined) return [start, end];
  if (reverse) return [start, compareText(after, end) < 0 ? after : end];
  return [compareText(after, start) < 0 ? start : `${after}\u0000`, end];
}

function resultOf(
  { objects, nowMs }: Source,
  { definition, plan, select }: IndexScan,
  id: string,
  position: string,
): ObjectItem | undefined {
  const stored = objects.record(id);
  const expiry = stored?.expiry;
  const record = stored && (expiry === undefined ? stored : recordAsOf(stored, nowMs));
  if (record === undefined || record.tombstone) return undefined;
  const fieldOf = storedFields(id, record, objects);
  const liveOf = (field: string): Uint8Array | undefined =>
    expiry !== undefined && hasEnded(expiry, field, nowMs) ? undefined : fieldOf(field);
  const values = valuesOf(definition, (field) => decodeField(liveOf(field)));
  if (!plan.matches(values) || positionOf(values, id) !== position) return undefined;
  const fields = select.flatMap((key): readonly Entry[] => {
    const value = liveOf(key) ?? initialOf(definition, key);
    if (value === undefined || parseJson(utf8Decode(dataOf(value)) ?? "") === undefined) return [];
    return [{ key, value: new Uint8Array(value) }];
  });
  return { id, version: record.version, entryCount: record.entryCount, position, fields };
}

/** The initial value of an indexed field, as an encoded oprc.ValData. */
function initialOf({ fields, initial }: IndexDefinition, field: string): Uint8Array | undefined {
  const json = initial[fields.indexOf(field)];
  return json === undefined ? undefined : new WireWriter().bytes(1, utf8Encode(json)).finish();
}
