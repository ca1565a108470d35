// Entries of an object as JSON, and back: as their class declares them, and without a declaration
// a JSON text as its value, other text as text.
import { base64Encode } from "@bufbuild/protobuf/wire";

import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { KeyType } from "#api/oaas/v1alpha1/index.ts";
import { entryValueOfJson } from "#api/workload/oaas/classes/entry-values.ts";

/** The JSON value of an entry: bytes that are no text are base64. */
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

/** The entry that holds the value of a JSON text; undefined if it is none of the type. */
export function entryOfJson(type: KeyType | undefined, text: string): Uint8Array | undefined {
  return type === undefined ? utf8Encode(text) : entryValueOfJson(type, text);
}
