// The request target of S3: percent-encoding as Signature Version 4 defines it, and a parser that
// never normalizes. `a/../b` and `a//b` are keys of their own, which `new URL` would rewrite.
import { refuse, type Refusal } from "./refusal.ts";

/** Header values by lower-case name. Each character is one byte; repeats are joined by commas. */
export type HeaderMap = ReadonlyMap<string, string>;

/** A parsed request target. */
export interface Target {
  /** The path as it was sent. */
  readonly rawPath: string;
  readonly path: string;
  /** A parameter without `=` has the empty value. */
  readonly query: ReadonlyMap<string, string>;
}

/** A request without its body. */
export interface RequestHead extends Target {
  readonly method: string;
  readonly headers: HeaderMap;
}

/** Encodes every byte except letters, digits and `-._~`. `text` has no lone surrogate. */
export function uriEncode(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** As {@link uriEncode}, but slashes stay. */
export function uriEncodePath(path: string): string {
  return uriEncode(path).replaceAll("%2F", "/");
}

/** The decoded text, or undefined unless `encoded` is printable ASCII that encodes valid UTF-8. */
export function uriDecode(encoded: string): string | undefined {
  if (/[^\x20-\x7e]/.test(encoded)) return undefined;
  try {
    return decodeURIComponent(encoded);
  } catch {
    return undefined;
  }
}

/** Splits and decodes `/path?query`. A plus sign is a space in the query, but not in the path. */
export function parseTarget(target: string): Target | Refusal {
  const mark = target.indexOf("?");
  const rawPath = mark < 0 ? target : target.slice(0, mark);
  const path = uriDecode(rawPath);
  if (path === undefined || !rawPath.startsWith("/")) {
    return refuse("InvalidURI", "The path must begin with a slash and be percent-encoded UTF-8.");
  }
  const query = new Map<string, string>();
  const pairs = mark < 0 ? "" : target.slice(mark + 1).replaceAll("+", " ");
  for (const pair of pairs.split("&")) {
    if (pair === "") continue;
    const equals = pair.indexOf("=");
    const name = uriDecode(equals < 0 ? pair : pair.slice(0, equals));
    const value = equals < 0 ? "" : uriDecode(pair.slice(equals + 1));
    if (name === undefined || value === undefined) {
      return refuse("InvalidURI", "The query must be percent-encoded UTF-8.");
    }
    if (query.has(name)) {
      return refuse("InvalidArgument", `The query parameter ${name} may appear only once.`);
    }
    query.set(name, value);
  }
  return { rawPath, path, query };
}
