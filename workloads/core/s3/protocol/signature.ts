// Signature Version 4 as S3 uses it: the canonical request, the signing key and presigned URLs.
// Source: Amazon S3 API Reference, "Authenticating Requests (AWS Signature Version 4)".
import { assert, utf8Encode } from "#api/base/index.ts";

import { uriEncode, uriEncodePath, type HeaderMap } from "./target.ts";

/** SHA-256 and its HMAC. Each character of a text is one byte; hexadecimal is lower-case. */
export interface SigningHashes {
  sha256Hex(text: string): string;
  hmac(key: Uint8Array, text: string): Uint8Array;
  hmacHex(key: Uint8Array, text: string): string;
  /** A running hash, which reads its input only during `update`. */
  startSha256(): { update(bytes: Uint8Array): void; hex(): string };
}

/** The only algorithm that is served. */
export const SIGNATURE_ALGORITHM = "AWS4-HMAC-SHA256";
/** Stands for the hash of a body that the signature does not cover. */
export const UNSIGNED_PAYLOAD = "UNSIGNED-PAYLOAD";
/** A presigned URL is valid for at most a week. */
export const PRESIGNED_SECONDS_MAX = 604_800;

/** The key and time of a signature. */
export interface Signer {
  readonly key: Uint8Array;
  /** The timestamp in the form `YYYYMMDDTHHMMSSZ`. */
  readonly timestamp: string;
  /** The credential scope, in the form `YYYYMMDD/region/s3/aws4_request`. */
  readonly scope: string;
}

/** The parts of a request that a signature covers. */
export interface SignedParts {
  readonly method: string;
  readonly encodedPath: string;
  readonly query: Iterable<readonly [string, string]>;
  readonly headers: HeaderMap;
  readonly signedHeaders: readonly string[];
  readonly payloadHash: string;
}

/** The key that signs all requests of one scope. */
export function signingKeyOf(secret: string, scope: string, hashes: SigningHashes): Uint8Array {
  let key: Uint8Array = utf8Encode(`AWS4${secret}`);
  for (const part of scope.split("/")) key = hashes.hmac(key, part);
  return key;
}

/** Formats a time as `YYYYMMDDTHHMMSSZ`. */
export function timestampOf(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/[-:]|\.\d+/g, "");
}

/** Signs `lines` under an algorithm: the last step for requests, chunks and trailers. */
export function signLines(
  algorithm: string,
  lines: readonly string[],
  { key, timestamp, scope }: Signer,
  hashes: SigningHashes,
): string {
  return hashes.hmacHex(key, `${algorithm}\n${timestamp}\n${scope}\n${lines.join("\n")}`);
}

/** The signature of a request, in hexadecimal. */
export function computeSignature(
  parts: SignedParts,
  signer: Signer,
  hashes: SigningHashes,
): string {
  const headerLines = parts.signedHeaders.map((name) => {
    const value = (parts.headers.get(name) ?? "").replace(/[ \t]+/g, " ").replace(/^ | $/g, "");
    return `${name}:${value}\n`;
  });
  const canonical = [
    parts.method,
    parts.encodedPath,
    canonicalQuery(parts.query),
    headerLines.join(""),
    parts.signedHeaders.join(";"),
    parts.payloadHash,
  ].join("\n");
  return signLines(SIGNATURE_ALGORITHM, [hashes.sha256Hex(canonical)], signer, hashes);
}

/** Compares in a time that does not depend on where the signatures differ. */
export function isSameSignature(given: string, computed: string): boolean {
  let difference = given.length ^ computed.length;
  for (let at = 0; at < computed.length; at += 1) {
    difference |= given.charCodeAt(at) ^ computed.charCodeAt(at);
  }
  return difference === 0;
}

function canonicalQuery(query: Iterable<readonly [string, string]>): string {
  return [...query]
    .map(([name, value]) => [uriEncode(name), uriEncode(value)] as const)
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([name, value]) => `${name}=${value}`)
    .join("&");
}

/** One request that the holder of a URL may make. */
export interface PresignRequest {
  readonly method: string;
  /** Scheme and host as the holder's client sends them, so without a default port. */
  readonly origin: string;
  /** The unencoded path; `/bucket/key` in path style. */
  readonly path: string;
  /** Unencoded query parameters, such as `response-content-type`. */
  readonly query?: Readonly<Record<string, string>>;
  /** Headers that the holder must send with exactly these values, in ASCII. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
  readonly nowMs: number;
  /** A whole number from 1 to {@link PRESIGNED_SECONDS_MAX}. */
  readonly expiresSeconds: number;
}

/** A presigned URL for any S3 service. The body is not signed. */
export function presign(request: PresignRequest, hashes: SigningHashes): string {
  const { method, origin, expiresSeconds } = request;
  const host = /^https?:\/\/([^/]+)$/.exec(origin)?.[1];
  assert(host !== undefined, "an origin is a scheme and a host");
  assert(
    Number.isInteger(expiresSeconds) &&
      expiresSeconds >= 1 &&
      expiresSeconds <= PRESIGNED_SECONDS_MAX,
    "a presigned URL lasts from a second to a week",
  );
  const headers = new Map([["host", host]]);
  for (const [name, value] of Object.entries(request.headers ?? {})) {
    headers.set(name.toLowerCase(), value);
  }
  const signedHeaders = [...headers.keys()].sort();
  const timestamp = timestampOf(request.nowMs);
  const scope = `${timestamp.slice(0, 8)}/${request.region}/s3/aws4_request`;
  const query = new Map(Object.entries(request.query ?? {}))
    .set("X-Amz-Algorithm", SIGNATURE_ALGORITHM)
    .set("X-Amz-Credential", `${request.accessKeyId}/${scope}`)
    .set("X-Amz-Date", timestamp)
    .set("X-Amz-Expires", String(expiresSeconds))
    .set("X-Amz-SignedHeaders", signedHeaders.join(";"));
  if (request.sessionToken !== undefined) query.set("X-Amz-Security-Token", request.sessionToken);
  const encodedPath = uriEncodePath(request.path);
  const signature = computeSignature(
    { method, encodedPath, query, headers, signedHeaders, payloadHash: UNSIGNED_PAYLOAD },
    { key: signingKeyOf(request.secretAccessKey, scope, hashes), timestamp, scope },
    hashes,
  );
  return `${origin}${encodedPath}?${canonicalQuery(query)}&X-Amz-Signature=${signature}`;
}
