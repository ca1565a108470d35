// Sets of the regions of 2 MiB in which dirty marks and checkpoints count changes, and the byte
// ranges that they stand for.
import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { Piece } from "./equalize.ts";

/** A set of region numbers, as a bitmap: all regions of a terabyte take 64 KiB. */
export class RegionSet {
  #bits = new Uint8Array(0);
  #size = 0;

  /** The union of lists of regions. */
  static of(lists: readonly (readonly number[])[]): RegionSet {
    const set = new RegionSet();
    for (const list of lists) for (const region of list) set.add(region);
    return set;
  }

  get size(): number {
    return this.#size;
  }

  has(region: number): boolean {
    return ((this.#bits[region >> 3] ?? 0) & (1 << (region & 7))) !== 0;
  }

  add(region: number): void {
    if (this.has(region)) return;
    if (region >> 3 >= this.#bits.byteLength) {
      const bits = new Uint8Array(2 * ((region >> 3) + 1));
      bits.set(this.#bits);
      this.#bits = bits;
    }
    this.#toggle(region);
    this.#size += 1;
  }

  delete(region: number): void {
    if (!this.has(region)) return;
    this.#toggle(region);
    this.#size -= 1;
  }

  /** Yields the regions in ascending order. A region that is deleted before its turn is skipped. */
  *[Symbol.iterator](): Generator<number, void> {
    for (let region = 0; region < this.#bits.byteLength * 8; region += 1) {
      if (this.#bits[region >> 3] === 0) region |= 7;
      else if (this.has(region)) yield region;
    }
  }

  #toggle(region: number): void {
    this.#bits[region >> 3] = (this.#bits[region >> 3] ?? 0) ^ (1 << (region & 7));
  }
}

/** The number of the region that holds the byte at `offset`. */
export function regionAt(offset: number): number {
  return Math.floor(offset / REGION_BYTES);
}

/** The bytes of ascending regions within a volume. Adjacent regions form one range. */
export function rangesOf(regions: Iterable<number>, sizeBytes: number): readonly Piece[] {
  const ranges: { readonly offset: number; lengthBytes: number }[] = [];
  for (const region of regions) {
    const offset = region * REGION_BYTES;
    const lengthBytes = Math.min(REGION_BYTES, sizeBytes - offset);
    if (lengthBytes <= 0) break;
    const last = ranges.at(-1);
    if (last !== undefined && last.offset + last.lengthBytes === offset) {
      last.lengthBytes += lengthBytes;
    } else ranges.push({ offset, lengthBytes });
  }
  return ranges;
}
