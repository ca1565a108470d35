// Building blocks of tests that script their faults.
import { Dice } from "#controllers/runtime/testing/index.ts";
import type { RedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";

import { VolumeWorld } from "./world.ts";

/** A block of 4 KiB. */
export const page = (value: number): Uint8Array => new Uint8Array(4096).fill(value);

/** Advances simulated time until the call has settled. */
export async function soon<T>(world: VolumeWorld, call: Promise<T>): Promise<T> {
  let isOver = false;
  const over = (): void => void (isOver = true);
  call.then(over, over);
  await world.time.run(world.time.nowMs + 120_000, () => isOver);
  if (!isOver) throw new Error("the call has no answer after two minutes");
  return call;
}

/** Opens the volume with a new client on this node. */
export async function opened(world: VolumeWorld, node = "node-x"): Promise<RedundantVolume> {
  await soon(world, world.open(node));
  const volume = world.users.at(-1)?.volume;
  if (volume === undefined) throw new Error(world.lines.at(-1));
  return volume;
}

/** A world without faults whose volume has this many copies. */
export function worldWithCopies(count: number, requestTimeoutMs?: number): VolumeWorld {
  for (let seed = 1; ; seed += 1) {
    const world = new VolumeWorld(new Dice(seed), requestTimeoutMs);
    if (world.maps.spec.copies.length === count) return world;
  }
}
