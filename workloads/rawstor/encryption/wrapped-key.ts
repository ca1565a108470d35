// The data key of a volume, encrypted with the user's passphrase so that the map and the targets
// can store it. The stored text has five fields in base64url, separated by dots:
//
//   v1.SALT.NONCE.SEALED.CHECK
//
// scrypt (N = 2^15, r = 8, p = 3) derives a key from the passphrase and SALT. SEALED is the data
// key under AES-256-GCM with that key and NONCE, followed by the tag. CHECK is an HMAC under the
// data key, by which a client that has only the data key verifies it. The text does not name the
// volume, because clones share it.
import { createCipheriv, createDecipheriv, createHmac, randomBytes, scrypt } from "node:crypto";

import { SerialQueue } from "#workloads/platform/serial/index.ts";
import { XTS_KEY_BYTES } from "#workloads/platform/xts/index.ts";

import { RawstorError } from "../errors.ts";

const VERSION = "v1";
const FORMAT = /^v1\.([\w-]{22})\.([\w-]{16})\.([\w-]{107})\.([\w-]{22})$/;
const SCRYPT = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 << 20 };
const SALT_BYTES = 16;
const NONCE_BYTES = 12;
const CHECK_BYTES = 16;

/** A derivation takes 32 MiB and a thread, so a process runs one at a time. */
const derivations = new SerialQueue();

/** Generates a data key, and returns it with its stored form. */
export async function createDataKey(
  passphrase: string | Uint8Array,
): Promise<{ readonly dataKey: Uint8Array; readonly wrappedKey: string }> {
  const dataKey = randomBytes(XTS_KEY_BYTES);
  return { dataKey, wrappedKey: await wrapDataKey(dataKey, passphrase) };
}

/** The stored form of a data key, with a new salt and nonce. */
export async function wrapDataKey(
  dataKey: Uint8Array,
  passphrase: string | Uint8Array,
): Promise<string> {
  const salt = randomBytes(SALT_BYTES);
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv("aes-256-gcm", await derive(passphrase, salt), nonce);
  const sealed = Buffer.concat([cipher.update(dataKey), cipher.final(), cipher.getAuthTag()]);
  const fields = [salt, nonce, sealed, checkOf(dataKey)].map((one) => one.toString("base64url"));
  return [VERSION, ...fields].join(".");
}

/** The data key, or undefined if the passphrase is wrong. Throws RAWSTOR_KEY on malformed text. */
export async function unwrapDataKey(
  wrappedKey: string,
  passphrase: string | Uint8Array,
): Promise<Uint8Array | undefined> {
  const { salt, nonce, sealed } = parseWrappedKey(wrappedKey);
  const decipher = createDecipheriv("aes-256-gcm", await derive(passphrase, salt), nonce);
  decipher.setAuthTag(sealed.subarray(XTS_KEY_BYTES));
  const dataKey = decipher.update(sealed.subarray(0, XTS_KEY_BYTES));
  try {
    decipher.final();
  } catch {
    // Node.js throws here only for a wrong authentication tag.
    return undefined;
  }
  return dataKey;
}

/** Whether `wrappedKey` holds this data key. Throws RAWSTOR_KEY on malformed text. */
export function holdsDataKey(wrappedKey: string, dataKey: Uint8Array): boolean {
  return parseWrappedKey(wrappedKey).check.equals(checkOf(dataKey));
}

function parseWrappedKey(text: string): Record<"salt" | "nonce" | "sealed" | "check", Buffer> {
  const match = FORMAT.exec(text);
  if (match === null) {
    const message =
      "spec.encryption.wrappedKey of the RawstorMap is damaged, or a newer release wrote it";
    throw new RawstorError("RAWSTOR_KEY", message);
  }
  const field = (at: number): Buffer => Buffer.from(match[at] ?? "", "base64url");
  return { salt: field(1), nonce: field(2), sealed: field(3), check: field(4) };
}

function checkOf(dataKey: Uint8Array): Buffer {
  const digest = createHmac("sha256", dataKey).update("rawstor data key check").digest();
  return digest.subarray(0, CHECK_BYTES);
}

function derive(passphrase: string | Uint8Array, salt: Uint8Array): Promise<Buffer> {
  return derivations.run(
    () =>
      new Promise((resolve, reject) => {
        scrypt(passphrase, salt, 32, SCRYPT, (cause, key) => {
          if (cause === null) resolve(key);
          else reject(cause);
        });
      }),
  );
}
