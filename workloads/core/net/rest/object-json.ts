// Converts an object between JSON and encoded oprc.ObjData directly, without building a message,
// because every object of the REST API passes through here.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { joined } from "#api/base/index.ts";
import type { ObjMeta } from "#api/gen/oprc-data_pb.ts";
import {
  ObjDataSchema,
  ObjectEventSchema,
  ObjMetaSchema,
  ValDataSchema,
} from "#api/gen/oprc-data_pb.ts";

import { WireReader, type WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { withNumbers } from "#workloads/core/grid/store/index.ts";
import { encoded } from "../protobuf/index.ts";
import type { Base64 } from "./json.ts";
import { eventToJson, field, fieldsOf, readEvent, readMeta, readValue } from "./json.ts";
import type { ObjectPlace } from "./place.ts";
import type { EntityTag } from "./query.ts";

/** The field numbers of oprc.ObjData. */
const [METADATA, EVENT, ENTRIES] = [1, 3, 4];
const INT32_MAX = 2_147_483_647;

/**
 * Encodes an object from parsed JSON. `entries` is required, and each value needs both `data` and
 * `type`. An invalid field throws a reject (see `decoded`), and may leave a partial object in `to`.
 */
export function writeJsonObject(to: WireWriter, value: unknown, base64: Base64): void {
  const fields = fieldsOf(value, "object");
  const meta = field(fields, "metadata") ?? undefined;
  if (meta !== undefined) to.bytes(METADATA, toBinary(ObjMetaSchema, readMeta(meta)));
  const event = field(fields, "event") ?? undefined;
  if (event !== undefined) to.bytes(EVENT, toBinary(ObjectEventSchema, readEvent(event, "event")));
  const entries = fieldsOf(field(fields, "entries"), "entries");
  for (const key of Object.keys(entries)) {
    const { data, type } = readValue(entries[key], `entries.${key}`, base64);
    to.message(ENTRIES, (entry) => {
      entry.text(1, key).message(2, (written) => {
        // A negative number is encoded with 64 bits, which is left to the library. No known type is
        // negative.
        if (type < 0) written.raw(encoded(ValDataSchema, { data, type }));
        else written.bytes(1, data).varint(2, type);
      });
    });
  }
}

/** An object as the data service returns it, with its entity tag if it has one. */
export interface FoundObject {
  /** The object, encoded as oprc.ObjData. */
  readonly object: Uint8Array;
  readonly tag: EntityTag | undefined;
}

/**
 * Decodes an oprc.ObjectResponse; undefined if it has no object. Throws if the bytes are malformed.
 */
export function readObjectResponse(response: Uint8Array): FoundObject | undefined {
  let object: Uint8Array | undefined;
  let version: bigint | undefined;
  let digest: Uint8Array | undefined;
  const fields = new WireReader(response);
  while (fields.next()) {
    if (fields.number === 1) object = fields.bytes();
    else if (fields.number === 1000) version = BigInt(fields.varint);
    else if (fields.number === 1001) digest = fields.bytes();
  }
  check(fields);
  if (object === undefined) return undefined;
  return { object, tag: version === undefined ? undefined : { version, digest } };
}

/**
 * Adds metadata and numeric ids and keys to an encoded object. Upstream's clients treat an object
 * without metadata as missing, and its older clients know only numeric ids and keys. Throws if the
 * bytes are malformed.
 */
export function withMetadata(object: Uint8Array, place: ObjectPlace): Uint8Array {
  let hasMetadata = false;
  const fields = new WireReader(object);
  while (fields.next()) hasMetadata ||= fields.number === METADATA;
  check(fields);
  const numbered = withNumbers(object, place.object);
  if (hasMetadata) return numbered;
  return joined([encoded(ObjDataSchema, { metadata: metadataOf(place) }), numbered]);
}

/** Renders an encoded object and its metadata as JSON. Throws if the bytes are malformed. */
export function renderObject(object: Uint8Array, place: ObjectPlace, base64: Base64): string {
  let metadata: ObjMeta | undefined;
  let event = "null";
  let entries = "";
  const fields = new WireReader(object);
  while (fields.next()) {
    if (fields.number === METADATA) {
      metadata = fromBinary(ObjMetaSchema, fields.bytes());
    } else if (fields.number === EVENT) {
      // The event holds no bigint, so JSON.stringify cannot throw.
      event = JSON.stringify(eventToJson(fromBinary(ObjectEventSchema, fields.bytes())));
    } else if (fields.number === ENTRIES) {
      entries += (entries === "" ? "" : ",") + renderEntry(fields.message(), base64);
    }
  }
  check(fields);
  const { clsId, partitionId, objectId } = metadata ?? metadataOf(place);
  const named = { cls_id: clsId, partition_id: partitionId, object_id: objectId ?? null };
  return `{"metadata":${JSON.stringify(named)},"event":${event},"entries":{${entries}}}`;
}

function metadataOf({ cls, partition, object }: ObjectPlace): ObjMeta {
  return create(ObjMetaSchema, { clsId: cls, partitionId: partition, objectId: object });
}

function renderEntry(entry: WireReader, base64: Base64): string {
  let [key, value] = ["", NO_VALUE];
  while (entry.next()) {
    if (entry.number === 1) key = entry.text();
    else if (entry.number === 2) value = renderValue(entry, base64);
  }
  return `${JSON.stringify(key)}:${value}`;
}

const NO_VALUE = '{"data":"","type":0}';

/** Renders the value at the reader's current position as JSON. */
function renderValue(entry: WireReader, base64: Base64): string {
  let data = "";
  let type = 0;
  const value = entry.message();
  while (value.next()) {
    if (value.number === 1) data = base64.encode(value.bytes());
    else if (value.number === 2) type = value.varint;
  }
  // A negative type has 64 bits, and the reader's number has lost the lowest ones, so decode it
  // with the library.
  if (type > INT32_MAX) ({ type } = fromBinary(ValDataSchema, entry.bytes()));
  return `{"data":"${data}","type":${type}}`;
}

/** Throws unless the message was read to its end. */
function check(read: WireReader): void {
  if (!read.isWhole) throw new Error("malformed protobuf");
}
