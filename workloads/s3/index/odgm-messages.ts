// The index as odgm sees it: the object "index" in partition 0, with one entry for each key. A
// value is stored as an oprc.ValData with only its field `data`, also if that is empty. Conditions
// compare these bytes, so this encoding must never change.
import { fromBinary } from "@bufbuild/protobuf";

import type { ReadChangesResponse } from "#api/gen/oaas-stream_pb.ts";
import { ReadChangesRequestSchema, ReadChangesResponseSchema } from "#api/gen/oaas-stream_pb.ts";
import { encodeCursor } from "#workloads/core/grid/store/index.ts";
import { encoded, WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

import type { IndexChanges, IndexEffect, IndexPosition } from "./feed.ts";
import type { IndexBatch, IndexEntry, IndexOutcome, IndexPage, IndexScan } from "./port.ts";
import { batchBytes, INDEX_LIMITS, IndexError } from "./port.ts";

const OBJECT_ID = "index";
const MALFORMED = "the index sent a malformed response";

/** Encodes an oprc.SingleKeyRequest. */
export function encodeGet(collection: string, key: string): Uint8Array {
  return new WireWriter().text(1, collection).text(5, key).text(6, OBJECT_ID).finish();
}

/** The value in an oprc.ValueResponse. */
export function decodeGet(responses: readonly Uint8Array[]): Uint8Array | undefined {
  const fields = readerOfOne(responses);
  let value: Uint8Array | undefined;
  while (fields.next()) if (fields.number === 1) value = readValue(fields.message());
  return checked(fields, value);
}

/** Encodes an oprc.ListValuesRequest. */
export function encodeScan(collection: string, { prefix, after, limit }: IndexScan): Uint8Array {
  const writer = new WireWriter().text(1, collection).text(4, OBJECT_ID);
  writer.text(5, prefix).varint(6, limit);
  // Every key sorts after the empty string, so that string needs no cursor.
  if (after === undefined || after === "") return writer.finish();
  return writer.bytes(7, encodeCursor({ kind: "values", id: OBJECT_ID }, after)).finish();
}

/** The page in these oprc.ValueEnvelopes; the last one has a cursor if the page is full. */
export function decodeScan(responses: readonly Uint8Array[]): IndexPage {
  let more = false;
  const entries = responses.map((response): IndexEntry => {
    const fields = new WireReader(response);
    let key = "";
    let value: Uint8Array = new Uint8Array(0);
    while (fields.next()) {
      if (fields.number === 1) key = fields.text();
      else if (fields.number === 2) value = readValue(fields.message());
      else if (fields.number === 4) more = true;
    }
    return checked(fields, { key, value });
  });
  return { entries, more };
}

/** Encodes an oaas.ConditionalBatchRequest. */
export function encodeCommit(collection: string, batch: IndexBatch): Uint8Array {
  const writer = new WireWriter(batchBytes(batch) + collection.length + 64);
  writer.text(1, collection).text(4, OBJECT_ID);
  for (const entry of batch.set) writer.message(5, writeEntry, entry);
  for (const key of batch.remove) writer.text(6, key);
  for (const { key, equals: value } of batch.conditions) {
    writer.message(1003, writeEntry, { key, value });
  }
  return writer.finish();
}

/** The outcome in an oaas.ConditionalBatchResponse. */
export function decodeCommit(responses: readonly Uint8Array[]): IndexOutcome {
  const fields = readerOfOne(responses);
  let failed = "";
  while (fields.next()) if (fields.number === 1) failed = fields.text();
  if (fields.isWhole) return failed === "" ? { committed: true } : { committed: false, failed };
  throw new IndexError("OUTCOME_UNKNOWN", "the index sent a malformed response to a batch");
}

/** Encodes an oaas.SessionRequest. */
export function encodeSession(collection: string, session: string): Uint8Array {
  return new WireWriter().text(1, collection).text(3, session).finish();
}

/** Encodes an oaas.ReadChangesRequest. A position without a digest counts as none. */
export function encodeChanges(collection: string, after: IndexPosition | undefined): Uint8Array {
  const { history = "", sequence = 0, digest = "" } = after ?? {};
  return encoded(ReadChangesRequestSchema, {
    clsId: collection,
    objectId: OBJECT_ID,
    maxBytes: INDEX_LIMITS.batchBytes,
    after: /^[0-9a-f]{1,16}$/.test(digest)
      ? { history, version: BigInt(sequence), digest: BigInt(`0x${digest}`) }
      : {},
  });
}

/** The changes in an oaas.ReadChangesResponse. */
export function decodeChanges([bytes = new Uint8Array(0)]: readonly Uint8Array[]): IndexChanges {
  let response: ReadChangesResponse;
  try {
    response = fromBinary(ReadChangesResponseSchema, bytes);
  } catch (cause: unknown) {
    throw new IndexError("UNAVAILABLE", MALFORMED, cause);
  }
  const { position, gap, batches, more } = response;
  if (position === undefined) throw new IndexError("UNAVAILABLE", MALFORMED);
  const { history, version, digest } = position;
  const through = { history, sequence: Number(version), digest: digest.toString(16) };
  if (gap) return { kind: "gap", head: through };
  return { kind: "changes", effects: batches.map(decodeEffect), through, more };
}

function decodeEffect(batch: Uint8Array): IndexEffect {
  const fields = new WireReader(batch);
  const set: IndexEntry[] = [];
  const remove: string[] = [];
  while (fields.next()) {
    if (fields.number === 1) set.push(readEntry(fields.message()));
    else if (fields.number === 2) remove.push(fields.text());
  }
  return checked(fields, { set, remove });
}

function readEntry(fields: WireReader): IndexEntry {
  let key = "";
  let value: Uint8Array | undefined;
  while (fields.next()) {
    if (fields.number === 1) key = fields.text();
    else if (fields.number === 2) value = readValue(fields.message());
  }
  return { key, value: value ?? new Uint8Array(0) };
}

function writeEntry(
  writer: WireWriter,
  { key, value }: { readonly key: string; readonly value: Uint8Array | undefined },
): void {
  writer.text(1, key);
  if (value !== undefined) writer.message(2, (data) => data.bytes(1, value));
}

/** Copies the bytes, so that a value which is kept does not hold a whole network buffer. */
function readValue(fields: WireReader): Uint8Array {
  let data = new Uint8Array(0);
  while (fields.next()) if (fields.number === 1) data = new Uint8Array(fields.bytes());
  return data;
}

function readerOfOne([response = new Uint8Array(0)]: readonly Uint8Array[]): WireReader {
  return new WireReader(response);
}

function checked<T>(fields: WireReader, decoded: T): T {
  if (fields.isWhole) return decoded;
  throw new IndexError("UNAVAILABLE", MALFORMED);
}
