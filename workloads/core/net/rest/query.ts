// Query strings, cursors and conditional headers, without any web API.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";

import { parseJson } from "#api/base/index.ts";
import { parseIdPrefix, type ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";

import { restFault, type RestFault } from "./fault.ts";
import { withEscapedBytes } from "./url-text.ts";

/** The page of a listing that the caller requests. */
export interface ListQuery {
  readonly prefix: string;
  /** 1 to {@link LIST_LIMIT_MAX}; upstream's default 100. */
  readonly limit: number;
  /** Opaque position, as the data service gave it. */
  readonly cursor?: Uint8Array;
}

/** The most entries in one page. Larger limits are capped at it, as upstream does. */
export const LIST_LIMIT_MAX = 1000;
const LIST_LIMIT_DEFAULT = 100;

/** Result of the parsers of this file. */
export type Parsed<T> =
  | { readonly kind: "ok"; readonly value: T }
  | { readonly kind: "fault"; readonly fault: RestFault };

/** Cursor bytes as base64url without padding. */
export function encodeCursor(cursor: Uint8Array): string {
  return base64Encode(cursor, "url");
}

/** Decodes a cursor; undefined if the text is not base64url. */
export function decodeCursor(text: string): Uint8Array | undefined {
  if (!/^[A-Za-z0-9_-]*$/.test(text) || text.length % 4 === 1) return undefined;
  return base64Decode(text);
}

/** Names and values of a query string (without "?"); the last of equal names wins. */
export function parseQuery(query: string): Parsed<ReadonlyMap<string, string>> {
  const values = new Map<string, string>();
  for (const part of query.split("&")) {
    if (part === "") continue;
    const at = part.indexOf("=");
    const name = at < 0 ? part : part.slice(0, at);
    const value = at < 0 ? "" : part.slice(at + 1);
    try {
      values.set(decodeURIComponent(name), decodeURIComponent(value.replaceAll("+", " ")));
    } catch {
      return fault("INVALID_URL", "the query is not valid percent-encoding");
    }
  }
  return { kind: "ok", value: values };
}

function fault(code: string, message: string): { readonly kind: "fault"; fault: RestFault } {
  return { kind: "fault", fault: restFault(400, code, message) };
}

/**
 * Parses `prefix`, `limit` and `cursor`. A prefix of object ids is checked by the id rule of their
 * class, and a prefix of entry keys is used unchanged.
 */
export function parseListQuery(query: string, of: ObjectIds | "entries"): Parsed<ListQuery> {
  const parsed = parseQuery(of === "Exact" ? withEscapedBytes(query) : query);
  if (parsed.kind === "fault") return parsed;
  const text = parsed.value.get("prefix") ?? "";
  const checked = of === "entries" ? undefined : parseIdPrefix(of, text);
  if (checked?.kind === "invalid") {
    return fault(
      "INVALID_OBJECT_ID",
      `no object id can begin with this prefix: ${checked.message}`,
    );
  }
  const prefix = checked?.id ?? text;
  const limit = parseLimit(parsed.value);
  if (limit.kind === "fault") return limit;
  const cursorText = parsed.value.get("cursor");
  const value = { prefix, limit: limit.value };
  if (cursorText === undefined || cursorText === "") return { kind: "ok", value };
  const cursor = decodeCursor(cursorText);
  if (cursor === undefined) return fault("INVALID_CURSOR", "the cursor is not base64url");
  return { kind: "ok", value: { ...value, cursor } };
}

/**
 * Parses a listing with `index`, `where`, `select` and `reverse`, which become its query's JSON.
 */
export function parseIndexQuery(query: string): Parsed<ListQuery & { readonly query: string }> {
  const [page, parsed] = [parseListQuery(query, "entries"), parseQuery(query)];
  if (parsed.kind === "fault") return parsed;
  if (page.kind === "fault") return page;
  const reverse = parseFlag(parsed.value, "reverse");
  if (reverse.kind === "fault") return reverse;
  const where = parseJson(parsed.value.get("where") ?? "{}");
  if (where === undefined) return fault("INVALID_QUERY", 'where must be JSON, such as {"day":1}');
  const select = parsed.value.get("select")?.split(",").filter(Boolean);
  const options = { index: parsed.value.get("index"), where, reverse: reverse.value, select };
  return { kind: "ok", value: { ...page.value, query: JSON.stringify(options) } };
}

/** The parameter `limit` of any listing: 1 to {@link LIST_LIMIT_MAX}. */
export function parseLimit(values: ReadonlyMap<string, string>): Parsed<number> {
  const text = values.get("limit") ?? "0";
  if (!/^\d{1,10}$/.test(text)) return fault("INVALID_LIMIT", `"${text}" is no limit`);
  return { kind: "ok", value: Math.min(Number(text) || LIST_LIMIT_DEFAULT, LIST_LIMIT_MAX) };
}

/** The bounds and direction of a listing of entries, named as in oprc.ListValuesRequest. */
export interface RangeQuery {
  readonly startKey?: string;
  readonly endKey?: string;
  readonly reverse?: true;
}

/** `start`, `end` and `reverse`. The result has only those that are given and not empty. */
export function parseRangeQuery(query: string): Parsed<RangeQuery> {
  const parsed = parseQuery(query);
  if (parsed.kind === "fault") return parsed;
  const reverse = parseFlag(parsed.value, "reverse");
  if (reverse.kind === "fault") return reverse;
  const [start = "", end = ""] = [parsed.value.get("start"), parsed.value.get("end")];
  const value: RangeQuery = {
    ...(start === "" ? {} : { startKey: start }),
    ...(end === "" ? {} : { endKey: end }),
    ...(reverse.value === true ? { reverse: true } : {}),
  };
  return { kind: "ok", value };
}

/** Whether a read of an object says `rows=false`. It ignores other parameters, even malformed. */
export function parseWithoutRows(query: string): Parsed<boolean> {
  const own = query.split("&").filter((part) => part.split("=", 1)[0] === "rows");
  const parsed = parseQuery(own.join("&"));
  const rows = parsed.kind === "fault" ? parsed : parseFlag(parsed.value, "rows");
  return rows.kind === "fault" ? rows : { kind: "ok", value: rows.value === false };
}

/** Whether the URL of a file is answered as a redirection, which `redirect=false` turns off. */
export function parseRedirect(query: string): Parsed<boolean> {
  const parsed = parseQuery(query);
  const redirect = parsed.kind === "fault" ? parsed : parseFlag(parsed.value, "redirect");
  return redirect.kind === "fault" ? redirect : { kind: "ok", value: redirect.value !== false };
}

/** A parameter that is `true` or `false`; undefined if it is absent. */
export function parseFlag(
  values: ReadonlyMap<string, string>,
  name: string,
): Parsed<boolean | undefined> {
  const text = values.get(name);
  if (text === undefined) return { kind: "ok", value: undefined };
  if (text === "true" || text === "false") return { kind: "ok", value: text === "true" };
  return fault("INVALID_REQUEST", `the parameter "${name}" must be true or false`);
}

/**
 * Identifies the content of an object: its version, and a digest if equal versions can differ in
 * content.
 */
export interface EntityTag {
  readonly version: bigint;
  /** The digest of the content, 16 bytes long. */
  readonly digest?: Uint8Array | undefined;
}

/** The strong entity tag: `"version"` or `"version-digest"`, the digest in hex. */
export function formatEtag({ version, digest }: EntityTag): string {
  return digest === undefined ? `"${version}"` : `"${version}-${hexOf(digest)}"`;
}

/** The condition that a conditional header places on the object. */
export type Precondition =
  | { readonly kind: "none" }
  /** The condition of the header `If-Match: "v"`. */
  | { readonly kind: "content"; readonly tag: EntityTag }
  /** The condition of the header `If-None-Match: *`. */
  | { readonly kind: "absent" };

const U64_MAX = (1n << 64n) - 1n;

/** Parses one of our strong entity tags; undefined for any other text. */
export function parseEtag(text: string): EntityTag | undefined {
  const match = /^\s*"(\d{1,20})(?:-([0-9a-f]{32}))?"\s*$/.exec(text);
  if (match?.[1] === undefined) return undefined;
  const version = BigInt(match[1]);
  if (version > U64_MAX) return undefined;
  const hex = match[2];
  return hex === undefined ? { version } : { version, digest: bytesOfHex(hex) };
}

function hexOf(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += byte.toString(16).padStart(2, "0");
  return text;
}

function bytesOfHex(hex: string): Uint8Array {
  return Uint8Array.from({ length: hex.length / 2 }, (_, at) =>
    Number.parseInt(hex.slice(2 * at, 2 * at + 2), 16),
  );
}

/**
 * Preconditions of a write. A list of tags and `If-Match: *` cannot be expressed as one
 * compare-and-set and are refused, never ignored.
 */
export function parsePrecondition(headers: {
  readonly ifMatch?: string | undefined;
  readonly ifNoneMatch?: string | undefined;
}): Parsed<Precondition> {
  const { ifMatch, ifNoneMatch } = headers;
  if (ifMatch !== undefined && ifNoneMatch !== undefined) {
    return fault("INVALID_PRECONDITION", "If-Match and If-None-Match exclude each other");
  }
  if (ifNoneMatch !== undefined) {
    if (ifNoneMatch.trim() === "*") return { kind: "ok", value: { kind: "absent" } };
    return fault("INVALID_PRECONDITION", "a write understands only If-None-Match: *");
  }
  if (ifMatch === undefined) return { kind: "ok", value: { kind: "none" } };
  const tag = parseEtag(ifMatch);
  if (tag === undefined) {
    return fault(
      "INVALID_PRECONDITION",
      'If-Match takes one strong ETag from this server, such as "7"',
    );
  }
  return { kind: "ok", value: { kind: "content", tag } };
}

/**
 * Whether a read may answer 304: `If-None-Match` names this content (weak tags compare too) or `*`.
 */
export function isUnchanged(ifNoneMatch: string | undefined, content: EntityTag): boolean {
  if (ifNoneMatch === undefined) return false;
  const tag = formatEtag(content);
  return ifNoneMatch
    .split(",")
    .map((candidate) => candidate.trim().replace(/^W\//, ""))
    .some((candidate) => candidate === "*" || candidate === tag);
}
