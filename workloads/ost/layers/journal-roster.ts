// Which layers the records of a journal half name. If damage hides records, the roster tells which
// layers may lack blocks, so that the others stay usable. It is the second sector of the half:
//
//   0  XXH3 of the rest u64 | 8  the salt of the half's header u64 | 16  a bit per class of layers
//
// A layer's class is a hash of its id. Its bit is synced with its first record. Older programs do
// not write the roster, which then has another salt and counts as unknown.
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { SECTOR_BYTES } from "./layer-format.ts";

/** The position of the roster in its half. */
export const ROSTER_AT = SECTOR_BYTES;
const BITS_AT = 16;
const CLASSES = (SECTOR_BYTES - BITS_AT) * 8;

/** Encodes the roster of the journal half with this salt. */
export function encodeRoster(salt: string, layers: Iterable<{ readonly id: ObjectId }>): Buffer {
  const sector = Buffer.alloc(SECTOR_BYTES);
  sector.write(salt, 8, "hex");
  for (const { id } of layers) {
    const { at, mask } = bitOf(id);
    sector.writeUInt8(sector.readUInt8(at) | mask, at);
  }
  sector.writeBigUInt64LE(xxh3(sector.subarray(8)), 0);
  return sector;
}

/**
 * Returns false if the journal half certainly has no record of the layer. `salt` is unknown if the
 * half has no header.
 */
export function mayName(half: Buffer, salt: string | undefined, layer: ObjectId): boolean {
  const sector = half.subarray(ROSTER_AT, ROSTER_AT + SECTOR_BYTES);
  if (salt === undefined || sector.toString("hex", 8, BITS_AT) !== salt) return true;
  if (xxh3(sector.subarray(8)) !== sector.readBigUInt64LE(0)) return true;
  const { at, mask } = bitOf(layer);
  return (sector.readUInt8(at) & mask) !== 0;
}

/** The id of a layer is random, so its first digits serve as the hash. */
function bitOf(id: ObjectId): { readonly at: number; readonly mask: number } {
  const bit = Number.parseInt(id.slice(0, 8), 16) % CLASSES;
  return { at: BITS_AT + (bit >> 3), mask: 1 << (bit & 7) };
}
