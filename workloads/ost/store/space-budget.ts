// Decides whether a new or larger object fits on the disk. Objects are sparse files, so a disk can
// be overcommitted. That is forbidden once the disk holds a replica of a volume: every object's
// full size is then reserved, so that a write to a replica does not run out of space. An
// `overcommitPercent` above 100 lifts that reservation, and write-guard.ts protects the disk.
import { stat } from "node:fs/promises";
import { join } from "node:path";

import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";

import { OstError } from "../errors.ts";
import type { ObjectTable } from "./object-table.ts";
import { BLOCK_BYTES, fileBytes, GROUP_BYTES, SUMS_BYTES } from "../disk/layout.ts";
import { headroomBytesOf, observeSpace, type Space } from "../disk/space.ts";

/** An overcommitted disk takes no new objects while less than this share of it is free. */
const OVERCOMMIT_FREE_SHARE = 0.1;
/** How long a report of the free space is reused while no object is added, resized or removed. */
const REPORT_MS = 10_000;
const STAT_CONCURRENCY = 64;
/** The unit of `st_blocks` in the result of stat(2). */
const SECTOR_BYTES = 512;

/** The space of all layers of a disk. */
export interface LayerSpace {
  readonly count: number;
  /** The bytes that the layers' files take now. */
  readonly storedBytes: number;
  /** The bytes by which the layers' files may still grow. */
  readonly promisedBytes: number;
}

/** Accounts for the space that objects and layers have reserved on one disk. */
export class SpaceBudget {
  readonly #folder: string;
  readonly #table: ObjectTable;
  readonly #layers: () => LayerSpace;
  readonly #capacityBytes: number | undefined;
  readonly #overcommitPercent: number;
  /** The last result of `reportedFreeBytes`, and `usedBytes` at that time. */
  #report = { freeBytes: 0, usedBytes: -1, atMs: 0 };

  constructor(options: {
    readonly folder: string;
    readonly table: ObjectTable;
    readonly layers: () => LayerSpace;
    readonly capacityBytes: number | undefined;
    readonly overcommitPercent?: number | undefined;
  }) {
    this.#folder = options.folder;
    this.#table = options.table;
    this.#layers = options.layers;
    this.#capacityBytes = options.capacityBytes;
    this.#overcommitPercent = options.overcommitPercent ?? 100;
  }

  /**
   * The size of the disk: the configured capacity, or the file system's size.
   */
  async capacityBytes(): Promise<number> {
    return this.#capacityBytes ?? (await observeSpace(this.#folder)).totalBytes;
  }

  /**
   * Whether replicas may outgrow the disk, by the setting or because it was lowered after they had
   * been allocated.
   */
  async isOvercommitted(): Promise<boolean> {
    if (this.#overcommitPercent > 100) return true;
    return this.#table.hasOwned && this.#table.usedBytes > (await this.capacityBytes());
  }

  /** {@link freeBytes} for frequent polls, which must not look at every object's file each time. */
  async reportedFreeBytes(): Promise<number> {
    const { usedBytes } = this;
    const atMs = performance.now();
    if (usedBytes !== this.#report.usedBytes || atMs - this.#report.atMs >= REPORT_MS) {
      this.#report = { freeBytes: await this.freeBytes(), usedBytes, atMs };
    }
    return this.#report.freeBytes;
  }

  /** The part of the capacity that is taken: the sizes of all objects, and the room of layers. */
  get usedBytes(): number {
    const { storedBytes, promisedBytes } = this.#layers();
    return this.#table.usedBytes + storedBytes + promisedBytes;
  }

  /** The size of the largest replica that can be allocated now. */
  async freeBytes(): Promise<number> {
    const capacityBytes = await this.#limitBytes();
    return Math.max(0, Math.min(await this.#unreservedBytes(), capacityBytes - this.usedBytes));
  }

  /**
   * Throws OST_NO_ROOM unless an object can grow by `moreBytes`, which the object table must
   * already count. The capacity limit always applies. Free disk space is checked only if this
   * object or another one on the disk belongs to a volume.
   */
  async assertFits(id: ObjectId, moreBytes: number, isVolume = false): Promise<void> {
    const capacityBytes = await this.#limitBytes();
    const excessBytes = this.usedBytes - capacityBytes;
    const strict = isVolume || this.#table.hasOwned;
    const otherPendingBytes = this.#table.comingBytes - moreBytes;
    const free =
      strict && excessBytes <= 0
        ? (await this.#unreservedBytes(moreBytes + otherPendingBytes)) - otherPendingBytes
        : moreBytes;
    if (excessBytes <= 0 && moreBytes <= free) return;
    const left = Math.max(0, excessBytes > 0 ? moreBytes - excessBytes : free);
    // The operator recognizes this text (controllers/rawstor-volume/plan/copies.ts).
    const message = `object ${id}: ${String(moreBytes)} bytes wanted, ${String(left)} are free`;
    throw new OstError("OST_NO_ROOM", message);
  }

  /** The limit on the total size of all objects. */
  async #limitBytes(): Promise<number> {
    return Math.floor((await this.capacityBytes()) * (this.#overcommitPercent / 100));
  }

  /**
   * The room for new objects. If `enoughBytes` fit even with every object counted as empty, that
   * lower bound is returned, so that an allocation need not look at the files of all objects.
   */
  async #unreservedBytes(enoughBytes = Infinity): Promise<number> {
    if (this.#overcommitPercent > 100) {
      const { totalBytes, availableBytes } = await observeSpace(this.#folder);
      return availableBytes < totalBytes * OVERCOMMIT_FREE_SHARE ? 0 : Infinity;
    }
    let reservedMax = this.#layers().promisedBytes;
    for (const { sizeBytes } of this.#table.objects) reservedMax += fileBytes(sizeBytes);
    const leastBytes = freeForObjects(await observeSpace(this.#folder), reservedMax);
    if (leastBytes >= enoughBytes) return leastBytes;
    return freeForObjects(await observeSpace(this.#folder), await this.#reservedBytes());
  }

  /**
   * The disk space that sparse objects may still consume: their full size minus allocated blocks.
   * The space that is promised to layers is added.
   */
  async #reservedBytes(): Promise<number> {
    const objects = [...this.#table.objects];
    let reserved = this.#layers().promisedBytes;
    for (let i = 0; i < objects.length; i += STAT_CONCURRENCY) {
      const batch = objects.slice(i, i + STAT_CONCURRENCY).map(async ({ id, sizeBytes }) => {
        const { blocks } = await stat(join(this.#folder, id)).catch(() => ({ blocks: 0 }));
        return Math.max(0, fileBytes(sizeBytes) - blocks * SECTOR_BYTES);
      });
      for (const bytes of await Promise.all(batch)) reserved += bytes;
    }
    return reserved;
  }
}

/**
 * The size of the largest object that fits into the unreserved space together with its header and
 * checksums. The result is a multiple of 4 KiB.
 */
export function freeForObjects(space: Space, reservedBytes: number): number {
  const headroom = headroomBytesOf(space);
  const left = space.availableBytes - reservedBytes - headroom - BLOCK_BYTES;
  if (left <= 0) return 0;
  const groups = Math.floor(left / (GROUP_BYTES + SUMS_BYTES));
  const rest = Math.max(0, left - groups * (GROUP_BYTES + SUMS_BYTES) - SUMS_BYTES);
  return groups * GROUP_BYTES + Math.floor(rest / BLOCK_BYTES) * BLOCK_BYTES;
}
