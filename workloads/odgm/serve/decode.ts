// Decodes and validates requests. A refusal here is the caller's error, and no data has been
// touched. Entry keys are used unchanged; object ids follow the rule of their class.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ODGM_SLOTS } from "#api/workload/oaas/programs/odgm.ts";
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { LATER_MAX, LATER_MS_MAX } from "#api/workload/oaas/calls/write-limits.ts";
import type { SlotSpan } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import {
  decodeBatchRequest,
  decodeConditions,
  decodeCursor,
  decodeKeyRequest,
  decodeListObjectsRequest,
  decodeListValuesRequest,
  decodeObjectRequest,
  decodeSetKeyRequest,
  decodeSetRequest,
  pageLimit,
  parseEntryKey,
  PRIVATE_KEY_BYTES_MAX,
  type Addressed,
  type CursorScope,
  type LaterCall,
  type ListRequest,
  type ObjectRequest,
  type ObjectWrite,
  type ValuesRequest,
} from "#workloads/core/grid/store/index.ts";

import { refuse } from "../base/errors.ts";
import { checkedId, wellFormed, type NameSettings } from "../base/request-checks.ts";
import type { ValuesPage } from "../shards/shard.ts";
import type { PageQuery } from "./queries.ts";

const NO_KEYS: readonly string[] = [];

/** The settings for validating the object ids and entry keys of a request. */
export interface DecodeSettings extends NameSettings {
  /** Throws a refusal if the class is not served. */
  readonly objectIdsOf: (cls: string) => ObjectIds;
}

/** The range and size of one page of a listing. */
export interface Page {
  readonly prefix: string;
  readonly after: string | undefined;
  readonly limit: number;
  /** See `allow_short_page` of oprc.ListObjectsRequest. */
  readonly mayBeShort?: boolean;
  /** With a query, `after` is a position in its index. */
  readonly query?: PageQuery;
}

/** A read of one object. `id` is the validated id; `request` is the request as received. */
export type ObjectRead = { readonly request: Addressed; readonly id: string } & (
  | { readonly kind: "object"; readonly withoutRows: boolean }
  | { readonly kind: "value"; readonly key: string }
  | { readonly kind: "values"; readonly page: ValuesPage }
);

/** A write to one object. If `view` is true, the response contains the object after the write. */
export interface ObjectWriteRequest {
  readonly request: Addressed;
  readonly write: ObjectWrite;
  readonly view: boolean;
}

/** Decodes a Get, GetValue or ListValues request. Throws if the request is refused. */
export function decodeRead(
  method: Method,
  bytes: Uint8Array,
  settings: DecodeSettings,
): ObjectRead {
  if (method === Method.GET) {
    refuseIfPrivate(settings);
    const request = wellFormed(decodeObjectRequest(bytes));
    const withoutRows = request.withoutRows === true;
    return { kind: "object", request, id: idOf(request, settings), withoutRows };
  }
  requireEntryKeys(settings);
  if (method === Method.GET_VALUE) {
    const request = wellFormed(decodeKeyRequest(bytes));
    const id = idOf(request, settings);
    return { kind: "value", request, id, key: checkedKey(request.key, settings) };
  }
  const request = wellFormed(decodeListValuesRequest(bytes));
  const id = idOf(request, settings);
  return { kind: "values", request, id, page: valuesPageOf(request, id, settings) };
}

function valuesPageOf(request: ValuesRequest, id: string, settings: DecodeSettings): ValuesPage {
  const { start, end, reverse } = request;
  for (const bound of [start, end])
    if (bound !== undefined && bound !== "") checkedKey(bound, settings);
  return { ...pageOf(request, { kind: "values", id, reverse }), start, end, reverse };
}

/** Decodes a ListObjects request, and has its query prepared. Throws if the request is refused. */
export function decodeObjectList(
  bytes: Uint8Array,
  prepare: (query: string, cls: string) => PageQuery,
): {
  readonly request: Addressed;
  readonly page: Page;
  /** If set, the listing covers only the objects in these slots. */
  readonly spans: readonly SlotSpan[] | undefined;
} {
  const request = wellFormed(decodeListObjectsRequest(bytes));
  const spans = request.slots === undefined ? undefined : decodeSpans(request.slots);
  if (request.query !== undefined && request.query !== "") {
    if (request.prefix !== "") throw refuse("INVALID_QUERY", "a query cannot have a prefix");
    const query = prepare(request.query, request.cls);
    return { request, page: { ...pageOf(request, query.scope), mayBeShort: true, query }, spans };
  }
  const mayBeShort = request.allowsShortPage === true;
  return { request, page: { ...pageOf(request, { kind: "objects" }), mayBeShort }, spans };
}

/** Encodes slot ranges for the packed field `slots` of ListObjectsRequest. */
export function encodeSpans(spans: readonly SlotSpan[]): Uint8Array {
  const writer = new ByteWriter();
  for (const { first, last } of spans) {
    writer.varint(first);
    writer.varint(last);
  }
  return writer.finish();
}

function decodeSpans(bytes: Uint8Array): readonly SlotSpan[] {
  const reader = new ByteReader(bytes);
  const spans: SlotSpan[] = [];
  while (reader.remaining > 0 && !reader.failed) {
    spans.push({ first: reader.varint(), last: reader.varint() });
  }
  const isFit = ({ first, last }: SlotSpan): boolean => first <= last && last < ODGM_SLOTS.count;
  if (!reader.failed && spans.every(isFit)) return spans;
  throw refuse("INVALID_REQUEST", "slots must be pairs of first and last");
}

/**
 * Decodes Set, Merge, Delete, SetValue, DeleteValue and batches. Throws a refusal if the request is
 * invalid.
 */
export function decodeWrite(
  method: Method,
  bytes: Uint8Array,
  settings: DecodeSettings,
): ObjectWriteRequest {
  switch (method) {
    case Method.DELETE: {
      refuseIfPrivate(settings);
      const request = wellFormed(decodeObjectRequest(bytes));
      const id = idOf(request, settings);
      return { request, write: { kind: "delete", id, ...expectedOf(request) }, view: false };
    }
    case Method.SET:
    case Method.MERGE:
      refuseIfPrivate(settings);
      return decodeSet(bytes, settings, method === Method.MERGE);
    case Method.SET_VALUE:
      return decodeSetValue(bytes, settings);
    case Method.DELETE_VALUE: {
      requireEntryKeys(settings);
      const request = wellFormed(decodeKeyRequest(bytes));
      const id = idOf(request, settings);
      const deletes = [checkedKey(request.key, settings)];
      const write = { kind: "mutate" as const, id, sets: [], deletes, create: false };
      return { request, write, view: false };
    }
    case Method.CONDITIONAL_BATCH:
      return decodeConditionalBatch(bytes, settings);
    default:
      return decodeBatch(bytes, settings);
  }
}

function decodeSet(
  bytes: Uint8Array,
  settings: DecodeSettings,
  merge: boolean,
): ObjectWriteRequest {
  const request = wellFormed(decodeSetRequest(bytes));
  const id = idOf(request, settings);
  const { object } = request;
  if (object === undefined) throw refuse("INVALID_REQUEST", "object must not be none");
  if (object.entries.length > 0) requireEntryKeys(settings);
  for (const { key } of object.entries) checkedKey(key, settings);
  const write: ObjectWrite = {
    kind: "mutate",
    id,
    sets: object.entries,
    deletes: NO_KEYS,
    event: object.event,
    create: true,
    refuseCrdtMerge: merge,
    ...expectedOf(request),
  };
  return { request, write, view: merge };
}

function decodeSetValue(bytes: Uint8Array, settings: DecodeSettings): ObjectWriteRequest {
  requireEntryKeys(settings);
  const request = wellFormed(decodeSetKeyRequest(bytes));
  const id = idOf(request, settings);
  const key = checkedKey(request.key, settings);
  if (request.value === undefined) throw refuse("INVALID_REQUEST", "value must not be none");
  const sets = [{ key, value: request.value }];
  return { request, write: { kind: "mutate", id, sets, deletes: [], create: true }, view: false };
}

function decodeBatch(bytes: Uint8Array, settings: DecodeSettings): ObjectWriteRequest {
  requireEntryKeys(settings);
  const request = wellFormed(decodeBatchRequest(bytes));
  const id = idOf(request, settings);
  const { sets, deletes } = request;
  for (const { key } of sets) checkedKey(key, settings);
  for (const key of deletes) checkedKey(key, settings);
  const expected = expectedOf(request);
  const terms = request.later.length === 0 ? {} : { terms: { later: checkedLater(request.later) } };
  const write: ObjectWrite = {
    kind: "mutate",
    id,
    sets,
    initial: request.initial,
    deletes,
    create: false,
    ...expected,
    ...terms,
  };
  return { request, write, view: false };
}

/**
 * Decodes a conditional batch. Only private collections allow it, because in others its conditions
 * would reveal hidden entries.
 */
function decodeConditionalBatch(bytes: Uint8Array, settings: DecodeSettings): ObjectWriteRequest {
  if (settings.isPrivate !== true) {
    throw refuse("UNSUPPORTED", "conditional batches are served only by private collections");
  }
  const request = wellFormed(decodeBatchRequest(bytes));
  const conditions = wellFormed(decodeConditions(bytes));
  const id = idOf(request, settings);
  const { sets, deletes } = request;
  for (const { key } of [...sets, ...conditions]) checkedKey(key, settings);
  for (const key of deletes) checkedKey(key, settings);
  const terms = { conditions };
  return {
    request,
    write: { kind: "mutate", id, sets, deletes, create: false, terms },
    view: false,
  };
}

/** An object of a private collection can have millions of entries, which do not fit into memory. */
function refuseIfPrivate({ isPrivate }: DecodeSettings): void {
  if (isPrivate !== true) return;
  const advice = "list its entries in pages, and change them in batches";
  throw refuse("UNSUPPORTED", `a private collection serves no whole objects: ${advice}`);
}

const LATER_NAME_MAX = 160;

/** Returns the calls that a write queues. Throws INVALID_REQUEST if they exceed a limit. */
export function checkedLater(later: readonly LaterCall[]): readonly LaterCall[] {
  if (later.length > LATER_MAX) {
    throw refuse("INVALID_REQUEST", `one write queues at most ${LATER_MAX} calls`);
  }
  for (const { name, afterMs } of later) {
    if (name === "" || name.length > LATER_NAME_MAX) {
      const text = `the name of a queued call has 1 to ${LATER_NAME_MAX} characters`;
      throw refuse("INVALID_REQUEST", text);
    }
    if (afterMs <= LATER_MS_MAX) continue;
    throw refuse("INVALID_REQUEST", `a call is queued for at most ${LATER_MS_MAX} ms`);
  }
  return later;
}

function idOf(request: Pick<ObjectRequest, "cls" | "id">, settings: DecodeSettings): string {
  return checkedId(request.id, settings.objectIdsOf(request.cls), settings);
}

function checkedKey(key: string | undefined, { isPrivate }: DecodeSettings): string {
  const parsed = parseEntryKey(key, isPrivate === true ? PRIVATE_KEY_BYTES_MAX : undefined);
  if (parsed.kind === "ok") return parsed.name;
  throw refuse("INVALID_KEY", parsed.message);
}

function requireEntryKeys(settings: DecodeSettings): void {
  if (settings.entryKeys) return;
  throw refuse("STRING_KEYS_DISABLED", "string entry keys feature disabled");
}

/** The version and digest that a write expects the object to have. Throws INVALID_REQUEST. */
function expectedOf({ expectedVersion, expectedDigest }: ObjectRequest) {
  if (expectedVersion === undefined && expectedDigest !== undefined) {
    throw refuse("INVALID_REQUEST", "a digest is expected together with a version");
  }
  return { expectedVersion, expectedDigest };
}

function pageOf(request: ListRequest, scope: CursorScope): Page {
  const { cursor, prefix, limit } = request;
  const after =
    cursor === undefined || cursor.byteLength === 0 ? undefined : decodeCursor(scope, cursor);
  if (cursor !== undefined && cursor.byteLength > 0 && after === undefined) {
    throw refuse("INVALID_CURSOR", "the cursor is not from this listing");
  }
  return { prefix, after, limit: pageLimit(limit) };
}
