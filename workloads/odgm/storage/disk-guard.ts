// Guards between the shards and the store: a failed commit ends the program, and a store that fills
// its disk refuses to grow.
import { statfs } from "node:fs/promises";

import { errorReasons, type Logger } from "#api/base/index.ts";
import type { KvEngine, Store, StoreWrite } from "#workloads/core/grid/store/index.ts";
import { writeBytes } from "#workloads/core/grid/store/index.ts";

import { Ballast } from "./ballast.ts";
import { Housekeeping } from "./housekeeping.ts";

/**
 * Wraps a store. `onFailure` is called once if it fails, before any caller learns of it, and
 * `onCommitted` is called with the size of every commit.
 */
export function guardStore(
  store: KvEngine,
  onFailure: (cause: unknown) => void,
  onCommitted: (bytes: number) => void,
): Store {
  store.whenFailed(onFailure);
  return {
    get: (key, text) => store.get(key, text),
    scan: (range, options) => store.scan(range, options),
    usage: () => store.usage(),
    close: () => store.close(),
    commit: async (writes, options) => {
      await store.commit(writes, options);
      onCommitted(bytesOf(writes));
    },
  };
}

function bytesOf(writes: readonly StoreWrite[]): number {
  let total = 0;
  for (const write of writes) total += writeBytes(write);
  return total;
}

/**
 * How full a disk is. A `full` member should not lead, and the data may grow without its vote. On
 * an `overfull` disk, any further growth may make the store fail.
 */
export type DiskRoom = "room" | "full" | "overfull";

/** How full the disk is, as far as it matters to the store. */
export interface StorageLevel {
  readonly capacityBytes: number;
  readonly usedBytes: number;
}

/** The interval of disk samples, needed because other programs may fill the disk too. */
const SAMPLE_MS = 500;
/** The disk is also sampled whenever this share of its capacity has been written. */
const SAMPLE_SHARE = 0.005;

/** A full disk has room again below this share of the limit, so that the state does not flap. */
const ROOM_SHARE = 0.98;
/** A disk is overfull once this fraction of the space above the limit is used. */
const LEFT_SHARE = 2 / 3;

/** Decides whether writes may make the store larger. Deletes are always allowed. */
export class StorageGuard {
  readonly #folder: string;
  readonly #store: KvEngine;
  readonly #ballast: Ballast;
  readonly #housekeeping: Housekeeping;
  readonly #limit: number;
  readonly #capacityBytes: number | undefined;
  readonly #log: Logger;
  readonly #onChange: (disk: DiskRoom) => void;
  readonly #timer: NodeJS.Timeout;
  #level: StorageLevel = { capacityBytes: 0, usedBytes: 0 };
  #disk: DiskRoom = "room";
  #writtenBytes = 0;

  constructor(options: {
    readonly folder: string;
    readonly store: KvEngine;
    /** The fraction of the capacity at which writes that grow the store are refused. */
    readonly limit: number;
    /** The capacity of the store alone. If undefined, that of the file system is used. */
    readonly capacityBytes: number | undefined;
    readonly log: Logger;
    /** Called whenever the disk's state changes. */
    readonly onChange: (disk: DiskRoom) => void;
  }) {
    this.#folder = options.folder;
    this.#store = options.store;
    this.#ballast = new Ballast(options.folder, options.log);
    this.#housekeeping = new Housekeeping(options.store, options.log);
    this.#limit = options.limit;
    this.#capacityBytes = options.capacityBytes;
    this.#log = options.log;
    this.#onChange = options.onChange;
    this.#timer = setInterval(() => void this.sample(), SAMPLE_MS);
    this.#timer.unref();
  }

  /** The disk usage at the last sample. */
  get level(): StorageLevel {
    return this.#level;
  }

  /** Whether the disk was full or overfull at the last sample. */
  get isFull(): boolean {
    return this.#disk !== "room";
  }

  /** Counts written bytes, and samples the disk again after enough of them. */
  wrote(bytes: number): void {
    this.#writtenBytes += bytes;
    if (this.#writtenBytes > this.#level.capacityBytes * SAMPLE_SHARE) void this.sample();
  }

  /** Samples the disk usage. An error is logged and keeps the last level. */
  async sample(): Promise<void> {
    this.#writtenBytes = 0;
    try {
      this.#level = await this.#measure();
    } catch (cause: unknown) {
      this.#log.warn("cannot measure the disk", { error: errorReasons(cause) });
      return;
    }
    const disk = diskRoom(this.#level, this.#limit, this.#disk);
    const full = disk !== "room";
    if (full) this.#settle();
    else await this.#ballast.load();
    if (disk === this.#disk) return;
    const wasFull = this.isFull;
    this.#disk = disk;
    this.#onChange(disk);
    if (full === wasFull) return;
    const fields = { ...this.#level, limit: this.#limit };
    if (full) this.#log.warn("storage full: growth is refused", fields);
    else this.#log.info("storage has room again", fields);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#housekeeping.close();
  }

  /** Starts a checkpoint, because deletes free space only once they have left the log. */
  #settle(): void {
    this.#store.checkpoint().catch((cause: unknown) => {
      this.#log.warn("no checkpoint", { error: errorReasons(cause) });
    });
  }

  async #measure(): Promise<StorageLevel> {
    const { liveBytes, fileBytes } = this.#store.usage();
    if (this.#capacityBytes !== undefined) {
      return { capacityBytes: this.#capacityBytes, usedBytes: liveBytes };
    }
    const disk = await statfs(this.#folder);
    // Blocks reserved for root are not capacity. The store's file never shrinks, so its free pages
    // count as free space, and so does the ballast.
    const takenBytes = (disk.blocks - disk.bfree) * disk.bsize - this.#ballast.bytes;
    return {
      capacityBytes: takenBytes + this.#ballast.bytes + disk.bavail * disk.bsize,
      usedBytes: takenBytes - Math.max(0, fileBytes - liveBytes),
    };
  }
}

/**
 * Classifies a disk's level. `limit` is the share of the capacity from which it is full. A disk
 * that was full or overfull stays so until its usage is clearly lower.
 */
export function diskRoom(level: StorageLevel, limit: number, before: DiskRoom): DiskRoom {
  const { capacityBytes, usedBytes } = level;
  if (capacityBytes <= 0) return "room";
  const isOver = (share: number, was: boolean): boolean =>
    usedBytes >= capacityBytes * share * (was ? ROOM_SHARE : 1);
  if (isOver(limit + (1 - limit) * LEFT_SHARE, before === "overfull")) return "overfull";
  return isOver(limit, before !== "room") ? "full" : "room";
}
