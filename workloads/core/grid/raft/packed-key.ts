// The form in which a session table keeps the record of an idempotency key in memory. A partition
// holds up to a million of them, and one string takes a fifth of the memory of an object with a
// typed array.
//
//   time, slot and length of the result, each in decimal with a space | result | fingerprint

/** The stored result of a request that is identified by its idempotency key. */
export interface KeyRecord {
  readonly fingerprint: string;
  readonly slot: number;
  readonly atMs: number;
  readonly result: Uint8Array;
}

/** A {@link KeyRecord} as one string. */
export type PackedKey = string;

/** Packs a record. The result is copied, one character for each byte. */
export function packKey({ fingerprint, slot, atMs, result }: KeyRecord): PackedKey {
  let bytes = "";
  for (const byte of result) bytes += String.fromCharCode(byte);
  // `join` makes a flat string, where a concatenation would keep its parts alive.
  return [atMs, slot, result.byteLength, bytes + fingerprint].join(" ");
}

/** The inverse of {@link packKey}. */
export function unpackKey(packed: PackedKey): KeyRecord {
  const head = packed.split(" ", 3);
  const [atMs = 0, slot = 0, length = 0] = head.map(Number);
  const start = head.join(" ").length + 1;
  const result = Uint8Array.from({ length }, (_, at) => packed.charCodeAt(start + at));
  return { fingerprint: packed.slice(start + length), slot, atMs, result };
}

/** The record's `atMs`, without unpacking the rest. */
export function timeOfPacked(packed: PackedKey): number {
  return Number.parseFloat(packed);
}
