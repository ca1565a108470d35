// The checksums of damaged blocks. No data matches them, but they identify the data that was lost.

/** Stands for the checksum of a damaged block if nothing is known about its data. */
export const UNKNOWN_CHECKSUM = 0n;

/**
 * The checksum of a block whose stored checksum is lost: the inverted hash of its present bytes.
 * The block reads as damaged, because only another copy can confirm those bytes.
 */
export function unverified(hash: bigint): bigint {
  return BigInt.asUintN(64, ~hash);
}

/**
 * Whether a block with the checksum `stored` has the data that a damaged block with the checksum
 * `wanted` has lost, or is damaged in the same way. Such a block must not be made known-bad.
 */
export function standsFor(stored: bigint, wanted: bigint): boolean {
  return stored === wanted || stored === unverified(wanted);
}
