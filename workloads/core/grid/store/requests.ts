// Decodes the requests of oprc.DataService and oprc.OprcFunction only as far as needed; values stay
// encoded. A decoder returns undefined if the bytes are malformed. Absent strings are undefined,
// and absent numbers 0. Ids and keys may arrive as numbers; see numbers.ts.
import { eventWithNumbers, hasNumbers } from "./numbers.ts";
import type { EntryCondition, LaterCall } from "./object.ts";
import { withItem, type Entry } from "./record.ts";
import { WireReader } from "#workloads/core/net/protobuf/index.ts";

const NO_VALUE: Uint8Array = new Uint8Array(0);

/** The fields that address an object or collection in every request. */
export interface Addressed {
  readonly cls: string;
  /** The partition number. A negative number on the wire is read as 2^31 or more. */
  readonly partition: number;
  readonly id: string | undefined;
  /** Set if the id was given as a number, so the caller may understand only numeric ids. */
  readonly isNumbered: true | undefined;
}

/** A request that may expect a version of its object. */
export interface ObjectRequest extends Addressed {
  readonly expectedVersion: number | undefined;
  /** Checked only together with `expectedVersion`. */
  readonly expectedDigest: Uint8Array | undefined;
}

/** The request of Get and Delete. */
export interface SingleObjectRequest extends ObjectRequest {
  /** True if a Get asks for the object without the rows of its tables. */
  readonly withoutRows?: true | undefined;
}

/** The request of GetValue, DeleteValue and SetValue. `value` is an encoded ValData. */
export interface EntryRequest extends Addressed {
  readonly key: string | undefined;
  readonly value: Uint8Array | undefined;
}

/** The data of an object that a caller sets. */
export interface ObjectData {
  readonly entries: readonly Entry[];
  /** New trigger configuration, encoded oprc.ObjectEvent. */
  readonly event: Uint8Array | undefined;
}

/** The request of Set and Merge. */
export interface SetRequest extends ObjectRequest {
  readonly object: ObjectData | undefined;
}

/** The request of BatchSetValues. */
export interface BatchRequest extends ObjectRequest {
  readonly sets: readonly Entry[];
  readonly deletes: readonly string[];
  readonly later: readonly LaterCall[];
  /** See `ObjectWrite.initial`; undefined if there are none. */
  readonly initial: readonly string[] | undefined;
}

/** The request of ListValues, and of ListObjects, which has no object id. */
export interface ListRequest extends Addressed {
  readonly prefix: string;
  readonly limit: number;
  readonly cursor: Uint8Array | undefined;
  /** The slot ranges of a ListObjects between members, as packed pairs of first and last slot. */
  readonly slots: Uint8Array | undefined;
  /** For ListObjects: true if the page may end early, with a message that has only a cursor. */
  readonly allowsShortPage?: boolean;
  /** For ListObjects: the JSON of a query. */
  readonly query?: string;
}

/** The request of ListValues. */
export interface ValuesRequest extends ListRequest {
  readonly start: string | undefined;
  readonly end: string | undefined;
  readonly reverse: boolean;
}

/** The request of InvokeObj, and of InvokeFn, which has no object id. */
export interface InvokeRequest extends Addressed {
  readonly fn: string;
}

/** Decodes an oprc.SingleObjectRequest. */
export function decodeObjectRequest(bytes: Uint8Array): SingleObjectRequest | undefined {
  const fields = new WireReader(bytes);
  const request: Draft<SingleObjectRequest> = emptyRequest();
  while (fields.next()) {
    if (readClass(fields, request) || readExpected(fields, request)) continue;
    if (fields.number === 4) nameObject(request, fields);
    else if (fields.number === 1002) request.withoutRows = fields.varint === 0 ? undefined : true;
    else if (fields.number === 3) numberObject(request, fields);
  }
  return fields.isWhole ? request : undefined;
}

/** Decodes an oprc.SingleKeyRequest. */
export function decodeKeyRequest(bytes: Uint8Array): EntryRequest | undefined {
  const fields = new WireReader(bytes);
  const request = emptyRequest();
  let key: string | undefined;
  while (fields.next()) {
    if (readClass(fields, request)) continue;
    if (fields.number === 5) key = fields.text();
    else if (fields.number === 6) nameObject(request, fields);
    else if (fields.number === 3) numberObject(request, fields);
    else if (fields.number === 4) key ??= fields.digits();
  }
  key ??= keyBeside(request);
  return fields.isWhole ? { ...request, key, value: undefined } : undefined;
}

/** Decodes an oprc.SetKeyRequest. */
export function decodeSetKeyRequest(bytes: Uint8Array): EntryRequest | undefined {
  const fields = new WireReader(bytes);
  const request = emptyRequest();
  let key: string | undefined;
  let value: Uint8Array | undefined;
  while (fields.next()) {
    if (readClass(fields, request)) continue;
    if (fields.number === 5) value = readValue(fields);
    else if (fields.number === 6) key = fields.text();
    else if (fields.number === 7) nameObject(request, fields);
    else if (fields.number === 3) numberObject(request, fields);
    else if (fields.number === 4) key ??= fields.digits();
  }
  key ??= keyBeside(request);
  return fields.isWhole ? { ...request, key, value } : undefined;
}

/** Decodes an oprc.SetObjectRequest. */
export function decodeSetRequest(bytes: Uint8Array): SetRequest | undefined {
  const fields = new WireReader(bytes);
  const request: Draft<SetRequest> = { ...emptyRequest(), object: undefined };
  while (fields.next()) {
    if (readClass(fields, request) || readExpected(fields, request)) continue;
    if (fields.number === 4) request.object = readObjectData(fields.message());
    else if (fields.number === 5) nameObject(request, fields);
    else if (fields.number === 3) numberObject(request, fields);
  }
  return fields.isWhole ? request : undefined;
}

/** Decodes an oprc.BatchSetValuesRequest. */
export function decodeBatchRequest(bytes: Uint8Array): BatchRequest | undefined {
  const fields = new WireReader(bytes);
  const request = emptyRequest();
  const sets: Entry[] = [];
  const deletes: string[] = [];
  const later: LaterCall[] = [];
  let initial: string[] | undefined;
  while (fields.next()) {
    if (readClass(fields, request)) continue;
    if (fields.number === 4) nameObject(request, fields);
    else if (fields.number === 3) numberObject(request, fields);
    else if (fields.number === 1002) later.push(readLater(fields.message()));
    else if (fields.number === 5) sets.push(readEntry(fields.message()));
    else if (fields.number === 6) deletes.push(fields.text());
    else if (fields.number === 7) request.expectedVersion = fields.varint;
    else if (fields.number === 1001) request.expectedDigest = fields.bytes();
    else if (fields.number === 1004) (initial ??= []).push(fields.text());
  }
  if (!fields.isWhole) return undefined;
  const { cls, partition, id, isNumbered, expectedVersion, expectedDigest } = request;
  return {
    cls,
    partition,
    id,
    isNumbered,
    expectedVersion,
    expectedDigest,
    sets,
    deletes,
    later,
    initial,
  };
}

/** The conditions of an oaas.ConditionalBatchRequest, whose other fields are those of a batch. */
export function decodeConditions(bytes: Uint8Array): readonly EntryCondition[] | undefined {
  const fields = new WireReader(bytes);
  const conditions: EntryCondition[] = [];
  while (fields.next())
    if (fields.number === 1003) conditions.push(readCondition(fields.message()));
  return fields.isWhole ? conditions : undefined;
}

/** Reads the condition from an oaas.BatchEntry. */
function readCondition(fields: WireReader): EntryCondition {
  let key = "";
  let value: Uint8Array | undefined;
  while (fields.next()) {
    if (fields.number === 1) key = fields.text();
    else if (fields.number === 2) value = fields.bytes();
  }
  return { key, value };
}

/** Reads an oprc.LaterCall. */
function readLater(fields: WireReader): LaterCall {
  let name = "";
  let afterMs = 0;
  let request: Uint8Array | undefined;
  while (fields.next()) {
    if (fields.number === 1) name = fields.text();
    else if (fields.number === 2) afterMs = fields.varint;
    else if (fields.number === 3) request = fields.bytes();
  }
  return { name, afterMs, request };
}

/** Decodes an oprc.ListValuesRequest. */
export function decodeListValuesRequest(bytes: Uint8Array): ValuesRequest | undefined {
  const fields = new WireReader(bytes);
  const request: Draft<ValuesRequest> = {
    ...emptyList(),
    start: undefined,
    end: undefined,
    reverse: false,
  };
  while (fields.next()) {
    if (readClass(fields, request)) continue;
    if (fields.number === 4) nameObject(request, fields);
    else if (fields.number === 3) numberObject(request, fields);
    else if (fields.number === 5) request.prefix = fields.text();
    else if (fields.number === 6) request.limit = fields.varint;
    else if (fields.number === 7) request.cursor = fields.bytes();
    else if (fields.number === 1000) request.start = fields.text();
    else if (fields.number === 1001) request.end = fields.text();
    else if (fields.number === 1002) request.reverse = fields.varint !== 0;
  }
  return fields.isWhole ? request : undefined;
}

/** Decodes an oprc.ListObjectsRequest. */
export function decodeListObjectsRequest(bytes: Uint8Array): ListRequest | undefined {
  const fields = new WireReader(bytes);
  const request = emptyList();
  while (fields.next()) {
    if (readClass(fields, request)) continue;
    if (fields.number === 3) request.prefix = fields.text();
    else if (fields.number === 4) request.limit = fields.varint;
    else if (fields.number === 5) request.cursor = fields.bytes();
    else if (fields.number === 1000) request.slots = fields.bytes();
    else if (fields.number === 1001) request.allowsShortPage = fields.varint > 0;
    else if (fields.number === 1002) request.query = fields.text();
  }
  return fields.isWhole ? request : undefined;
}

/** Decodes an oprc.InvocationRequest or an oprc.ObjectInvocationRequest. */
export function decodeInvokeRequest(bytes: Uint8Array): InvokeRequest | undefined {
  const fields = new WireReader(bytes);
  const request: Draft<InvokeRequest> = {
    cls: "",
    partition: 0,
    id: undefined,
    isNumbered: undefined,
    fn: "",
  };
  while (fields.next()) {
    if (fields.number === 1) request.partition = fields.varint;
    else if (fields.number === 3) request.cls = fields.text();
    else if (fields.number === 4) request.fn = fields.text();
    else if (fields.number === 7) nameObject(request, fields);
    else if (fields.number === 2) numberObject(request, fields);
  }
  return fields.isWhole ? request : undefined;
}

/** A request that is being decoded. If a field occurs several times, the last one wins. */
type Draft<Request> = { -readonly [Name in keyof Request]: Request[Name] };

function emptyRequest(): Draft<ObjectRequest> {
  return {
    cls: "",
    partition: 0,
    id: undefined,
    isNumbered: undefined,
    expectedVersion: undefined,
    expectedDigest: undefined,
  };
}

function emptyList(): Draft<ListRequest> {
  return {
    cls: "",
    partition: 0,
    id: undefined,
    isNumbered: undefined,
    prefix: "",
    limit: 0,
    cursor: undefined,
    slots: undefined,
  };
}

/** Reads the field if it is the class (1) or the partition (2), as in all data requests. */
function readClass(fields: WireReader, request: Draft<Addressed>): boolean {
  if (fields.number === 1) request.cls = fields.text();
  else if (fields.number === 2) request.partition = fields.varint;
  else return false;
  return true;
}

function nameObject(request: Draft<Addressed>, fields: WireReader): void {
  request.id = fields.text();
  request.isNumbered = undefined;
}

function numberObject(request: Draft<Addressed>, fields: WireReader): void {
  if (request.id !== undefined) return;
  request.id = fields.digits();
  request.isNumbered = request.id === undefined ? undefined : true;
}

/** The default entry key: "0" if the object id is numeric, since protobuf omits a zero. */
function keyBeside({ isNumbered }: Addressed): string | undefined {
  return isNumbered === true ? "0" : undefined;
}

/** Reads the field if it is the expected version or digest. */
function readExpected(fields: WireReader, request: Draft<ObjectRequest>): boolean {
  if (fields.number === 1000) request.expectedVersion = fields.varint;
  else if (fields.number === 1001) request.expectedDigest = fields.bytes();
  else return false;
  return true;
}

/** Reads an oprc.ObjData from a caller, and ignores its metadata. */
function readObjectData(fields: WireReader): ObjectData {
  let entries: Entry[] | undefined;
  let numbered: Entry[] | undefined;
  let event: Uint8Array | undefined;
  while (fields.next()) {
    if (fields.number === 3) event = fields.messageBytes();
    else if (fields.number === 4) entries = withItem(entries, readEntry(fields.message()));
    else if (fields.number === 2) {
      numbered = withItem(numbered, readNumberedEntry(fields.message()));
    }
  }
  if (event !== undefined && hasNumbers(event)) event = eventWithNumbers(event);
  // Numeric keys go first, so that an equal text key wins.
  if (numbered !== undefined) entries = [...numbered, ...(entries ?? [])];
  return { entries: entries ?? [], event };
}

/** An entry of a map<string, ValData>. */
function readEntry(fields: WireReader): Entry {
  let key = "";
  let value = NO_VALUE;
  while (fields.next()) {
    if (fields.number === 1) key = fields.text();
    else if (fields.number === 2) value = readValue(fields);
  }
  return { key, value };
}

/** An entry of a map<uint32, ValData>. */
function readNumberedEntry(fields: WireReader): Entry {
  let key = "0";
  let value = NO_VALUE;
  while (fields.next()) {
    if (fields.number === 1) key = fields.digits() ?? key;
    else if (fields.number === 2) value = readValue(fields);
  }
  return { key, value };
}

/**
 * Reads an encoded oprc.ValData. Upstream's clients from before May 2025 put the bytes of CRDT maps
 * into the field that now holds the type. Such values are refused, because their data would be
 * lost.
 */
function readValue(fields: WireReader): Uint8Array {
  const value = fields.message();
  while (value.next()) if (value.number === 2 && value.bytes().byteLength > 0) value.refuse();
  return fields.bytes();
}
