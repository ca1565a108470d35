// Sectors that cannot be read. Unlike the other faults they need no spare copy: they strike at any
// time, also the last copy and the same block of all copies.
import type { Dice } from "#controllers/runtime/testing/index.ts";
import {
  CHECKSUM_BLOCK_BYTES,
  REGION_BYTES,
  UNKNOWN_CHECKSUM,
  unverified,
} from "#workloads/core/rawstor/ost/index.ts";

import { checksumOf, type SimDisk } from "./sim-disk.ts";
import type { SimMaps } from "./sim-maps.ts";
import type { SimTarget } from "./sim-target.ts";

/** One map with its targets. */
interface Copies {
  readonly maps: SimMaps;
  readonly targets: readonly SimTarget[];
}

const regionOf = (block: number): number =>
  Math.floor((block * CHECKSUM_BLOCK_BYTES) / REGION_BYTES);

/** Strikes one block, neighbouring blocks of different disks, all disks, or a checksum page. */
export const BAD_SECTOR = {
  name: "bad-sector",
  weight: 2,
  strike({ targets }: Copies, dice: Dice): boolean {
    const disks = targets.map(({ disk }) => disk).filter(({ blocks }) => blocks.length > 0);
    if (disks.length === 0) return false;
    const disk = dice.pick(disks);
    const block = dice.pick(disk.blocks);
    const shape = dice.pick(["one", "staggered", "everywhere", "checksums"] as const);
    if (shape === "checksums") {
      const page = disk.blocks.filter((one) => regionOf(one) === regionOf(block));
      for (const one of page) {
        const grain = disk.grain(one);
        disk.breakBlock(one, grain.isDamaged ? UNKNOWN_CHECKSUM : unverified(checksumOf(grain)));
      }
      return true;
    }
    for (const [index, one] of (shape === "one" ? [disk] : disks).entries()) {
      one.breakBlock(shape === "staggered" ? block + index : block);
    }
    return true;
  },
};

/** Breaks a block or the index page of a layer, on one disk or on all that hold the block. */
export function breakLayerSector({ targets }: Copies, dice: Dice): boolean {
  const held = targets.flatMap(({ disk }) =>
    disk.chain.layers.flatMap((layer) =>
      [...layer.grains].flatMap(([block, { data }]) =>
        data === undefined ? [] : [{ layer, block, data }],
      ),
    ),
  );
  if (held.length === 0) return false;
  const chosen = dice.pick(held);
  const shape = dice.pick(["one", "everywhere", "index"] as const);
  const struck = held.filter(({ layer, block }) =>
    shape === "everywhere"
      ? layer.name === chosen.layer.name && block === chosen.block
      : layer === chosen.layer && (shape === "index" || block === chosen.block),
  );
  for (const { layer, block, data } of struck) {
    const checksum = shape === "index" ? UNKNOWN_CHECKSUM : layer.grains.get(block)?.checksum;
    layer.grains.set(block, { data, isDamaged: true, checksum });
  }
  return true;
}

/**
 * Call it when a read of these blocks begins. The result tells, after the read has failed for
 * damage, whether each block was intact on a current copy all the while.
 */
export function watchReadable(
  { maps, targets }: Copies,
  blocks: readonly number[],
  epochOfClient: number,
): () => boolean {
  const { copies } = maps.spec;
  const disks = targets
    .filter(({ name }) => copies.some((one) => one.target === name && one.state === "Current"))
    // The client ends the fill once it reads from a rebuilt copy, shortly after the map says so.
    .filter(({ fill }) => fill === undefined)
    .map(({ disk }) => disk);
  const isReadable = blocks.every((block) =>
    disks.some((disk) => !disk.isEmpty && !disk.damaged.has(block)),
  );
  const faultsOf = (all: readonly SimDisk[]): string => all.map((one) => one.faultCount).join();
  const before = faultsOf(disks);
  // In another epoch the client may have read from other copies.
  const wasUpToDate = maps.spec.epoch === epochOfClient;
  return () =>
    isReadable && wasUpToDate && maps.spec.epoch === epochOfClient && faultsOf(disks) === before;
}
