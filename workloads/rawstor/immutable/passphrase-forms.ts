// A Secret that was made from a file ends with a line break, and one made from a literal does not.
// Both must open the same store.
import { createHash } from "node:crypto";

/** The content of a Secret's two entries, which need not be text. */
export interface StorePassphrases {
  readonly present: Uint8Array;
  /** Set only while the passphrase is being changed. */
  readonly previous?: Uint8Array | undefined;
}

const HMAC_BLOCK_BYTES = 64;
const LINE_BREAKS = Buffer.from("\r\n");

/** The form that wraps a key: without line breaks at its end, unless it has nothing else. */
export function trimmed(passphrase: Uint8Array): Uint8Array {
  const last = passphrase.findLastIndex((byte) => !LINE_BREAKS.includes(byte));
  return last < 0 ? passphrase : passphrase.subarray(0, last + 1);
}

/** The forms from which a key may have been derived, the given one first. */
export function formsOf(passphrase: Uint8Array): readonly Uint8Array[] {
  const bare = trimmed(passphrase);
  const forms = ["", "\n", "\r\n"].map((end) => Buffer.concat([bare, Buffer.from(end)]));
  return [passphrase, ...forms.filter((form) => !form.equals(passphrase))];
}

/**
 * 64 bytes from which scrypt derives the same keys as from the passphrase. It uses a passphrase
 * only as the key of HMAC-SHA256, which hashes a longer key and pads with zeros (RFC 2104).
 */
export function fixedFormOf(passphrase: Uint8Array): Uint8Array {
  const isLong = passphrase.byteLength > HMAC_BLOCK_BYTES;
  const short = isLong ? createHash("sha256").update(passphrase).digest() : passphrase;
  return Buffer.concat([short], HMAC_BLOCK_BYTES);
}
