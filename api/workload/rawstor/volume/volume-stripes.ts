// The layout of a striped volume. The volume is cut into chunks, and chunk i lies in stripe
// i mod N. Each stripe is a mirrored volume with its own RawstorMap (docs/design/volumes.md).
import { utf8Encode } from "../../../base/index.ts";
import { sha256Hex } from "../../../meta/index.ts";
import type { MapStripe, RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";

/** The most stripes that a volume can have. */
export const STRIPES_MAX = 32;
/** The most stripes that are chosen automatically, because one lost stripe loses the volume. */
export const AUTOMATIC_STRIPES_MAX = 8;
/** The largest object that a target stores, and so the largest stripe. */
export const STRIPE_BYTES_MAX: number = 2 ** 42;

/** How a volume is cut up. Fixed when the volume is created. */
export type StripeLayout = Pick<MapStripe, "count" | "chunkBytes">;

/** The part of a range that lies in one chunk. */
export interface StripePiece {
  /** The index of the stripe. */
  readonly stripe: number;
  /** The offset within the stripe. */
  readonly offset: number;
  readonly lengthBytes: number;
  /** The offset within the range. */
  readonly start: number;
}

/** The name of a stripe's map: the volume's id for stripe 0, else a UUID of version 8. */
export function stripeIdOf(volumeId: string, index: number): string {
  if (index === 0) return volumeId;
  const hex = sha256Hex(utf8Encode(`${volumeId}/stripe/${String(index)}`));
  const tail = [`8${hex.slice(13, 16)}`, `8${hex.slice(17, 20)}`, hex.slice(20, 32)];
  return [hex.slice(0, 8), hex.slice(8, 12), ...tail].join("-");
}

/** The names of all maps of the volume that the map `id` belongs to, in the order of stripes. */
export function stripeIdsOf(
  id: string,
  { stripe }: Pick<RawstorMapSpec, "stripe">,
): readonly string[] {
  if (stripe === undefined) return [id];
  return Array.from({ length: stripe.count }, (_, index) => stripeIdOf(stripe.volumeId, index));
}

/** Whether the map is a stripe other than stripe 0. Such a map cannot be used as a volume. */
export function isLaterStripe({ stripe }: Pick<RawstorMapSpec, "stripe">): boolean {
  return stripe !== undefined && stripe.index > 0;
}

/** How many of the volume's first `volumeBytes` bytes lie in a stripe. */
export function stripeBytesOf(
  layout: StripeLayout | undefined,
  volumeBytes: number,
  index: number,
): number {
  if (layout === undefined) return volumeBytes;
  const { count, chunkBytes } = layout;
  const rows = Math.floor(volumeBytes / (count * chunkBytes));
  const restBytes = volumeBytes - (rows * count + index) * chunkBytes;
  return rows * chunkBytes + Math.min(chunkBytes, Math.max(0, restBytes));
}

/**
 * The size of a volume whose stripes have these sizes: the offset of the first byte that no stripe
 * holds. While the stripes grow one by one, this is less than their sum.
 */
export function volumeBytesOf(layout: StripeLayout | undefined, sizes: readonly number[]): number {
  if (layout === undefined) return sizes[0] ?? 0;
  const { count, chunkBytes } = layout;
  let volumeBytes = Infinity;
  for (let index = 0; index < count; index++) {
    const sizeBytes = sizes[index] ?? 0;
    const chunk = Math.floor(sizeBytes / chunkBytes) * count + index;
    volumeBytes = Math.min(volumeBytes, chunk * chunkBytes + (sizeBytes % chunkBytes));
  }
  return volumeBytes;
}

/** Splits a range of the volume at the boundaries of chunks, in ascending order. */
export function piecesOf(
  { count, chunkBytes }: StripeLayout,
  offset: number,
  lengthBytes: number,
): readonly StripePiece[] {
  const pieces: StripePiece[] = [];
  for (let start = 0; start < lengthBytes;) {
    const chunk = Math.floor((offset + start) / chunkBytes);
    const within = (offset + start) % chunkBytes;
    const size = Math.min(chunkBytes - within, lengthBytes - start);
    const at = Math.floor(chunk / count) * chunkBytes + within;
    pieces.push({ stripe: chunk % count, offset: at, lengthBytes: size, start });
    start += size;
  }
  return pieces;
}

/**
 * The numbers of stripes that a new volume may have, the preferred one first. `targets` is the
 * wanted number, or 0 for as many as the `targetCount` usable targets. No stripe is empty, so a
 * volume has at most as many stripes as chunks.
 */
export function stripeCountsOf(volume: {
  readonly sizeBytes: number;
  readonly chunkBytes: number;
  readonly targets: number;
  readonly targetCount: number;
}): readonly number[] {
  const { sizeBytes, chunkBytes, targets, targetCount } = volume;
  const chunks = Math.max(1, Math.ceil(sizeBytes / chunkBytes));
  if (targets > 0) return [Math.min(targets, chunks)];
  const most = Math.min(AUTOMATIC_STRIPES_MAX, chunks);
  const preferred = Math.max(1, Math.min(most, targetCount));
  // More stripes are smaller, and may fit on targets of different sizes when fewer do not.
  return Array.from({ length: most - preferred + 1 }, (_, more) => preferred + more);
}
