// Encrypts a chunk as the root key's salt if it has one, the chunk's salt, and the ciphertext and
// tag of AES-256-GCM. Salts and tag have 16 bytes each.
//
// Each chunk has its own key, HMAC-SHA256 of a random salt under the root key. The nonce can
// therefore be constant, and GCM's limit on messages per key does not apply.
import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";

import { RawstorError } from "../errors.ts";
import { chunkKeyOf, SALT_BYTES } from "./root-keys.ts";

const TAG_BYTES = 16;
const NONCE = new Uint8Array(12);
const AES_BLOCK_BYTES = 16;
/** GCM encrypts in counter mode, from this value on (NIST SP 800-38D, section 7.1). */
const FIRST_COUNTER = 2;

/** The most that encryption adds to a chunk. */
export const CIPHER_BYTES_MAX = 2 * SALT_BYTES + TAG_BYTES;

/** A root key. */
export interface ChunkRoot {
  readonly key: Uint8Array;
  /** The salt of its derivation from a passphrase; absent for a random key. */
  readonly salt?: Uint8Array;
}

/** The stored form, under a new salt. */
export function encrypt(root: ChunkRoot, plain: Uint8Array): Uint8Array {
  const salt = randomBytes(SALT_BYTES);
  const cipher = createCipheriv("aes-256-gcm", chunkKeyOf(root.key, salt), NONCE);
  return Buffer.concat([
    root.salt ?? new Uint8Array(0),
    salt,
    cipher.update(plain),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
}

/** `stored` begins after the root key's salt. Throws RAWSTOR_KEY for a wrong key. */
export function decrypt(rootKey: Uint8Array, stored: Uint8Array): Uint8Array {
  try {
    const key = chunkKeyOf(rootKey, stored.subarray(0, SALT_BYTES));
    const decipher = createDecipheriv("aes-256-gcm", key, NONCE, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(stored.subarray(-TAG_BYTES));
    const plain = decipher.update(stored.subarray(SALT_BYTES, -TAG_BYTES));
    decipher.final();
    return plain;
  } catch (cause: unknown) {
    const message = "the chunk was encrypted with another passphrase: restore that one";
    throw new RawstorError("RAWSTOR_KEY", message, { cause });
  }
}

/** Decrypts the bytes at `position` of the chunk that has this salt. It verifies nothing. */
export function decryptRange(
  rootKey: Uint8Array,
  salt: Uint8Array,
  bytes: Uint8Array,
  position: number,
): Uint8Array {
  const counter = Buffer.concat([NONCE], AES_BLOCK_BYTES);
  counter.writeUInt32BE(FIRST_COUNTER + Math.floor(position / AES_BLOCK_BYTES), NONCE.length);
  const key = chunkKeyOf(rootKey, salt);
  const decipher = createDecipheriv("aes-256-ctr", key, counter);
  decipher.update(new Uint8Array(position % AES_BLOCK_BYTES));
  return decipher.update(bytes);
}
