// Converts the entries of an object to JSON and back, by the types that their class declares. An
// undeclared entry becomes its parsed value if it holds JSON, and a string if it holds other text.
import { base64Encode } from "@bufbuild/protobuf/wire";

import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { KeyType } from "#api/oaas/v1alpha1/index.ts";
import { entryValueOfJson } from "#api/workload/oaas/classes/entry-values.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";

/** Returns the JSON value of an entry. Bytes that are not valid text are encoded as base64. */
export function jsonOfEntry(
  type: KeyType | undefined,
  data: Uint8Array,
  parse: (text: string) => unknown = JSON.parse,
): unknown {
  const text = type === "Bytes" ? undefined : utf8Decode(data);
  if (text === undefined) return base64Encode(data);
  if (type === "String") return text;
  try {
    return parse(text);
  } catch (cause: unknown) {
    if (cause instanceof SyntaxError) return text;
    throw cause;
  }
}

/**
 * Returns the entry value for a JSON text; undefined if the value does not have the declared type.
 */
export function entryOfJson(type: KeyType | undefined, text: string): Uint8Array | undefined {
  return type === undefined ? utf8Encode(text) : entryValueOfJson(type, text);
}

/** The data of an encoded oprc.ValData. */
export function dataOf(value: Uint8Array): Uint8Array {
  let data: Uint8Array = new Uint8Array(0);
  scanFields(value, (number, _varint, bytes) => {
    if (number === 1) data = bytes;
  });
  return data;
}
