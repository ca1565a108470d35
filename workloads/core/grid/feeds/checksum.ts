// The checksum of a table: the sum of its rows' hashes. Because it is a sum, a write updates it
// from the rows that it touches, and a reader from the rows that it receives.
//
// The hash is part of the stored format. It detects accidents, and does not resist an attack.

const DIGITS = 12;
const MODULUS = 16 ** DIGITS;
const CHECKSUM = new RegExp(`^[0-9a-f]{${DIGITS}}$`);

/** A row as it is stored. */
export interface StoredRow {
  /** The key of the entry, which begins with the name of the table. */
  readonly key: string;
  readonly json: string;
  /** The type note; empty if the value is plain JSON. */
  readonly note: string;
}

/** A hash of 48 bits. */
export function rowHashOf({ key, json, note }: StoredRow): number {
  let [low, high] = [1, 2];
  for (const text of [key, json, note]) {
    // The code after the last character marks the end of the text.
    for (let at = 0; at <= text.length; at++) {
      const code = at < text.length ? text.charCodeAt(at) : 0x1_0000;
      low = mixed(low ^ code, 0x9e37_79b1);
      high = mixed(high + low, 0x85eb_ca6b);
    }
  }
  return (high >>> 16) * 2 ** 32 + (mixed(low ^ high, 0xc2b2_ae35) >>> 0);
}

function mixed(value: number, factor: number): number {
  const product = Math.imul(value, factor);
  return product ^ (product >>> 15);
}

/** Adds a hash to a checksum, or subtracts it if it is negated. */
export function addHashes(checksum: number, hash: number): number {
  return (checksum + hash + MODULUS) % MODULUS;
}

/** The checksum as text of a fixed width. */
export function renderChecksum(checksum: number): string {
  return checksum.toString(16).padStart(DIGITS, "0");
}

/** Undefined unless the value is a rendered checksum. */
export function parseChecksum(text: unknown): number | undefined {
  return typeof text === "string" && CHECKSUM.test(text) ? Number.parseInt(text, 16) : undefined;
}
