// Reads single fields of a stored object.
import { utf8Decode } from "#api/base/index.ts";
import type { ObjectReader, ObjectRecord } from "#workloads/core/grid/store/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";

import type { StoredField } from "./positions.ts";

/** The fields of oprc.ValData. */
const [DATA, TYPE_NOTE] = [1, 1000];

/** Decodes an oprc.ValData. */
export function decodeField(value: Uint8Array | undefined): StoredField | undefined {
  if (value === undefined) return undefined;
  const field: { data: Uint8Array; note: string } = { data: new Uint8Array(0), note: "" };
  scanFields(value, (number, _varint, bytes) => {
    if (number === DATA) field.data = bytes;
    else if (number === TYPE_NOTE) field.note = utf8Decode(bytes) ?? "";
  });
  return field;
}

/** Returns the reader of an object's entries, each an encoded oprc.ValData. */
export function storedFields(
  id: string,
  record: ObjectRecord | undefined,
  objects: Pick<ObjectReader, "entry">,
): (field: string) => Uint8Array | undefined {
  const inline = record?.inline;
  if (inline === undefined) return (field) => objects.entry(id, field);
  return (field) => inline.find(({ key }) => key === field)?.value;
}
