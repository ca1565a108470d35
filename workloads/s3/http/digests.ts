// Running digests of bodies, and how a stored checksum appears in headers and documents.
import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";

import { createCRC32, createCRC64, type IHasher } from "hash-wasm";

import type { StoredChecksum } from "#workloads/core/s3/layout/entries.ts";
import type { ChecksumAlgorithm, XmlChildren } from "#workloads/core/s3/protocol/index.ts";
import { CHECKSUM_ALGORITHMS, CRCS, field } from "#workloads/core/s3/protocol/index.ts";

/** `update` reads its input only during the call; `digest` is called once, and is big-endian. */
export interface Digest {
  update(bytes: Uint8Array): unknown;
  digest(): Buffer;
}

/** Starts a digest that is independent of all others. */
export type StartDigest = (algorithm: ChecksumAlgorithm | "MD5") => Digest;

/** Compiles the two CRCs that Node lacks. */
export async function loadDigests(): Promise<StartDigest> {
  const crc32c = await createCRC32(Number(CRCS.CRC32C.polynomial));
  const crc64 = await createCRC64(CRCS.CRC64NVME.polynomial.toString(16));
  return (algorithm) => {
    if (algorithm === "CRC32") return startCrc32();
    if (algorithm === "CRC32C") return startShared(crc32c);
    if (algorithm === "CRC64NVME") return startShared(crc64);
    return createHash(algorithm);
  };
}

function startCrc32(): Digest {
  let value = 0;
  return {
    // zlib returns 0 for an empty view without memory, regardless of the value so far.
    update: (bytes) => (value = bytes.length === 0 ? value : crc32(bytes, value)),
    digest: () => Buffer.from(value.toString(16).padStart(8, "0"), "hex"),
  };
}

/** All requests share one WebAssembly instance; each keeps only its few bytes of state. */
function startShared(hasher: IHasher): Digest {
  let state = hasher.init().save();
  return {
    update: (bytes) => (state = hasher.load(state).update(bytes).save()),
    digest: () => Buffer.from(hasher.load(state).digest("binary")),
  };
}

/** The algorithm that the store recorded, if this version knows it. */
export function algorithmOf(
  stored: { readonly algorithm: string } | undefined,
): ChecksumAlgorithm | undefined {
  return CHECKSUM_ALGORITHMS.find((algorithm) => algorithm === stored?.algorithm);
}

/** The response headers for an object's checksum. */
export function checksumHeaders(checksum: StoredChecksum | undefined): Record<string, string> {
  if (checksum === undefined) return {};
  const { algorithm, type, value } = checksum;
  return { [`x-amz-checksum-${algorithm.toLowerCase()}`]: value, "x-amz-checksum-type": type };
}

/** The elements for an entity tag and a checksum. */
export function digestFields(digests: {
  readonly etag: string;
  readonly checksum?: StoredChecksum | undefined;
}): XmlChildren {
  const { etag, checksum } = digests;
  return [
    field("ETag", `"${etag}"`),
    checksum && field(`Checksum${checksum.algorithm}`, checksum.value),
  ];
}
