// Which part of a returning replica a rebuild has to compare. The proof comes from the targets
// alone, so it holds across clients and regardless of the volume map: two replicas that have the
// same checkpoint are identical outside the regions that either of them has changed since.
import type { CopyLink } from "./copy-link.ts";
import type { Piece } from "./equalize.ts";
import type { Membership } from "./membership.ts";
import { rangesOf, RegionSet } from "./region-set.ts";

/**
 * The ranges in which a replica may differ from the current ones, ascending; the whole volume if it
 * shares no checkpoint with any of them. The replica must already receive every write, and the
 * current replicas must be identical. Throws CopyError.
 */
export async function changedRanges(
  membership: Membership,
  link: CopyLink,
  sizeBytes: number,
): Promise<readonly Piece[]> {
  const ids = await link.run((object) => object.checkpoints());
  for (const id of ids.toReversed()) {
    for (const current of membership.currentLinks) {
      const missed = await current.query((object) => object.changedSince(id));
      if (missed === undefined) continue;
      // The replica may have writes that never reached the others, as after a client's crash.
      const own = await link.run((object) => object.changedSince(id));
      if (own !== undefined) return rangesOf(RegionSet.of([missed, own]), sizeBytes);
    }
  }
  return [{ offset: 0, lengthBytes: sizeBytes }];
}
