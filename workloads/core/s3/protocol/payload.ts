// Parses the framing, size and digests that a request's headers declare for its body. Everything
// that can be refused without the body is refused here, before the client sends it.
import type { ChecksumAlgorithm } from "./checksum.ts";
import {
  CHECKSUM_ALGORITHMS,
  checksumHeaderOf,
  parseAlgorithm,
  parseStatedChecksum,
} from "./checksum.ts";
import { isRefusal, refuse, type Refusal } from "./refusal.ts";
import { UNSIGNED_PAYLOAD } from "./signature.ts";
import type { HeaderMap } from "./target.ts";

/** The framing of a body, and the size and digests that it must match. */
export interface Payload {
  readonly framing: "plain" | "signedChunks" | "unsignedChunks";
  /** The size after decoding; absent only for a plain body with Transfer-Encoding: chunked. */
  readonly bytes: number | undefined;
  /** The SHA-256 digest in lower-case hexadecimal. */
  readonly sha256: string | undefined;
  /** The MD5 digest in base64. */
  readonly md5: string | undefined;
  /** The checksum to compute. */
  readonly algorithm: ChecksumAlgorithm | undefined;
  /** The checksum in base64, if a header states it. */
  readonly checksum: string | undefined;
  /** The trailer that states the checksum's value. */
  readonly trailer: string | undefined;
}

const FRAMINGS: ReadonlyMap<string, Payload["framing"]> = new Map([
  [UNSIGNED_PAYLOAD, "plain"],
  ["STREAMING-UNSIGNED-PAYLOAD-TRAILER", "unsignedChunks"],
  ["STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "signedChunks"],
  ["STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER", "signedChunks"],
]);

/** `payloadHash` is the value of x-amz-content-sha256 that the signature covers. */
export function parsePayload(headers: HeaderMap, payloadHash: string): Payload | Refusal {
  const sha256 = /^[0-9a-fA-F]{64}$/.test(payloadHash) ? payloadHash.toLowerCase() : undefined;
  const framing = sha256 === undefined ? FRAMINGS.get(payloadHash) : "plain";
  if (framing === undefined) {
    const names = [...FRAMINGS.keys()].join(", ");
    return refuse("InvalidArgument", `x-amz-content-sha256 must be a SHA-256 or one of ${names}.`);
  }
  const bytes = parseSize(headers, framing);
  if (isRefusal(bytes)) return bytes;
  // Such a body is aws-chunked, and its framing would be stored as data.
  if (Number(headers.get("x-amz-decoded-content-length") ?? bytes ?? 0) !== (bytes ?? 0)) {
    return refuse(
      "InvalidRequest",
      "An aws-chunked body requires an x-amz-content-sha256 that begins with STREAMING-.",
    );
  }
  const md5 = headers.get("content-md5");
  if (md5 !== undefined && !/^[A-Za-z0-9+/]{22}==$/.test(md5)) {
    return refuse("InvalidDigest", "Content-MD5 must be 16 bytes in base64.");
  }
  const stated = parseStatedChecksum(headers);
  if (isRefusal(stated)) return stated;
  const named = parseAlgorithm(headers, "x-amz-sdk-checksum-algorithm");
  if (isRefusal(named)) return named;
  const trailer = headers.get("x-amz-trailer")?.toLowerCase();
  const trailing = CHECKSUM_ALGORITHMS.find((each) => checksumHeaderOf(each) === trailer);
  if (trailer !== undefined && trailing === undefined) {
    return refuse("NotImplemented", "x-amz-trailer must name one implemented checksum header.");
  }
  if (trailer !== undefined && (!payloadHash.endsWith("-TRAILER") || stated !== undefined)) {
    return refuse(
      "InvalidRequest",
      "x-amz-trailer requires an x-amz-content-sha256 that ends in -TRAILER, " +
        "and excludes a checksum header.",
    );
  }
  const algorithm = stated?.algorithm ?? trailing ?? named;
  return { framing, bytes, sha256, md5, algorithm, checksum: stated?.value, trailer };
}

function parseSize(headers: HeaderMap, framing: Payload["framing"]): number | undefined | Refusal {
  const name = framing === "plain" ? "content-length" : "x-amz-decoded-content-length";
  const value = headers.get(name);
  if (value === undefined) {
    if (framing === "plain") return headers.has("transfer-encoding") ? undefined : 0;
    return refuse("MissingContentLength", `An aws-chunked body requires ${name}.`);
  }
  if (/^\d{1,20}$/.test(value)) return Number(value);
  return refuse("InvalidArgument", `${name} must be a number of bytes.`);
}
