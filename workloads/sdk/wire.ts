// The messages of every call of a method, read and written field by field. The generated codecs
// take several times as long, most of it for maps.
import { create, toBinary } from "@bufbuild/protobuf";

import { LaterCallSchema } from "#api/gen/oprc-data_pb.ts";
import type { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

import { queued, type Batch, type ObjectRef, type ObjectState } from "./object-client.ts";

const NOTHING: Uint8Array = new Uint8Array(0);

/** The parts of an oprc.InvocationResponse that a function sets. */
export interface FunctionResponse {
  readonly payload: Uint8Array;
  readonly status: ResponseStatus;
  readonly headers: Readonly<Record<string, string>>;
}

/** Encodes an oprc.InvocationResponse. */
export function encodeResponse({ payload, status, headers }: FunctionResponse): Uint8Array {
  const writer = new WireWriter(payload.byteLength + 64).bytes(1, payload);
  if (status !== 0) writer.varint(2, status);
  for (const [name, value] of Object.entries(headers)) {
    writer.bytes(3, new WireWriter().text(1, name).text(2, value).finish());
  }
  return writer.finish();
}

/** Encodes an oprc.BatchSetValuesRequest. It lacks `initial`, because no Mst shard gets it. */
export function encodeBatch(ref: ObjectRef, batch: Batch): Uint8Array {
  const { set = {}, notes, delete: deletes = [], expectedVersion, later = [] } = batch;
  const writer = new WireWriter().text(1, ref.class).varint(2, ref.partition).text(4, ref.object);
  for (const [key, data] of Object.entries(set)) {
    const value = encodeValData(data, notes?.get(key) ?? "");
    writer.bytes(5, new WireWriter().text(1, key).bytes(2, value).finish());
  }
  for (const key of deletes) writer.text(6, key);
  if (expectedVersion !== undefined) writer.varint(7, Number(expectedVersion));
  for (const call of later) {
    writer.bytes(1002, toBinary(LaterCallSchema, create(LaterCallSchema, queued(call))));
  }
  return writer.finish();
}

/** Members store these bytes as they are, so fields with default values are left out. */
function encodeValData(data: Uint8Array | string, note: string): Uint8Array {
  const writer = new WireWriter();
  if (data.length > 0) writer.bytes(1, typeof data === "string" ? Buffer.from(data) : data);
  return (note === "" ? writer : writer.text(1000, note)).finish();
}

/** The object in an oprc.ObjectResponse, with views of its bytes. Throws if it is malformed. */
export function decodeState(response: Uint8Array): ObjectState {
  const entries = new Map<string, Uint8Array>();
  const notes = new Map<string, string>();
  let version = 0n;
  const fields = new WireReader(response);
  while (fields.next()) {
    if (fields.number === 1000) version = BigInt(fields.varint);
    if (fields.number !== 1) continue;
    const object = fields.message();
    while (object.next()) if (object.number === 4) readEntry(object.message(), entries, notes);
  }
  if (!fields.isWhole) throw new Error("the state that came with the call is malformed");
  return notes.size === 0 ? { version, entries } : { version, entries, notes };
}

function readEntry(
  entry: WireReader,
  entries: Map<string, Uint8Array>,
  notes: Map<string, string>,
): void {
  let [key, data, note] = ["", NOTHING, ""];
  while (entry.next()) {
    if (entry.number === 1) key = entry.text();
    if (entry.number !== 2) continue;
    const value = entry.message();
    while (value.next()) {
      if (value.number === 1) data = value.bytes();
      else if (value.number === 1000) note = value.text();
    }
  }
  entries.set(key, data);
  if (note !== "") notes.set(key, note);
}
