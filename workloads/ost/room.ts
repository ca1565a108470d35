// Whether the disk has room for what is promised. Objects are sparse, so that a disk can promise
// more than it has; those of volumes may not: a write to them must not run out of space, whatever
// the other objects still claim.
import { stat } from "node:fs/promises";
import { join } from "node:path";

import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";

import { OstError } from "./errors.ts";
import type { ObjectTable } from "./object-table.ts";
import { BLOCK_BYTES, fileBytes, GROUP_BYTES, SUMS_BYTES } from "./layout.ts";
import type { Space } from "./space.ts";
import { observeSpace } from "./space.ts";

/** Kept free for what the file system itself needs, beside a hundredth of the disk. */
const RESERVE_BYTES = 4 << 20;
const STATS_AT_ONCE = 64;
/** `st_blocks` counts these. */
const SECTOR_BYTES = 512;

/** The room of one disk. */
export class Room {
  readonly #folder: string;
  readonly #table: ObjectTable;
  readonly #capacityBytes: number | undefined;

  constructor(options: {
    readonly folder: string;
    readonly table: ObjectTable;
    readonly capacityBytes: number | undefined;
  }) {
    this.#folder = options.folder;
    this.#table = options.table;
    this.#capacityBytes = options.capacityBytes;
  }

  /** What the sizes of all objects may add up to. */
  async capacityBytes(): Promise<number> {
    return this.#capacityBytes ?? (await observeSpace(this.#folder)).totalBytes;
  }

  /** The largest object that a volume may allocate now. */
  async freeBytes(): Promise<number> {
    const capacityBytes = await this.capacityBytes();
    return Math.max(0, Math.min(await this.#free(), capacityBytes - this.#table.usedBytes));
  }

  /**
   * Throws OST_NO_ROOM unless there is room for `moreBytes`, which the table counts by now. What
   * volumes are promised is not given to others; without volumes, objects may promise too much.
   */
  async assertFor(id: ObjectId, moreBytes: number, isVolume = false): Promise<void> {
    const capacityBytes = await this.capacityBytes();
    const over = this.#table.usedBytes - capacityBytes;
    const strict = isVolume || this.#table.hasOwned;
    const others = this.#table.comingBytes - moreBytes;
    const free = strict && over <= 0 ? (await this.#free()) - others : moreBytes;
    if (over <= 0 && moreBytes <= free) return;
    const left = Math.max(0, over > 0 ? moreBytes - over : free);
    const message = `object ${id}: ${String(moreBytes)} bytes wanted, ${String(left)} are free`;
    throw new OstError("OST_NO_ROOM", message);
  }

  async #free(): Promise<number> {
    return freeForObjects(await observeSpace(this.#folder), await this.#promisedBytes());
  }

  /** Bytes that objects may still take of the disk: their full length less what they have. */
  async #promisedBytes(): Promise<number> {
    const objects = [...this.#table.objects];
    let promised = 0;
    for (let i = 0; i < objects.length; i += STATS_AT_ONCE) {
      const some = objects.slice(i, i + STATS_AT_ONCE).map(async ({ id, sizeBytes }) => {
        const { blocks } = await stat(join(this.#folder, id)).catch(() => ({ blocks: 0 }));
        return Math.max(0, fileBytes(sizeBytes) - blocks * SECTOR_BYTES);
      });
      for (const bytes of await Promise.all(some)) promised += bytes;
    }
    return promised;
  }
}

/** The largest object, a multiple of 4 KiB, that fits beside what is promised. */
export function freeForObjects(space: Space, promisedBytes: number): number {
  const reserve = RESERVE_BYTES + Math.ceil(space.totalBytes / 100);
  const left = space.availableBytes - promisedBytes - reserve - BLOCK_BYTES;
  if (left <= 0) return 0;
  const groups = Math.floor(left / (GROUP_BYTES + SUMS_BYTES));
  const rest = Math.max(0, left - groups * (GROUP_BYTES + SUMS_BYTES) - SUMS_BYTES);
  return groups * GROUP_BYTES + Math.floor(rest / BLOCK_BYTES) * BLOCK_BYTES;
}
