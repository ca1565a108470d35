// Request headers: which ones are understood, and which ones are stored with an object. An unknown
// `x-amz-` header may ask for encryption, a lock or an append, so it is refused, never ignored.
import { utf8Encode } from "#api/base/index.ts";

import { CHECKSUM_ALGORITHMS, checksumHeaderOf } from "./checksum.ts";
import { isRefusal, refuse, type Refusal } from "./refusal.ts";
import { CONTENT_HEADERS, type Operation } from "./routes.ts";
import type { HeaderMap, RequestHead } from "./target.ts";

/**
 * The limit on the total size of all `x-amz-meta-` headers: their values, and their names without
 * the prefix.
 */
export const USER_METADATA_BYTES_MAX = 2048;
/** The limit on the total size of the values of all stored content headers. */
export const CONTENT_HEADERS_BYTES_MAX = 2048;

/** Lower-case names with their values, in which each character is one byte. */
export type StoredHeaders = readonly (readonly [string, string])[];

/** The name of a header, in lower case. */
export const HEADER_NAME = /^[a-z0-9!#$%&'*+.^_`|~-]+$/;

const META = "x-amz-meta-";
/** With this metadata, a client of MinIO expects an object for each file of a tar archive. */
const SNOWBALL = `${META}snowball-auto-extract`;
const COPIES: readonly Operation[] = ["CopyObject", "UploadPartCopy"];
const READS: readonly Operation[] = ["GetObject", "HeadObject"];
const COMMITS: readonly Operation[] = ["PutObject", "CopyObject", "CompleteMultipartUpload"];

/** Headers that are implemented, or that change nothing in a store without the feature. */
const UNDERSTOOD: ReadonlySet<string> = new Set([
  ...CHECKSUM_ALGORITHMS.map(checksumHeaderOf),
  "x-amz-api-version",
  "x-amz-bypass-governance-retention",
  "x-amz-checksum-algorithm",
  "x-amz-checksum-mode",
  "x-amz-checksum-type",
  "x-amz-content-sha256",
  "x-amz-date",
  "x-amz-decoded-content-length",
  "x-amz-metadata-directive",
  "x-amz-mp-object-size",
  "x-amz-optional-object-attributes",
  "x-amz-request-payer",
  "x-amz-sdk-checksum-algorithm",
  "x-amz-server-side-encryption",
  "x-amz-tagging",
  "x-amz-tagging-directive",
  "x-amz-te",
  "x-amz-trailer",
  "x-amz-user-agent",
]);

/** Headers that are accepted only with a value that matches the store's fixed behaviour. */
const ONLY_VALUES: ReadonlyMap<string, readonly string[]> = new Map([
  ["x-amz-acl", ["", "private", "bucket-owner-full-control"]],
  ["x-amz-bucket-object-lock-enabled", ["false", "False"]],
  ["x-amz-object-annotation-directive", ["COPY", "EXCLUDE"]],
  ["x-amz-object-ownership", ["BucketOwnerEnforced"]],
  ["x-amz-security-token", [""]],
  ["x-amz-storage-class", ["", "STANDARD"]],
]);

/**
 * Headers that only the listed operations support. Other reads ignore the standard HTTP headers
 * among them, as caches expect.
 */
const ONLY_OPERATIONS: ReadonlyMap<string, readonly Operation[]> = new Map([
  ["content-range", []],
  ["if-match", [...READS, ...COMMITS, "DeleteObject"]],
  ["if-none-match", [...READS, ...COMMITS]],
  ["if-unmodified-since", READS],
  ["x-amz-copy-source", COPIES],
  ["x-amz-copy-source-if-match", COPIES],
  ["x-amz-copy-source-if-modified-since", COPIES],
  ["x-amz-copy-source-if-none-match", COPIES],
  ["x-amz-copy-source-if-unmodified-since", COPIES],
  ["x-amz-copy-source-range", ["UploadPartCopy"]],
]);

/** The parameters of a presigned query or form that do not stand for headers. */
export const SIGNING = /^x-amz-(algorithm|credential|date|expires|signedheaders|signature)$/;
/** The checksums of an empty body, in base64. */
const EMPTY_CHECKSUMS = [
  "AAAAAA==",
  "AAAAAAAAAAA=",
  "2jmj7l5rSw0yVb/vlWAYkK/YBwk=",
  "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=",
];

/** Returns NotImplemented if a header requests a feature that the operation lacks. */
export function checkHeaders(head: RequestHead, operation: Operation): Refusal | undefined {
  if (head.headers.get(SNOWBALL)?.toLowerCase() === "true") {
    return refuse("NotImplemented", `${SNOWBALL} is not implemented. Upload each file by itself.`);
  }
  const isRead = head.method === "GET" || head.method === "HEAD";
  for (const [name, value] of head.headers) {
    const isAmazons = name.startsWith("x-amz-");
    const isObeyed =
      ONLY_OPERATIONS.get(name)?.includes(operation) ??
      ONLY_VALUES.get(name)?.includes(value) ??
      (!isAmazons || UNDERSTOOD.has(name) || name.startsWith(META));
    if (isObeyed || (isRead && !isAmazons)) continue;
    const subject = ONLY_VALUES.has(name) ? `This value of ${name}` : `The header ${name}`;
    return refuse("NotImplemented", `${subject} is not implemented for ${operation}.`);
  }
  return undefined;
}

/**
 * The request with its `x-amz-` query parameters as headers; presigners move headers there. The
 * JavaScript presigner adds the checksum of an empty body, which is dropped.
 */
export function withQueryHeaders(head: RequestHead): RequestHead | Refusal {
  const moved = [...head.query].filter(([name]) => /^x-amz-/i.test(name));
  if (moved.length === 0) return head;
  const headers = new Map(head.headers);
  for (const [parameter, text] of moved) {
    const name = parameter.toLowerCase();
    if (SIGNING.test(name) || name === "x-amz-sdk-checksum-algorithm") continue;
    if (name.startsWith("x-amz-checksum-") && EMPTY_CHECKSUMS.includes(text)) continue;
    const value = parseHeaderValue(parameter, text);
    if (isRefusal(value)) return value;
    if (!HEADER_NAME.test(name) || (headers.get(name) ?? value) !== value) {
      return refuse("InvalidArgument", `${parameter} must be a header's name, and have one value.`);
    }
    headers.set(name, value);
  }
  return { ...head, headers };
}

/** The headers to store with a new object. `aws-chunked` describes only the transfer. */
export function parseStoredHeaders(headers: HeaderMap): StoredHeaders | Refusal {
  const stored: [string, string][] = [];
  let userBytes = 0;
  let contentBytes = 0;
  for (const [name, given] of headers) {
    const isUsers = name.startsWith(META);
    if (!isUsers && !CONTENT_HEADERS.includes(name)) continue;
    const value = name === "content-encoding" ? withoutAwsChunked(given) : given;
    if (isUsers) userBytes += name.length - META.length + value.length;
    else contentBytes += value.length;
    if (isUsers || value !== "") stored.push([name, value]);
  }
  if (userBytes <= USER_METADATA_BYTES_MAX && contentBytes <= CONTENT_HEADERS_BYTES_MAX) {
    return stored;
  }
  return refuse(
    "MetadataTooLarge",
    `The ${META} headers may have ${USER_METADATA_BYTES_MAX} bytes together, ` +
      `and ${CONTENT_HEADERS.join(", ")} may have ${CONTENT_HEADERS_BYTES_MAX}.`,
  );
}

/** The response headers that the `response-` parameters of a read set. */
export function parseOverrides(query: RequestHead["query"]): StoredHeaders | Refusal {
  const overrides: [string, string][] = [];
  for (const name of CONTENT_HEADERS) {
    const text = query.get(`response-${name}`);
    if (text === undefined) continue;
    const value = parseHeaderValue(`response-${name}`, text);
    if (isRefusal(value)) return value;
    overrides.push([name, value]);
  }
  return overrides;
}

/** The UTF-8 bytes of a parameter's text, as a header carries them. */
export function parseHeaderValue(parameter: string, text: string): string | Refusal {
  if (/[^\t\x20-\x7e\x80-\uffff]/.test(text)) {
    return refuse("InvalidArgument", `${parameter} must not contain control characters.`);
  }
  return Array.from(utf8Encode(text), (byte) => String.fromCharCode(byte)).join("");
}

function withoutAwsChunked(encodings: string): string {
  return encodings
    .split(",")
    .filter((each) => each.trim().toLowerCase() !== "aws-chunked")
    .join(",")
    .trim();
}
