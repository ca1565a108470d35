// SHA-256 and its HMAC for Signature Version 4, which is pure code and takes them as an argument.
import { createHash, createHmac } from "node:crypto";

import type { SigningHashes } from "#workloads/core/s3/protocol/index.ts";

/** The hashes of node:crypto. */
export const signingHashes: SigningHashes = {
  sha256Hex: (text) => createHash("sha256").update(text, "latin1").digest("hex"),
  hmac: (key, text) => createHmac("sha256", key).update(text, "latin1").digest(),
  hmacHex: (key, text) => createHmac("sha256", key).update(text, "latin1").digest("hex"),
  startSha256: () => {
    const hash = createHash("sha256");
    return { update: (bytes) => void hash.update(bytes), hex: () => hash.digest("hex") };
  },
};
