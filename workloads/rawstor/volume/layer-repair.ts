// Rewrites the damaged blocks of a replica's layers from the other current replicas.
import { CHECKSUM_BLOCK_BYTES, type LayerInfo } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import { currentLayerLinks, readLayer, type LayerLink } from "./layer-link.ts";
import type { Listing } from "./layer-refill.ts";
import type { Membership } from "./membership.ts";

/** Skips blocks that no replica has intact. Throws CopyError or RawstorError. */
export async function repairLayers(
  membership: Membership,
  { copy, layers }: Listing,
  isStopped: () => boolean,
): Promise<void> {
  const complete = layers.filter(({ state }) => state === "complete");
  for (const [index, { name, damagedBlocks }] of complete.entries()) {
    // Older layers may read the block from this one, while another replica stores it in them.
    const readers = damagedBlocks > 0 ? complete.slice(0, index + 1).reverse() : [];
    for (let first = 0; readers.length > 0 && !isStopped();) {
      const from = first;
      const blocks = await copy.runOn(name, (one) => one.damagedBlocks(from));
      const last = blocks.at(-1);
      if (last === undefined) break;
      for (const block of blocks) await repairFromAny(membership, copy, readers, block);
      first = last + 1;
    }
  }
}

/** Takes the block from the first of these layers in which another replica can read it. */
async function repairFromAny(
  membership: Membership,
  copy: LayerLink,
  layers: readonly LayerInfo[],
  block: number,
): Promise<void> {
  const offset = block * CHECKSUM_BLOCK_BYTES;
  for (const { name, sizeBytes } of layers) {
    if (offset >= sizeBytes) return;
    const sources = currentLayerLinks(membership).filter(({ target }) => target !== copy.target);
    try {
      const data = await readLayer(sources, name, { offset, lengthBytes: CHECKSUM_BLOCK_BYTES });
      await copy.runOn(name, (layer) => layer.repair(offset, data));
      return;
    } catch (cause: unknown) {
      // A block that no replica has intact stays in the target's report of damage.
      if (!(cause instanceof RawstorError) || cause.code !== "RAWSTOR_DAMAGED") throw cause;
    }
  }
}
