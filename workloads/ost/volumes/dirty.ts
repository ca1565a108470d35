// The dirty-region bitmap of one replica. A region is marked durably before its first write, and
// stays marked until the client confirms that all replicas are identical there. After a crash, only
// marked regions need a resync. The bitmap follows the owner page (owner.ts) in a file of fixed
// size, so an fdatasync costs a single disk write.
import { closeSync, fstatSync } from "node:fs";

import { decodeRegions } from "#workloads/core/rawstor/ost/index.ts";
import {
  GroupSync,
  openOrCreate,
  syncData,
  writeFullySync,
} from "#workloads/platform/files/index.ts";

import { readBlocks, writePart } from "../disk/read-blocks.ts";
import { OWNER_BYTES } from "./owner.ts";

/**
 * The bitmap is padded to a multiple of this size, so that small resizes do not extend the file.
 */
const PAGE_BYTES = 4096;

/** The size in bytes of the bitmap for `regions` regions, including padding. */
export function dirtyBytes(regions: number): number {
  return Math.max(1, Math.ceil(regions / 8 / PAGE_BYTES)) * PAGE_BYTES;
}

/**
 * The dirty marks of one object. The caller may write to a region only while `isMarked` is true.
 */
export class DirtyRegions {
  readonly #fd: number;
  /** The in-memory copy of the bitmap file, including marks that are not synced yet. */
  #bits: Uint8Array;
  /**
   * The regions whose mark is written but not yet durable, each with the sequence number of the
   * `mark` call that set it. An entry is deleted when a sync covers it or the region is cleaned.
   */
  readonly #pending = new Map<number, number>();
  readonly #sync: GroupSync;
  #markSequence = 0;
  #regionCount: number;
  /** The number of marked regions, including those in `#pending`. */
  #markCount: number;

  private constructor(fd: number, bits: Uint8Array, regions: number) {
    this.#fd = fd;
    this.#bits = bits;
    this.#regionCount = regions;
    this.#markCount = decodeRegions(this.bitmap()).length;
    this.#sync = new GroupSync(() => syncData(fd));
  }

  /** Loads the bitmap. Regions that are missing from the file or unreadable count as dirty. */
  static async open(path: string, regions: number): Promise<DirtyRegions> {
    const fd = openOrCreate(path);
    const bits = new Uint8Array(dirtyBytes(regions));
    for (const page of await readBlocks(fd, bits, OWNER_BYTES)) {
      const at = page * PAGE_BYTES;
      writeFullySync(fd, bits.subarray(at, at + PAGE_BYTES).fill(0xff), OWNER_BYTES + at);
    }
    const found = Math.max(0, fstatSync(fd).size - OWNER_BYTES);
    bits.fill(0xff, found);
    if (found < bits.byteLength) writeFullySync(fd, bits.subarray(found), OWNER_BYTES + found);
    // A previous process may have crashed before syncing its marks, so sync them before any write.
    if (bits.some((byte) => byte !== 0)) await syncData(fd);
    return new DirtyRegions(fd, bits, regions);
  }

  /** Whether the region's dirty mark is durable, which allows writing to the region. */
  isMarked(region: number): boolean {
    return this.#has(region) && !this.#pending.has(region);
  }

  /** Whether a mark outside these distinct regions would survive a power loss. */
  hasDurableMark(except: readonly number[] = []): boolean {
    const excepted = except.filter((region) => this.isMarked(region)).length;
    return this.#markCount - this.#pending.size > excepted;
  }

  /**
   * Marks regions as dirty and syncs the bitmap; rejects if the sync fails. The caller must check
   * `isMarked` again afterwards, because a concurrent `clean` may have cleared a mark.
   */
  async mark(regions: readonly number[]): Promise<void> {
    this.#markSequence += 1;
    const sequence = this.#markSequence;
    for (const region of regions) {
      if (this.#has(region)) continue;
      this.#toggle(region);
      this.#markCount += 1;
      this.#pending.set(region, sequence);
      this.#write(region, region);
    }
    await this.#sync.wait();
    for (const [region, since] of this.#pending) {
      if (since > sequence) break; // The entries are in the order of their sequence numbers.
      this.#pending.delete(region);
    }
  }

  /**
   * Clears the marks of regions in ascending order, without a sync. A mark that reappears after a
   * crash only costs a resync.
   */
  clean(regions: readonly number[]): void {
    const marked = regions.filter((region) => this.#has(region));
    for (const region of marked) {
      this.#pending.delete(region);
      this.#toggle(region);
    }
    this.#markCount -= marked.length;
    const [first] = marked;
    if (first !== undefined) this.#write(first, marked.at(-1) ?? first);
  }

  /** Returns a copy of the bitmap, without its padding. */
  bitmap(): Uint8Array {
    const regions = this.#regionCount;
    const bits = this.#bits.slice(0, Math.ceil(regions / 8));
    const last = bits.byteLength - 1;
    if (regions % 8 !== 0) bits[last] = (bits[last] ?? 0) & ((1 << (regions % 8)) - 1);
    return bits;
  }

  /** Extends the bitmap after the object has grown. The new regions start clean. */
  grow(regions: number): void {
    this.#extend(regions);
    this.#regionCount = regions;
    this.#markCount = decodeRegions(this.bitmap()).length;
  }

  close(): void {
    closeSync(this.#fd);
  }

  #extend(regions: number): void {
    const bits = new Uint8Array(dirtyBytes(regions));
    if (bits.byteLength <= this.#bits.byteLength) return;
    bits.set(this.#bits);
    const more = bits.subarray(this.#bits.byteLength);
    writeFullySync(this.#fd, more, OWNER_BYTES + this.#bits.byteLength);
    this.#bits = bits;
  }

  #has(region: number): boolean {
    if (region >= this.#regionCount) return false;
    return ((this.#bits[region >> 3] ?? 0) & (1 << (region & 7))) !== 0;
  }

  #toggle(region: number): void {
    this.#bits[region >> 3] = (this.#bits[region >> 3] ?? 0) ^ (1 << (region & 7));
  }

  #write(first: number, last: number): void {
    writePart(this.#fd, { table: this.#bits, position: OWNER_BYTES }, first >> 3, (last >> 3) + 1);
  }
}
