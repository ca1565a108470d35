// Encodes the most frequent requests of the REST API field by field. Source:
// api/proto/oprc-data.proto.
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { decoded, type Base64, type JsonDecoded } from "./json.ts";
import { writeJsonObject } from "./object-json.ts";
import type { ObjectPlace } from "./place.ts";
import type { EntityTag } from "./query.ts";

/** The bytes reserved for the numeric fields and length prefixes of a request. */
const FIELDS_BYTES = 96;
/** The field numbers of oprc.SetObjectRequest. */
const [OBJECT, OBJECT_ID] = [4, 5];

/** Encodes an oprc.SingleObjectRequest. */
export function encodeObjectRequest(place: ObjectPlace, withoutRows = false): Uint8Array {
  const { cls, object, partition } = place;
  const request = new WireWriter(cls.length + object.length + FIELDS_BYTES);
  request.text(1, cls).varint(2, partition).text(4, object);
  if (withoutRows) request.varint(1002, 1);
  return withTag(request, place.tag).finish();
}

/** oprc.SetObjectRequest with an encoded oprc.ObjData. */
export function encodeSetRequest(place: ObjectPlace, object: Uint8Array): Uint8Array {
  const request = beginSet(place, object.byteLength).bytes(OBJECT, object);
  return withTag(request.text(OBJECT_ID, place.object), place.tag).finish();
}

/** Encodes a Set request from the JSON text of an object; see `writeJsonObject`. */
export function encodeJsonSetRequest(
  place: ObjectPlace,
  text: string,
  base64: Base64,
): JsonDecoded<Uint8Array> {
  return decoded(text, (value) => {
    // The text's length is enough room, since values are shorter than their base64.
    const request = beginSet(place, text.length);
    request.message(OBJECT, (object) => writeJsonObject(object, value, base64));
    return withTag(request.text(OBJECT_ID, place.object), place.tag).finish();
  });
}

function beginSet({ cls, object, partition }: ObjectPlace, objectBytes: number): WireWriter {
  const request = new WireWriter(objectBytes + cls.length + object.length + FIELDS_BYTES);
  return request.text(1, cls).varint(2, partition);
}

function withTag(request: WireWriter, tag: EntityTag | undefined): WireWriter {
  if (tag === undefined) return request;
  // A version above 2^53 is rounded, but still matches no object.
  request.varint(1000, Number(tag.version));
  return tag.digest === undefined ? request : request.bytes(1001, tag.digest);
}
