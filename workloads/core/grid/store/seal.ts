// The seal is the trailer of every stored value. Its crc32 covers key, value, expiry and index, so
// that it also detects a page with an older value or another key's. All numbers are big-endian.
//
//   value | expiry u64, if bit 63 of the index is set | index u64 | crc32 u32
import { assert, copyTo, ropeBytes, type Rope } from "#api/base/index.ts";

/** CRC-32 (IEEE) of `data`, continuing from `seed` (0 at the start). */
export type Crc32 = (data: Uint8Array, seed: number) => number;

/** A value and the fields that its seal covers. */
export interface Sealable {
  readonly key: Uint8Array;
  readonly value: Uint8Array | Rope;
  /** The index of the write, which must be below 2^53. */
  readonly index: number;
  /** The expiry time, in milliseconds since the epoch. */
  readonly expiresAtMs?: number | undefined;
}

/** A value with the fields decoded from its seal. */
export interface Unsealed {
  /** A view of the sealed bytes. */
  readonly value: Uint8Array;
  readonly index: number;
  readonly expiresAtMs: number | undefined;
}

/** Bytes that a seal adds to a value without an expiry time. */
export const SEAL_BYTES = 12;

const EXPIRY_BYTES = 8;
const EXPIRES = 0x8000_0000;
const HIGH = 2 ** 32;

/** Returns the size of the value once it is sealed. */
export function sealedBytes(value: Uint8Array | Rope, expiresAtMs: number | undefined): number {
  return ropeBytes(value) + SEAL_BYTES + (expiresAtMs === undefined ? 0 : EXPIRY_BYTES);
}

/** Seals a value with its checksum, and returns it as a new array. */
export function sealValue(crc32: Crc32, item: Sealable): Uint8Array {
  const length = sealedBytes(item.value, item.expiresAtMs);
  const { key } = item;
  const bytes = new Uint8Array(key.byteLength + length);
  bytes.set(key, 0);
  writeSealed(crc32, { bytes, keyAt: 0 }, item);
  return bytes.subarray(key.byteLength);
}

/**
 * Writes the sealed value after its key, which is at `keyAt`, and returns the end offset. Key and
 * value are adjacent, so that one pass computes the checksum.
 */
export function writeSealed(
  crc32: Crc32,
  into: { readonly bytes: Uint8Array; readonly keyAt: number },
  item: Sealable,
): number {
  const { bytes, keyAt } = into;
  const { key, value, index, expiresAtMs } = item;
  let at = copyTo(bytes, keyAt + key.byteLength, value);
  let high = Math.floor(index / HIGH);
  assert(high < 2 ** 21, "an index is below 2^53");
  if (expiresAtMs !== undefined) {
    setUint32(bytes, at, Math.floor(expiresAtMs / HIGH));
    setUint32(bytes, at + 4, expiresAtMs % HIGH);
    at += EXPIRY_BYTES;
    high = (high | EXPIRES) >>> 0;
  }
  setUint32(bytes, at, high);
  setUint32(bytes, at + 4, index % HIGH);
  setUint32(bytes, at + 8, crc32(bytes.subarray(keyAt, at + 8), 0) >>> 0);
  return at + SEAL_BYTES;
}

/**
 * Returns the value (a view of `sealed`) and its index, or undefined if the checksum does not
 * match.
 */
export function openSealed(
  crc32: Crc32,
  key: Uint8Array,
  sealed: Uint8Array,
): Unsealed | undefined {
  const end = sealed.byteLength - SEAL_BYTES;
  if (end < 0) return undefined;
  const covered = sealed.subarray(0, end + 8);
  if (crc32(covered, crc32(key, 0)) >>> 0 !== getUint32(sealed, end + 8)) return undefined;
  return readSealed(sealed);
}

/** Like {@link openSealed} without verifying the checksum, for bytes that never left memory. */
export function readSealed(sealed: Uint8Array): Unsealed {
  const end = sealed.byteLength - SEAL_BYTES;
  const high = getUint32(sealed, end);
  const index = (high & ~EXPIRES) * HIGH + getUint32(sealed, end + 4);
  if ((high & EXPIRES) === 0) {
    return { value: sealed.subarray(0, end), index, expiresAtMs: undefined };
  }
  const at = end - EXPIRY_BYTES;
  const expiresAtMs = getUint32(sealed, at) * HIGH + getUint32(sealed, at + 4);
  return { value: sealed.subarray(0, at), index, expiresAtMs };
}

/** Writes big-endian by hand; creating a DataView would cost more than the rest of a seal. */
function setUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function getUint32(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let n = 0; n < 4; n += 1) value = value * 256 + (bytes[at + n] ?? 0);
  return value;
}
