// Checksums of blocks. An entry is XXH3 of the block XOR that of a zero block (layout.ts).
import { xxh3Blocks } from "#workloads/platform/hash/blocks.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { BLOCK_BYTES, ZERO_BLOCK_HASH } from "./layout.ts";

/** Computes the checksum entry of a whole block. */
export function sumOf(block: Uint8Array): bigint {
  return xxh3(block) ^ ZERO_BLOCK_HASH;
}

/** Writes the entries of the whole blocks in `data` to `sums` from `index` on. */
export function sumBlocks(data: Uint8Array, sums: BigUint64Array, index: number): void {
  xxh3Blocks(data, BLOCK_BYTES, (hash, i) => {
    sums[index + i] = hash ^ ZERO_BLOCK_HASH;
  });
}

/**
 * Returns the whole blocks in `data` that do not match their checksum entries, which begin at
 * `index`.
 */
export function mismatches(
  data: Uint8Array,
  sums: BigUint64Array,
  index: number,
): readonly number[] {
  const wrong: number[] = [];
  xxh3Blocks(data, BLOCK_BYTES, (hash, i) => {
    if ((hash ^ ZERO_BLOCK_HASH) !== sums[index + i]) wrong.push(index + i);
  });
  return wrong;
}
