// A target refuses a change that covers only a part of a damaged block, because the rest of that
// block is lost. That is no reason to leave the replica out: it gets the other blocks of the
// change, and the damaged one is repaired afterwards from a replica that has applied all of it.
import { CHECKSUM_BLOCK_BYTES, UNKNOWN_CHECKSUM } from "#workloads/core/rawstor/ost/index.ts";

import type { Piece } from "./compare-copy.ts";
import type { CopyLink } from "./copy-link.ts";
import { isDamage, writeSink } from "./salvage.ts";

/** A write or discard that a replica has refused. */
export interface RefusedChange extends Piece {
  /** The payload of a write at the time of the call; undefined for a discard. */
  readonly data: () => Uint8Array | undefined;
  readonly isSync: boolean;
  /** Whether other replicas get the change too. */
  readonly isShared: boolean;
}

/**
 * Applies a change to a replica, except to the damaged blocks that it covers in part. Returns the
 * offsets of those blocks. Throws {@link CopyError}.
 */
export async function changeAroundDamage(
  link: CopyLink,
  change: RefusedChange,
): Promise<readonly number[]> {
  let [from, to] = [change.offset, change.offset + change.lengthBytes];
  const borders = [from, to].filter((at) => at % CHECKSUM_BLOCK_BYTES !== 0);
  const skipped: number[] = [];
  for (const block of new Set(borders.map((at) => at - (at % CHECKSUM_BLOCK_BYTES)))) {
    if (!(await isDamaged(link, block))) continue;
    skipped.push(block);
    // The block misses this change, so it must stay damaged even if its sector recovers.
    if (change.isShared) {
      await writeSink(link).markDamaged(block, BigUint64Array.of(UNKNOWN_CHECKSUM));
    }
    if (block < from) from = block + CHECKSUM_BLOCK_BYTES;
    else to = block;
  }
  if (from < to) {
    await link.runChange((object) => {
      const part = change.data()?.subarray(from - change.offset, to - change.offset);
      return part === undefined ? object.discard(from, to - from) : object.write(from, part);
    });
  }
  if (change.isSync) await link.flush();
  return skipped;
}

async function isDamaged(link: CopyLink, offset: number): Promise<boolean> {
  try {
    await link.run((object) => object.read(offset, CHECKSUM_BLOCK_BYTES));
    return false;
  } catch (cause: unknown) {
    if (isDamage(cause)) return true;
    throw cause;
  }
}
