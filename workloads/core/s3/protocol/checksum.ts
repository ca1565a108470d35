// The checksums of S3: their names in headers and documents, and the CRC of a whole object from
// the CRCs of its parts, without reading the parts again.
import { refuse, type Refusal } from "./refusal.ts";
import type { HeaderMap } from "./target.ts";

/** All algorithms that are served. */
export const CHECKSUM_ALGORITHMS = ["CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256"] as const;

/** One of {@link CHECKSUM_ALGORITHMS}. */
export type ChecksumAlgorithm = (typeof CHECKSUM_ALGORITHMS)[number];

/** FULL_OBJECT covers the bytes; COMPOSITE covers the checksums of the parts. */
export type ChecksumType = "FULL_OBJECT" | "COMPOSITE";

/** A checksum in base64, as a client states it. */
export interface StatedChecksum {
  readonly algorithm: ChecksumAlgorithm;
  readonly value: string;
}

/** How a multipart upload is checksummed. */
export interface ChecksumScheme {
  readonly algorithm: ChecksumAlgorithm;
  readonly type: ChecksumType;
}

/** The reflected polynomials and widths of the CRCs. */
export const CRCS = {
  CRC32: { polynomial: 0xedb88320n, bits: 32 },
  CRC32C: { polynomial: 0x82f63b78n, bits: 32 },
  CRC64NVME: { polynomial: 0x9a6c9329ac4bc9b5n, bits: 64 },
} as const;

/** An algorithm whose values can be combined. */
export type CrcAlgorithm = keyof typeof CRCS;

/** Whether the algorithm is a CRC. */
export function isCrc(algorithm: ChecksumAlgorithm): algorithm is CrcAlgorithm {
  return algorithm in CRCS;
}

/** The header or trailer that carries the algorithm's value. */
export function checksumHeaderOf(algorithm: ChecksumAlgorithm): string {
  return `x-amz-checksum-${algorithm.toLowerCase()}`;
}

/** The algorithm that the header `name` names, if the request has that header. */
export function parseAlgorithm(
  headers: HeaderMap,
  name: string,
): ChecksumAlgorithm | undefined | Refusal {
  const value = headers.get(name)?.toUpperCase();
  if (value === undefined) return undefined;
  return (
    CHECKSUM_ALGORITHMS.find((algorithm) => algorithm === value) ??
    refuse("NotImplemented", `${name} must be one of ${CHECKSUM_ALGORITHMS.join(", ")}.`)
  );
}

/** The checksum in the headers; there may be one at most. */
export function parseStatedChecksum(headers: HeaderMap): StatedChecksum | undefined | Refusal {
  const stated = CHECKSUM_ALGORITHMS.flatMap((algorithm) => {
    const value = headers.get(checksumHeaderOf(algorithm));
    return value === undefined ? [] : [{ algorithm, value }];
  });
  if (stated.length <= 1) return stated[0];
  return refuse("InvalidRequest", "A request may have only one x-amz-checksum- header.");
}

/** The scheme that CreateMultipartUpload asks for, with the defaults of S3. */
export function parseChecksumScheme(headers: HeaderMap): ChecksumScheme | undefined | Refusal {
  const algorithm = parseAlgorithm(headers, "x-amz-checksum-algorithm");
  const type = headers.get("x-amz-checksum-type")?.toUpperCase();
  if (typeof algorithm === "object") return algorithm;
  if (algorithm === undefined) {
    if (type === undefined) return undefined;
    return refuse("InvalidRequest", "x-amz-checksum-type requires x-amz-checksum-algorithm.");
  }
  const types: ChecksumType[] = algorithm === "CRC64NVME" ? [] : ["COMPOSITE"];
  if (isCrc(algorithm)) types.push("FULL_OBJECT");
  const chosen = types.find((each) => type === undefined || each === type);
  if (chosen !== undefined) return { algorithm, type: chosen };
  return refuse(
    "InvalidRequest",
    `With ${algorithm}, x-amz-checksum-type must be ${types.join(" or ")}.`,
  );
}

/**
 * The CRC of the concatenated parts. Appending n bytes multiplies a CRC by x^(8n) modulo the
 * polynomial; the inversions at the start and the end of a CRC cancel out.
 */
export function combineCrcs(
  algorithm: CrcAlgorithm,
  parts: readonly { readonly crc: bigint; readonly bytes: number }[],
): bigint {
  const { polynomial, bits } = CRCS[algorithm];
  // In the reflected form, the highest bit is the coefficient of x^0.
  const one = 1n << BigInt(bits - 1);
  const multiply = (left: bigint, right: bigint): bigint => {
    let product = 0n;
    let shifted = right;
    for (let bit = one; bit > 0n; bit >>= 1n) {
      if ((left & bit) !== 0n) product ^= shifted;
      shifted = (shifted & 1n) === 0n ? shifted >> 1n : (shifted >> 1n) ^ polynomial;
    }
    return product;
  };
  const factors = new Map([
    [0, one],
    [1, one >> 8n],
  ]);
  const factorOf = (bytes: number): bigint => {
    const known = factors.get(bytes);
    if (known !== undefined) return known;
    const half = factorOf(Math.floor(bytes / 2));
    const square = multiply(half, half);
    const factor = bytes % 2 === 0 ? square : multiply(square, factorOf(1));
    factors.set(bytes, factor);
    return factor;
  };
  return parts.reduce((crc, part) => multiply(crc, factorOf(part.bytes)) ^ part.crc, 0n);
}
