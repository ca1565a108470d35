// Validates the header fields of a message (RFC 9113, 8.2 and 8.3). A message that breaks these
// rules may smuggle a request past a proxy, so it is malformed and goes no further.
import { unitAt } from "#api/base/index.ts";

import type { FieldList } from "./hpack/index.ts";

/** The role of a field list in its message. */
export type FieldsOf = "request" | "response" | "trailers";

/** Connection-specific fields, which HTTP/2 forbids (8.2.2). */
const OF_CONNECTIONS: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "transfer-encoding",
  "upgrade",
]);

/** Caches the header names that were found valid, so that each is checked only once. */
const wellFormed = new Set<string>();
const WELL_FORMED_MAX = 1000;

/** Returns why the field list is malformed; undefined if it is valid. */
export function fieldsProblem(fields: FieldList, of: FieldsOf): string | undefined {
  let seen = 0;
  let regular = false;
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] ?? "";
    const value = fields[at + 1] ?? "";
    if (unitAt(name, 0) === COLON) {
      if (regular) return `${name} comes after other fields`;
      const bit = of === "trailers" ? undefined : PSEUDO[of][name];
      if (bit === undefined) return `${name} is not allowed here`;
      if ((seen & bit) !== 0) return `${name} comes twice`;
      seen |= bit;
      if (value.includes(" ") || value.includes("\t")) return `${name} has a space`;
    } else {
      regular = true;
      if (!isWellFormed(name)) return "a name is malformed";
      if (OF_CONNECTIONS.has(name)) return `${name} is not allowed in HTTP/2`;
      if (name === "te" && value !== "trailers") return "te may be trailers only";
    }
    if (!isValue(value)) return `the value of ${name} is malformed`;
  }
  return of === "trailers" ? undefined : missing(fields, of, seen);
}

/** The first value of this name, which is lower-case. */
export function fieldOf(fields: FieldList, name: string): string | undefined {
  for (let at = 0; at < fields.length; at += 2) {
    if (fields[at] === name) return fields[at + 1];
  }
  return undefined;
}

/** Fields whose values are not lists, so that only the first one counts. */
const SINGLE: ReadonlySet<string> = new Set(["authorization", "content-type", "user-agent"]);

/** Combines two values of a repeated field (RFC 9110, 5.3). */
export function joinedValues(name: string, known: string, more: string): string {
  if (SINGLE.has(name)) return known;
  return `${known}${name === "cookie" ? "; " : ", "}${more}`;
}

/**
 * Returns the value of a field by its lower-case name. Repeated values are joined, as HTTP/1.1
 * would have them in one line (RFC 9110, 5.3).
 */
export function joinedFieldOf(fields: FieldList, name: string): string | undefined {
  let joined: string | undefined;
  for (let at = 0; at < fields.length; at += 2) {
    if (fields[at] !== name) continue;
    const value = fields[at + 1] ?? "";
    joined = joined === undefined ? value : joinedValues(name, joined, value);
  }
  return joined;
}

/**
 * Returns the list with the spaces around values removed. RFC 9113 (8.2.1) treats them as
 * malformed, but senders of gRPC metadata include them, and gRPC allows trimming them.
 */
export function trimmedFields(fields: FieldList): FieldList {
  for (let at = 1; at < fields.length; at += 2) {
    const value = fields[at] ?? "";
    const isTrimmed =
      value === "" || !(isSpace(unitAt(value, 0)) || isSpace(unitAt(value, value.length - 1)));
    if (!isTrimmed) return allTrimmed(fields);
  }
  return fields;
}

/** Pseudo-headers route the request, so they are never trimmed. */
function allTrimmed(fields: FieldList): FieldList {
  const isPlain = (index: number): boolean =>
    index % 2 === 0 || fields[index - 1]?.startsWith(":") === true;
  return fields.map((text, index) => (isPlain(index) ? text : trimmed(text)));
}

/** Removes spaces and tabs only; `trim` would remove other whitespace too. */
function trimmed(text: string): string {
  let [start, end] = [0, text.length];
  while (start < end && isSpace(text.charCodeAt(start))) start += 1;
  while (start < end && isSpace(text.charCodeAt(end - 1))) end -= 1;
  return text.slice(start, end);
}

const COLON = 0x3a;
const METHOD = 1;
const SCHEME = 2;
const PATH = 4;
const AUTHORITY = 8;

const PSEUDO: Readonly<Record<"request" | "response", Readonly<Partial<Record<string, number>>>>> =
  {
    request: { ":method": METHOD, ":scheme": SCHEME, ":path": PATH, ":authority": AUTHORITY },
    response: { ":status": METHOD },
  };

function missing(fields: FieldList, of: "request" | "response", seen: number): string | undefined {
  if (of === "response") return seen === 0 ? ":status is missing" : undefined;
  if ((seen & METHOD) === 0) return ":method is missing";
  if (fieldOf(fields, ":method") === "CONNECT") {
    return (seen & (SCHEME | PATH)) === 0 ? undefined : "CONNECT must not have a path or a scheme";
  }
  if ((seen & (SCHEME | PATH)) !== (SCHEME | PATH)) return ":scheme or :path is missing";
  return fieldOf(fields, ":path") === "" ? ":path is empty" : undefined;
}

/** Whether a field name is lower-case and valid in HTTP/1.1. */
function isWellFormed(name: string): boolean {
  if (wellFormed.has(name)) return true;
  if (!/^[!#$%&'*+\-.^_`|~0-9a-z]+$/.test(name)) return false;
  if (wellFormed.size < WELL_FORMED_MAX && name.length < 64) wellFormed.add(name);
  return true;
}

/** Whether a field value is free of line ends and NUL (8.2.1). */
function isValue(value: string): boolean {
  return !/[\0\r\n]/.test(value);
}

function isSpace(code: number): boolean {
  return code === 0x20 || code === 0x09;
}
