// A known-bad block stands for data that is lost. It has the checksum of that data and a filler in
// its place, so every release reads it as damaged, and it needs no list or format of its own.
import { UNKNOWN_CHECKSUM } from "#workloads/core/rawstor/ost/index.ts";

import { BLOCK_BYTES, ZERO_BLOCK_HASH } from "./layout.ts";

/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512;
const FILLER_SECTOR = Buffer.alloc(SECTOR_BYTES, "RAWSTOR LOST BLK");

/** The entry of a checksum page for a block whose checksum is lost. */
export const UNKNOWN_SUM = UNKNOWN_CHECKSUM ^ ZERO_BLOCK_HASH;

/** The data of `count` known-bad blocks. */
export function fillerOf(count: number): Buffer {
  return Buffer.alloc(count * BLOCK_BYTES, FILLER_SECTOR);
}

/** Whether a sector of the block is filler, as after an interrupted write to a known-bad block. */
export function hasFiller(block: Uint8Array): boolean {
  for (let at = 0; at < BLOCK_BYTES; at += SECTOR_BYTES) {
    if (FILLER_SECTOR.equals(block.subarray(at, at + SECTOR_BYTES))) return true;
  }
  return false;
}

/** The checksum to keep for a damaged block. That of zeros would let it pass for a hole. */
export function checksumOfDamaged(hash: bigint): bigint {
  return hash === ZERO_BLOCK_HASH ? UNKNOWN_CHECKSUM : hash;
}
