// The key check of a store with a random root key. It has five fields:
//
//   w1:GENERATION:WRAPPED:INHERITED:MAC
//
// WRAPPED is the root key under the passphrase, as ../encryption/wrapped-key.ts stores it.
// INHERITED is empty, or the passphrase from which the keys of earlier chunks were derived,
// encrypted like a chunk. Those chunks may have any salt, so no list of keys could replace it. MAC
// covers the other fields, so a client that has the root key verifies them without a passphrase.
import { unwrapDataKey } from "../encryption/wrapped-key.ts";
import { decrypt, encrypt } from "./chunk-cipher.ts";
import { fixedFormOf, trimmed } from "./passphrase-forms.ts";
import { chunkKeyOf } from "./root-keys.ts";

/** An opened key check. */
export interface WrappedRoot {
  readonly key: Uint8Array;
  /** Grows with each check of this key. At 0, the key does not encrypt chunks yet. */
  readonly generation: number;
  readonly wrapped: string;
  readonly inherited: Uint8Array | undefined;
}

const FORMAT = /^(w1:(\d{1,9}):([\w.-]+):([\w-]*)):([\w-]{43})$/u;

/** Whether a key check has this format. */
export function isWrapped(check: string): boolean {
  return FORMAT.test(check);
}

/** A text of at most 400 characters. */
export function encodeWrappedRoot({ key, generation, wrapped, inherited }: WrappedRoot): string {
  const sealed = inherited === undefined ? "" : textOf(encrypt({ key }, fixedFormOf(inherited)));
  const fields = `w1:${String(generation)}:${wrapped}:${sealed}`;
  return `${fields}:${macOf(key, fields)}`;
}

/** Opens a key check with its root key; undefined if it is not an intact check of that key. */
export function decodeWrappedRoot(check: string, key: Uint8Array): WrappedRoot | undefined {
  const [, fields = "", generation, wrapped = "", sealed = "", mac] = FORMAT.exec(check) ?? [];
  if (mac !== macOf(key, fields)) return undefined;
  const inherited = sealed === "" ? undefined : decrypt(key, Buffer.from(sealed, "base64url"));
  return { key, generation: Number(generation), wrapped, inherited };
}

/** Opens a key check that `isWrapped` accepts; undefined for another passphrase. */
export async function unwrapRoot(
  check: string,
  passphrase: Uint8Array,
): Promise<WrappedRoot | undefined> {
  const key = await unwrapDataKey(FORMAT.exec(check)?.[3] ?? "", trimmed(passphrase));
  return key && decodeWrappedRoot(check, key);
}

/** The fields are longer than a salt, so the result is never a chunk's key. */
function macOf(key: Uint8Array, fields: string): string {
  return textOf(chunkKeyOf(key, Buffer.from(fields)));
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64url");
}
