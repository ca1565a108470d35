// Values of entries whose type a class declares, as they stand in `data` of oprc.ValData: text, so
// that functions in any language and clients of upstream read and write them as the bytes they
// know. The operator checks defaults by it, the object grid every write.
//
//   String   the text itself          Integer, Double, Boolean, Json   as JSON writes them
//   Bytes    anything                 Counter, Map                     as an Integer, a JSON object
//   File     the name of a blob as a JSON string, or null (files.ts)
import { base64Decode } from "@bufbuild/protobuf/wire";

import { parseJson, utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { KeyType } from "#api/oaas/v1alpha1/index.ts";

import { blobNameIn } from "./files.ts";

/** A description of the valid values of each type, for messages. */
export const ENTRY_WANTED: Readonly<Record<KeyType, string>> = {
  String: "text in UTF-8",
  Integer: "a whole number of at most 64 bits, such as 42",
  Double: "a number, such as 0.5",
  Boolean: "true or false",
  Json: "a JSON text",
  Bytes: "any bytes",
  Counter: "a whole number between -(2^53-1) and 2^53-1",
  Map: "a JSON object",
  CrdtMap: "an Automerge document",
  File: "the name from an upload as JSON, with the quotes, or null",
};

const INTEGER = /^(0|-?[1-9][0-9]{0,18})$/;
const DOUBLE = /^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?$/;
const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;

/**
 * Whether these bytes are a value of the type. A CrdtMap is not checked, as only its library can.
 */
export function isEntryValue(type: KeyType, data: Uint8Array): boolean {
  if (type === "Bytes" || type === "CrdtMap") return true;
  const text = utf8Decode(data);
  return text !== undefined && isText(type, text);
}

/**
 * Converts a value from the JSON form of its type to bytes. The type Bytes is given as a base64
 * string. Returns undefined if the value is not of the type, or if the type has no JSON form.
 */
export function entryValueOfJson(type: KeyType, json: string): Uint8Array | undefined {
  const text = json.trim();
  if (type === "CrdtMap") return undefined;
  if (type !== "String" && type !== "Bytes")
    return isText(type, text) ? utf8Encode(text) : undefined;
  const value = parseJson(text);
  if (typeof value !== "string") return undefined;
  return type === "String" ? utf8Encode(value) : bytesOf(value);
}

function isText(type: KeyType, text: string): boolean {
  switch (type) {
    case "String":
    case "Bytes":
      return true;
    case "Integer": {
      if (!INTEGER.test(text)) return false;
      const value = BigInt(text);
      return value >= INT64_MIN && value <= INT64_MAX;
    }
    case "Double":
      return DOUBLE.test(text) && Number.isFinite(Number(text));
    case "Boolean":
      return text === "true" || text === "false";
    case "Json":
      return parseJson(text) !== undefined;
    case "Counter":
      return INTEGER.test(text) && Number.isSafeInteger(Number(text));
    case "Map": {
      const value = parseJson(text);
      return typeof value === "object" && value !== null && !Array.isArray(value);
    }
    case "File":
      return text === "null" || blobNameIn(text) !== undefined;
    case "CrdtMap":
      return false;
  }
}

const BASE64 = /^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

function bytesOf(base64: string): Uint8Array | undefined {
  return BASE64.test(base64) ? base64Decode(base64) : undefined;
}
