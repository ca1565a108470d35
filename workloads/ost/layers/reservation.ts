// How much disk space the layers of an object may still need. Only the newest layer grows through
// writes, and it can receive no more than the live object had allocated when the layer was made. A
// filling layer grows through its fills. Each layer stores the size that its file may reach.
import { keepersOf, type NewLayer } from "#workloads/core/rawstor/ost/index.ts";

import { groupCount, HEADER_BYTES, SUMS_BYTES } from "../disk/layout.ts";
import type { Chain } from "./chain.ts";
import { allocatedBytes, type Layer } from "./layer.ts";
import { trailerOf } from "./layer-format.ts";

/** The layer that receives the blocks which the live object changes. */
function newestOf(chain: Chain): Layer | undefined {
  return chain.layers.findLast(({ state }) => state !== "deleting");
}

/** The part of a layer's reservation that it has not used yet and may still need. */
export function promisedBytesOf(chain: Chain, layer: Layer): number {
  if (layer.state !== "filling" && layer !== newestOf(chain)) return 0;
  return Math.max(0, layer.header.reservedBytes - layer.storedBytes);
}

/**
 * The maximum space that writes can add to a newest layer: the live object's blocks, plus index
 * pages.
 */
function writableBytesOf(chain: Chain, sizeBytes: number): number {
  return allocatedBytes(chain.live.path) + groupCount(sizeBytes) * SUMS_BYTES;
}

/** The space that a new layer at `index` reserves, and how much of it is not promised already. */
export function reservationOf(
  chain: Chain,
  wanted: NewLayer,
  index: number,
): { readonly reservedBytes: number; readonly moreBytes: number } {
  const { bitmapAt, headerAt } = trailerOf(wanted.sizeBytes);
  const emptyBytes = headerAt - bitmapAt + 2 * HEADER_BYTES;
  const newest = newestOf(chain);
  const isNewest = newest === undefined || chain.layers.indexOf(newest) < index;
  // A fill may copy as much into the older neighbour as it writes itself.
  const hasOlder = chain.layers.slice(0, index).some(({ state }) => state !== "deleting");
  const fillBytes =
    wanted.state === "filling" ? (wanted.expectedBytes ?? 0) * (hasOlder ? 2 : 1) : 0;
  const writeBytes = isNewest ? writableBytesOf(chain, wanted.sizeBytes) : 0;
  const lapsedBytes = isNewest && newest?.state === "complete" ? promisedBytesOf(chain, newest) : 0;
  const reservedBytes = emptyBytes + fillBytes + writeBytes;
  return { reservedBytes, moreBytes: reservedBytes - lapsedBytes };
}

/** Releases the part of the newest layer's reservation that it can no longer use. */
export async function trimReservation(chain: Chain): Promise<void> {
  const newest = newestOf(chain);
  if (newest?.state !== "complete" || chain.layers.at(-1) !== newest) return;
  const reservedBytes = newest.storedBytes + writableBytesOf(chain, newest.sizeBytes);
  if (reservedBytes < newest.header.reservedBytes) await newest.update({ reservedBytes });
}

/**
 * Passes the newest layer's reservation to its older neighbour, which inherits its blocks and
 * writes when it is deleted.
 */
export async function bequeathReservation(chain: Chain, layer: Layer): Promise<void> {
  const keepers = keepersOf(chain.layers, chain.layers.indexOf(layer));
  const heir = keepers.at(-1);
  if (heir === undefined || layer !== newestOf(chain)) return;
  // The layers between the two are being deleted, so the layer that inherits from them will also
  // store their blocks.
  const storedBytes = keepers.reduce((sum, one) => sum + one.storedBytes, 0);
  const ownBytes = storedBytes + promisedBytesOf(chain, heir);
  const leftBytes = Math.max(layer.header.reservedBytes, layer.storedBytes);
  await heir.update({ reservedBytes: ownBytes + leftBytes });
}
