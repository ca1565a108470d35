// The digest of a compressed bundle that a tenant wrote. Three megabytes of gzip can expand to
// three gigabytes, so the output is hashed as a stream, off the event loop, and only up to a limit.

import { createHash } from "node:crypto";
import { createGunzip } from "node:zlib";

import { errorMessage } from "#api/base/index.ts";
import { BUNDLE_MODULE_BYTES_MAX } from "#api/workload/oaas/classes/bundle.ts";

/** The SHA-256 of the uncompressed module, or why there is none. */
export type ModuleDigest =
  | { readonly kind: "ok"; readonly sha256: string }
  | { readonly kind: "invalid"; readonly message: string };

const CHUNK_BYTES = 256 * 1024;

/** Never rejects: data that is not gzip, is cut short or expands too far is `invalid`. */
export async function computeModuleDigest(compressed: Uint8Array): Promise<ModuleDigest> {
  const hash = createHash("sha256");
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  gunzip.end(compressed);
  let size = 0;
  try {
    for await (const chunk of gunzip as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > BUNDLE_MODULE_BYTES_MAX) {
        const message = `the parts expand to more than ${BUNDLE_MODULE_BYTES_MAX} bytes`;
        return { kind: "invalid", message };
      }
      hash.update(chunk);
    }
  } catch (cause: unknown) {
    return {
      kind: "invalid",
      message: `the parts cannot be decompressed (${errorMessage(cause)})`,
    };
  }
  return { kind: "ok", sha256: hash.digest("hex") };
}
