// A known-bad block stands for data that is lost. It has the checksum of that data and a filler in
// its place, so every release reads it as damaged, and it needs no list or format of its own.
import { UNKNOWN_CHECKSUM, unverified } from "#workloads/core/rawstor/ost/index.ts";

import { mismatches, sumBlocks, sumOf } from "./blocks.ts";
import { BLOCK_BYTES, GROUP_BLOCKS, ZERO_BLOCK_HASH } from "./layout.ts";

/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512;
const FILLER_SECTOR = Buffer.alloc(SECTOR_BYTES, "RAWSTOR LOST BLK");
const UNKNOWN_SUM = UNKNOWN_CHECKSUM ^ ZERO_BLOCK_HASH;

/** The data of `count` known-bad blocks. */
export function fillerOf(count: number): Buffer {
  return Buffer.alloc(count * BLOCK_BYTES, FILLER_SECTOR);
}

/**
 * Returns the checksum to keep for a damaged block. The checksum of zeros would make the block look
 * like a hole.
 */
export function checksumOfDamaged(hash: bigint): bigint {
  return hash === ZERO_BLOCK_HASH ? UNKNOWN_CHECKSUM : hash;
}

/** The substitute for a checksum page that cannot be read. No block of `data` matches it. */
export function unverifiedPage(data: Uint8Array, unreadable: readonly number[]): BigUint64Array {
  const found = new BigUint64Array(GROUP_BLOCKS);
  sumBlocks(data, found, 0);
  const count = data.byteLength / BLOCK_BYTES;
  return found.map((sum, index) => {
    if (index >= count) return 0n;
    return unreadable.includes(index) ? UNKNOWN_SUM : unverified(sum);
  });
}

/**
 * After an interrupted write, recomputes the checksums of those blocks of `data` that do not match
 * `sums`. Damage must not become valid that way, so it skips known-bad and unverified blocks and
 * those that `isDamaged` names. Returns the indexes of both kinds.
 */
export function reseal(
  data: Uint8Array,
  sums: BigUint64Array,
  isDamaged: (index: number) => boolean,
): { readonly sealed: readonly number[]; readonly damaged: readonly number[] } {
  const [sealed, damaged] = [new Array<number>(), new Array<number>()];
  for (const index of mismatches(data, sums, 0)) {
    const block = data.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES);
    const found = sumOf(block);
    const isUnknown = sums[index] === UNKNOWN_SUM || sums[index] === unverified(found);
    if (isUnknown || hasFiller(block) || isDamaged(index)) {
      damaged.push(index);
    } else {
      sums[index] = found;
      sealed.push(index);
    }
  }
  return { sealed, damaged };
}

/** One sector is enough, because a write over a known-bad block may be torn. */
function hasFiller(block: Uint8Array): boolean {
  for (let at = 0; at < BLOCK_BYTES; at += SECTOR_BYTES) {
    if (FILLER_SECTOR.equals(block.subarray(at, at + SECTOR_BYTES))) return true;
  }
  return false;
}
