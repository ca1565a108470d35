// SHA-256 and its HMAC for Signature Version 4, which is pure code and takes them as an argument.
import { createHash, createHmac, createSecretKey, hash, type KeyObject } from "node:crypto";

import type { SigningHashes } from "#workloads/core/s3/protocol/index.ts";

/**
 * @NOTE Given plain bytes, `createHmac` spends several times longer on testing the key's type than
 * on the HMAC. A signing key signs many requests, so it is converted once.
 */
const keyObjects = new WeakMap<Uint8Array, KeyObject>();

function keyObjectOf(key: Uint8Array): KeyObject {
  const known = keyObjects.get(key);
  if (known !== undefined) return known;
  const created = createSecretKey(key);
  keyObjects.set(key, created);
  return created;
}

/** The hashes of node:crypto. A key must not change once `hmacHex` has used it. */
export const signingHashes: SigningHashes = {
  sha256Hex: (text) => hash("sha256", Buffer.from(text, "latin1")),
  hmac: (key, text) => createHmac("sha256", key).update(text, "latin1").digest(),
  hmacHex: (key, text) =>
    createHmac("sha256", keyObjectOf(key)).update(text, "latin1").digest("hex"),
  startSha256: () => {
    const running = createHash("sha256");
    return { update: (bytes) => void running.update(bytes), hex: () => running.digest("hex") };
  },
};
