// Encodes messages that have a generated schema.
import { create, toBinary, type DescMessage, type MessageInitShape } from "@bufbuild/protobuf";

/** Encodes the protobuf message that has these fields. */
export function encoded<Schema extends DescMessage>(
  schema: Schema,
  fields: MessageInitShape<Schema>,
): Uint8Array<ArrayBuffer> {
  return toBinary(schema, create(schema, fields));
}
