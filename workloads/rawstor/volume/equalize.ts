// Resyncs ranges between the replicas of a volume that is not being written.
import { compareAndCopy, objectOf, type Piece } from "./compare-copy.ts";
import type { CopyLink } from "./copy-link.ts";
import type { VolumeTime } from "./ports.ts";
import { isDamage, salvage, storeRun, writeSink } from "./salvage.ts";
import { Throttle } from "./throttle.ts";

export type { Piece };

/**
 * Makes ranges identical on all replicas by copying them from the first replica in `links`. Where
 * that replica is damaged, another one is the source, and a block that no source has becomes
 * known-bad. The caller must prevent concurrent writes to the ranges. Even after a failure, no
 * write of the resync is still running.
 */
export async function equalize(
  links: readonly CopyLink[],
  ranges: readonly Piece[],
  time: VolumeTime,
): Promise<void> {
  const [first, ...others] = links;
  if (first === undefined) return;
  const throttle = new Throttle({ time });
  // A replica that may have lost writes could bring back older data, so it is no source for a
  // complete one.
  const sources = links.filter((link) => link.isComplete || !first.isComplete);
  for (const other of others) {
    const copy = async (piece: Piece): Promise<void> => {
      if (await copyIfIntact(first, other, piece)) return;
      // The blocks may come from any source, so every replica gets them.
      for (const run of await salvage(sources, piece)) {
        for (const link of links) await storeRun(sources, writeSink(link), run);
      }
    };
    const [source, target] = [objectOf(() => first), objectOf(() => other)];
    // A timeout here would cost a current replica, so a request reads only one checksum page.
    await compareAndCopy({ ranges, source, target, copy, throttle, windowRegions: 1 });
  }
}

/** Returns false, and writes nothing, if the source is damaged in the piece. */
async function copyIfIntact(from: CopyLink, to: CopyLink, piece: Piece): Promise<boolean> {
  let data: Uint8Array;
  try {
    data = await from.read(piece.offset, piece.lengthBytes);
  } catch (cause: unknown) {
    if (!isDamage(cause)) throw cause;
    return false;
  }
  await writeSink(to).write(piece.offset, data);
  return true;
}
