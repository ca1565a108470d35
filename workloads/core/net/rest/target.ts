// Routing without decoding: the few header fields of a request message are read from its bytes, and
// the partition is overridden by appending the field once more (the last one counts in protobuf),
// so that values pass through the gateway as bytes.
import { Method } from "#api/gen/oaas-stream_pb.ts";

import { joined, utf8Decode, utf8Encode } from "#api/base/index.ts";
import { WireReader } from "#workloads/core/net/protobuf/index.ts";

/** The fields of a request that routing needs. Absent strings are empty. */
export interface CallTarget {
  readonly cls: string;
  readonly partition: number;
  readonly object: string;
  readonly fn: string;
}

interface Layout {
  readonly cls: number;
  readonly partition: number;
  readonly object: number;
  /** The field number of the numeric object id, which clients without string ids send. */
  readonly objectNumber: number;
  readonly fn: number;
}

const NONE = 0;
/** The tag of `fn_id` in both invocation requests: field 4, length-delimited. */
const FN_TAG = (4 << 3) | 2;
/** The tag of `status` in an invocation response: field 2, a varint. */
const STATUS_TAG = 2 << 3;

/**
 * Field numbers by method (api/proto/oprc-{data,invoke}.proto, oaas-{invocation,stream}.proto); 0 =
 * has no such field.
 */
const LAYOUTS: Readonly<Record<number, Layout>> = {
  [Method.GET]: { cls: 1, partition: 2, object: 4, objectNumber: 3, fn: NONE },
  [Method.DELETE]: { cls: 1, partition: 2, object: 4, objectNumber: 3, fn: NONE },
  [Method.SET]: { cls: 1, partition: 2, object: 5, objectNumber: 3, fn: NONE },
  [Method.MERGE]: { cls: 1, partition: 2, object: 5, objectNumber: 3, fn: NONE },
  [Method.LIST_OBJECTS]: { cls: 1, partition: 2, object: NONE, objectNumber: NONE, fn: NONE },
  [Method.GET_VALUE]: { cls: 1, partition: 2, object: 6, objectNumber: 3, fn: NONE },
  [Method.SET_VALUE]: { cls: 1, partition: 2, object: 7, objectNumber: 3, fn: NONE },
  [Method.DELETE_VALUE]: { cls: 1, partition: 2, object: 6, objectNumber: 3, fn: NONE },
  [Method.BATCH_SET_VALUES]: { cls: 1, partition: 2, object: 4, objectNumber: 3, fn: NONE },
  [Method.CONDITIONAL_BATCH]: { cls: 1, partition: 2, object: 4, objectNumber: 3, fn: NONE },
  [Method.LIST_VALUES]: { cls: 1, partition: 2, object: 4, objectNumber: 3, fn: NONE },
  [Method.INVOKE_FN]: { cls: 3, partition: 1, object: NONE, objectNumber: NONE, fn: 4 },
  [Method.INVOKE_OBJ]: { cls: 3, partition: 1, object: 7, objectNumber: 2, fn: 4 },
  [Method.AWAIT_INDEXES]: { cls: 1, partition: 2, object: NONE, objectNumber: NONE, fn: NONE },
  [Method.AWAIT_VERSION]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.READ_FEED]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.SYNC_PRESENCE]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.ASK_LEADER]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.SIGN_UPLOAD]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.SIGN_DOWNLOAD]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.RESUME_CALLS]: { cls: 1, partition: 2, object: NONE, objectNumber: NONE, fn: NONE },
  [Method.LIST_CALLS]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.GET_CALL]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.CANCEL_CALL]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.RETRY_CALL]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.INTERRUPT_CALL]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.INTERRUPT_OWN_CALL]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.ERASE]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.RELEASE]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.RECORD_STEP]: { cls: 1, partition: 2, object: 3, objectNumber: NONE, fn: NONE },
  [Method.EMIT]: { cls: 1, partition: 2, object: 3, objectNumber: NONE, fn: NONE },
  [Method.READ_STREAM]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.READ_STREAMS]: { cls: 1, partition: 2, object: NONE, objectNumber: NONE, fn: NONE },
  [Method.READ_CHANGES]: { cls: 1, partition: 2, object: 4, objectNumber: NONE, fn: NONE },
  [Method.LIST_STEPS]: { cls: 1, partition: 2, object: 3, objectNumber: NONE, fn: NONE },
  [Method.GET_INVOCATION]: { cls: 1, partition: 2, object: 3, objectNumber: NONE, fn: NONE },
};

class Scanner {
  at = 0;
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  /** An unsigned varint's low 32 bits; undefined if it does not end within ten bytes. */
  varint(): number | undefined {
    let value = 0;
    for (let index = 0; index < 10; index += 1) {
      const byte = this.bytes[this.at];
      if (byte === undefined) return undefined;
      this.at += 1;
      if (index < 5) value = (value | ((byte & 0x7f) << (7 * index))) >>> 0;
      if (byte < 0x80) return value;
    }
    return undefined;
  }

  /**
   * Reads a varint as exact decimal text. The caller must have checked that the varint is complete.
   */
  exactVarint(): string {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = this.bytes[this.at] ?? 0;
      this.at += 1;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value).toString();
    }
  }

  /** Skips `count` bytes. Returns false if the message is too short. */
  skip(count: number): boolean {
    this.at += count;
    return this.at <= this.bytes.length;
  }
}

/**
 * Reads the target of a request; undefined if the bytes are malformed or the method has no target.
 */
export function scanTarget(method: number, request: Uint8Array): CallTarget | undefined {
  const layout = LAYOUTS[method];
  if (layout === undefined) return undefined;
  const scanner = new Scanner(request);
  const found = { cls: "", partition: 0, object: "", fn: "" };
  let objectNumber = "";
  while (scanner.at < request.length) {
    const tag = scanner.varint();
    if (tag === undefined || tag < 8) return undefined;
    const number = tag >>> 3;
    const wireType = tag & 7;
    if (wireType === 0) {
      const start = scanner.at;
      const value = scanner.varint();
      if (value === undefined) return undefined;
      if (number === layout.partition) found.partition = value;
      if (number !== layout.objectNumber) continue;
      scanner.at = start;
      objectNumber = scanner.exactVarint();
      continue;
    }
    const length = wireType === 2 ? scanner.varint() : wireType === 1 ? 8 : 4;
    if (length === undefined || (wireType !== 1 && wireType !== 2 && wireType !== 5)) {
      return undefined;
    }
    const start = scanner.at;
    if (!scanner.skip(length)) return undefined;
    const name = wireType === 2 ? nameOf(layout, number) : undefined;
    if (name === undefined) continue;
    const text = utf8Decode(request.subarray(start, start + length));
    if (text === undefined) return undefined;
    found[name] = text;
  }
  return found.object === "" && objectNumber !== "" ? { ...found, object: objectNumber } : found;
}

/**
 * Whether a member reads exactly this class and object from a request of the data service. It does
 * not if a field has another wire type or an overlong tag, or if two numbers name the object.
 */
export function hasOneTarget(
  method: number,
  request: Uint8Array,
  target: Pick<CallTarget, "cls" | "object">,
): boolean {
  const layout = LAYOUTS[method];
  if (layout === undefined) return false;
  let cls = "";
  let object: string | undefined;
  const fields = new WireReader(request);
  while (fields.next()) {
    if (fields.number === layout.cls) cls = fields.text();
    else if (fields.number === layout.object) object = fields.text();
    else if (fields.number === layout.objectNumber) object ??= fields.digits();
  }
  return fields.isWhole && cls === target.cls && (object ?? "") === target.object;
}

function nameOf(layout: Layout, number: number): "cls" | "object" | "fn" | undefined {
  if (number === layout.cls) return "cls";
  if (number === layout.object) return "object";
  if (number === layout.fn) return "fn";
  return undefined;
}

/**
 * Returns the `status` of an encoded oprc.InvocationResponse; undefined if the bytes are malformed.
 */
export function responseStatus(response: Uint8Array): number | undefined {
  const scanner = new Scanner(response);
  let status = 0;
  while (scanner.at < response.length) {
    const tag = scanner.varint();
    if (tag === undefined || tag < 8) return undefined;
    const wireType = tag & 7;
    const value = wireType === 0 || wireType === 2 ? scanner.varint() : undefined;
    if (value === undefined) return undefined;
    if (wireType === 2 && !scanner.skip(value)) return undefined;
    if (tag === STATUS_TAG) status = value;
  }
  return status;
}

/** Returns a copy of the invocation request with this function name appended as a field. */
export function withFunction(request: Uint8Array, fn: string): Uint8Array {
  const name = utf8Encode(fn);
  const copy = new Uint8Array(request.length + 1 + VARINT_BYTES_MAX + name.length);
  copy.set(request);
  let at = request.length;
  copy[at++] = FN_TAG;
  at = putVarint(copy, at, name.length);
  copy.set(name, at);
  return copy.subarray(0, at + name.length);
}

/** The request with this partition: a copy with the field appended. */
export function withPartition(method: number, request: Uint8Array, partition: number): Uint8Array {
  return joined([request, partitionField(method, partition)]);
}

/** Encodes the field that sets this partition when it is appended to a request of this method. */
export function partitionField(method: number, partition: number): Uint8Array {
  const layout = LAYOUTS[method];
  if (layout === undefined) return new Uint8Array(0);
  const field = new Uint8Array(1 + VARINT_BYTES_MAX);
  field[0] = layout.partition << 3;
  return field.subarray(0, putVarint(field, 1, partition));
}

/** The longest varint of a 32-bit number. */
const VARINT_BYTES_MAX = 5;

/** Writes a varint at `at`, and returns the offset after it. */
function putVarint(bytes: Uint8Array, at: number, value: number): number {
  let end = at;
  let rest = value >>> 0;
  while (rest > 0x7f) {
    bytes[end++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  bytes[end++] = rest;
  return end;
}
