// The dirty regions of one object: a region is marked durably before its first change and stays
// marked until the client says that all copies are equal there. One bit a region, behind the page
// that says whose object it is (owner.ts), in a file of fixed size, so that its fdatasync is one
// disk write.
import { closeSync } from "node:fs";

import {
  GroupSync,
  openOrCreate,
  readFully,
  syncData,
  writeFullySync,
} from "#workloads/platform/files/index.ts";

import { OWNER_BYTES } from "./owner.ts";

/** Bits are padded to this, so that an object that grows a little needs no longer file. */
const PAGE_BYTES = 4096;

/** Length of the marks of so many regions; a fresh file has zeros there. */
export function dirtyBytes(regions: number): number {
  return Math.max(1, Math.ceil(regions / 8 / PAGE_BYTES)) * PAGE_BYTES;
}

/** Marks of one object. The caller never changes a region that `isMarked` denies. */
export class DirtyRegions {
  readonly #fd: number;
  /** As the file has them, synced or not. */
  #bits: Uint8Array;
  /** Marks that are on their way to the disk, with the turn in which they were set. */
  readonly #pending = new Map<number, number>();
  readonly #sync: GroupSync;
  #turn = 0;

  private constructor(fd: number, bits: Uint8Array) {
    this.#fd = fd;
    this.#bits = bits;
    this.#sync = new GroupSync(() => syncData(fd));
  }

  /** As the last run left them; marks that are missing in the file count as set. */
  static async open(path: string, regions: number): Promise<DirtyRegions> {
    const fd = openOrCreate(path);
    const bits = new Uint8Array(dirtyBytes(regions));
    const found = await readFully(fd, bits, OWNER_BYTES);
    bits.fill(0xff, found);
    if (found < bits.byteLength) writeFullySync(fd, bits.subarray(found), OWNER_BYTES + found);
    // A process that crashed may have set marks without syncing them.
    if (bits.some((byte) => byte !== 0)) await syncData(fd);
    return new DirtyRegions(fd, bits);
  }

  /** Whether the region may be changed now: its mark is durable. */
  isMarked(region: number): boolean {
    return this.#has(region) && !this.#pending.has(region);
  }

  /** Marks regions; ask `isMarked` again once it resolves. Rejects if the sync fails. */
  async mark(regions: readonly number[]): Promise<void> {
    this.#turn += 1;
    const turn = this.#turn;
    for (const region of regions) {
      if (this.#has(region)) continue;
      this.#set(region, true);
      this.#pending.set(region, turn);
    }
    await this.#sync.wait();
    for (const [region, since] of this.#pending) if (since <= turn) this.#pending.delete(region);
  }

  /** Unmarks regions. After a crash they may still be marked, which costs only time. */
  clean(regions: readonly number[]): void {
    for (const region of regions) {
      this.#pending.delete(region);
      if (this.#has(region)) this.#set(region, false);
    }
  }

  /** A copy of the marks of the first `regions`. */
  bitmap(regions: number): Uint8Array {
    const bits = this.#bits.slice(0, Math.ceil(regions / 8));
    const last = bits.byteLength - 1;
    if (regions % 8 !== 0) bits[last] = (bits[last] ?? 0) & ((1 << (regions % 8)) - 1);
    return bits;
  }

  /** Makes room for an object that has grown; what is new is not marked. */
  grow(regions: number): void {
    const bits = new Uint8Array(dirtyBytes(regions));
    if (bits.byteLength <= this.#bits.byteLength) return;
    bits.set(this.#bits);
    const more = bits.subarray(this.#bits.byteLength);
    writeFullySync(this.#fd, more, OWNER_BYTES + this.#bits.byteLength);
    this.#bits = bits;
  }

  close(): void {
    closeSync(this.#fd);
  }

  #has(region: number): boolean {
    return ((this.#bits[region >> 3] ?? 0) & (1 << (region & 7))) !== 0;
  }

  #set(region: number, marked: boolean): void {
    const index = region >> 3;
    const bit = 1 << (region & 7);
    const before = this.#bits[index] ?? 0;
    this.#bits[index] = marked ? before | bit : before & ~bit;
    writeFullySync(this.#fd, this.#bits.subarray(index, index + 1), OWNER_BYTES + index);
  }
}
