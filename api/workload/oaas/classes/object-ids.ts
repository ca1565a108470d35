// The rules for ids of OaaS objects, shared by the gateway, odgm, the SDK and the command line.
// A class has one of two rules, fixed when its data is created. Folded is upstream's rule
// (oaas-rs, oprc-gateway).
import { utf8Encode } from "../../../base/index.ts";

/**
 * Exact: an id is any text of 1 to 160 bytes of UTF-8, compared byte for byte. Folded: an id is
 * converted to lower case and may then contain only a-z 0-9 . _ : -
 */
export type ObjectIds = "Exact" | "Folded";

/** Longest id that the store's key layout allows, in bytes of UTF-8. */
export const OBJECT_ID_BYTES_MAX = 160;

/** An id in the form in which it is stored, or the reason why it is refused. */
export type ParsedId =
  | { readonly kind: "ok"; readonly id: string }
  | { readonly kind: "invalid"; readonly message: string };

const FOLDED = /^[a-z0-9._:-]*$/;
const PORTABLE = /^[a-z0-9_:-][a-z0-9._:-]{0,159}$/;
const PLAIN = /^[A-Za-z0-9._:-]*$/;
const NOT_PLAIN = /[^A-Za-z0-9._:-]+/g;
const LONE_SURROGATE = /\p{Surrogate}/u;

/** The rule that a stored or transmitted value names. Data without a value is Folded. */
export function objectIdsOf(value: string | undefined): ObjectIds {
  return value === "Exact" ? "Exact" : "Folded";
}

/** A fast test: true only for ids that both rules accept unchanged. */
export function isPortableId(id: string): boolean {
  return PORTABLE.test(id);
}

/** Checks an id under the rule of its class. */
export function parseId(rule: ObjectIds, given: string, bytesMax = OBJECT_ID_BYTES_MAX): ParsedId {
  if (given === "") return invalid("object id must not be empty");
  if (rule === "Exact" && (given === "." || given === "..")) {
    return invalid(`object id must not be "${given}", which URL parsers remove from a path`);
  }
  return parseIdPrefix(rule, given, bytesMax);
}

/** Like {@link parseId}, but for a prefix of an id, which may be empty. */
export function parseIdPrefix(
  rule: ObjectIds,
  given: string,
  bytesMax = OBJECT_ID_BYTES_MAX,
): ParsedId {
  if (rule === "Folded") {
    const id = given.toLowerCase();
    if (id.length > bytesMax) {
      return invalid(`object id has ${id.length} characters, at most ${bytesMax} are allowed`);
    }
    if (FOLDED.test(id)) return { kind: "ok", id };
    return invalid("object id may only hold a-z, 0-9, '.', '_', ':' and '-' (objectIds: Folded)");
  }
  const isPlain = PLAIN.test(given);
  const bytes = isPlain ? given.length : utf8Encode(given).length;
  if (bytes > bytesMax) {
    return invalid(`object id has ${bytes} bytes, at most ${bytesMax} are allowed`);
  }
  if (isPlain) return { kind: "ok", id: given };
  if (given.includes("\0")) return invalid("object id must not contain the character NUL");
  if (LONE_SURROGATE.test(given)) return invalid("object id must be valid Unicode text");
  return { kind: "ok", id: given };
}

/**
 * Percent-encodes every character other than A-Z a-z 0-9 . _ : - so that the id can be part of a
 * URL, a header, a Zenoh key or a composite name. A Folded id is returned unchanged.
 */
export function escapeId(id: string): string {
  return id.search(NOT_PLAIN) < 0 ? id : id.replace(NOT_PLAIN, percentEncoded);
}

function percentEncoded(run: string): string {
  let text = "";
  for (const byte of utf8Encode(run)) text += `%${byte.toString(16).padStart(2, "0")}`;
  return text.toUpperCase();
}

/** The inverse of {@link escapeId}; undefined if the text is not valid percent-encoding. */
export function unescapeId(text: string): string | undefined {
  if (!text.includes("%")) return text;
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}

/** The parts of a reference to an object. */
export interface Reference {
  readonly cls: string;
  readonly partition: number;
  readonly id: string;
}

/** Reads "Class/partition/id". Everything after the second slash is the id, unescaped. */
export function parseReference(text: string): Reference | undefined {
  const [, cls, partition, id] = /^([^/]+)\/(\d+)\/(.+)$/s.exec(text) ?? [];
  if (cls === undefined || id === undefined) return undefined;
  return { cls, partition: Number(partition), id };
}

function invalid(message: string): ParsedId {
  return { kind: "invalid", message };
}
