// Conditional reads and byte ranges. Source: RFC 9110, sections 13 and 14.
import { refuse, type Refusal } from "./refusal.ts";
import type { HeaderMap } from "./target.ts";

/** The values that conditions are compared with. The entity tag has no quotes. */
export interface Validators {
  readonly etag: string;
  readonly modifiedMs: number;
}

/** The bytes from `start` up to, but not including, `end`. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** An entity tag without its quotes, which clients often leave out. */
export function unquoted(etag: string): string {
  return etag.trim().replace(/^"(.*)"$/, "$1");
}

/**
 * The verdict of the four `if-` headers on an existing object. The conditions on the source of a
 * copy have the prefix `x-amz-copy-source-`. A date that cannot be parsed is ignored.
 */
export function judgeConditions(
  headers: HeaderMap,
  prefix: string,
  { etag, modifiedMs }: Validators,
): "pass" | "notModified" | "failed" {
  const isListed = (list: string): boolean =>
    list.split(",").some((each) => each.trim() === "*" || unquoted(each) === etag);
  const dateOf = (name: string): number => Date.parse(headers.get(prefix + name) ?? "");
  const secondMs = modifiedMs - (modifiedMs % 1000);
  const match = headers.get(`${prefix}if-match`);
  if (match === undefined ? secondMs > dateOf("if-unmodified-since") : !isListed(match)) {
    return "failed";
  }
  const noneMatch = headers.get(`${prefix}if-none-match`)?.replaceAll('W/"', '"');
  const isUnchanged =
    noneMatch === undefined ? secondMs <= dateOf("if-modified-since") : isListed(noneMatch);
  return isUnchanged ? "notModified" : "pass";
}

/**
 * The range that a read asks for, or undefined for the whole object. As in S3, a malformed Range
 * and one with several ranges are ignored. If-Range passes only with the entity tag, because an
 * object can change twice in a second.
 */
export function parseRange(
  headers: HeaderMap,
  bytes: number,
  etag: string,
): ByteRange | undefined | Refusal {
  const [, first, last] = /^bytes=(\d*)-(\d*)$/.exec(headers.get("range") ?? "") ?? [];
  if (first === undefined || last === undefined || first + last === "") return undefined;
  if (unquoted(headers.get("if-range") ?? etag) !== etag) return undefined;
  const isClosed = first !== "" && last !== "";
  if (isClosed && Number(last) < Number(first)) return undefined;
  const start = first === "" ? Math.max(0, bytes - Number(last)) : Number(first);
  if (start >= bytes) {
    return refuse("InvalidRange", `The range lies outside the object's ${bytes} bytes.`);
  }
  return { start, end: isClosed ? Math.min(bytes, Number(last) + 1) : bytes };
}

/**
 * Parses the range of UploadPartCopy, which must lie inside the source. Without a range, the whole
 * source is copied.
 */
export function parseCopyRange(value: string | undefined, bytes: number): ByteRange | Refusal {
  if (value === undefined) return { start: 0, end: bytes };
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(value) ?? [];
  if (first === undefined || Number(last) < Number(first)) {
    return refuse("InvalidArgument", "x-amz-copy-source-range must be bytes=FIRST-LAST.");
  }
  if (Number(last) < bytes) return { start: Number(first), end: Number(last) + 1 };
  return refuse(
    "InvalidRange",
    `x-amz-copy-source-range lies outside the source's ${bytes} bytes.`,
  );
}
