// Spare files hold room for the work that frees space on a disk that is completely full.
// `volumes/spare` is for storing an epoch, which precedes every deletion. `layers/spare` is for the
// deletion of a layer and for a replay, and also serves an epoch if the other one is missing.
import { closeSync, existsSync, ftruncateSync, statSync } from "node:fs";

import {
  FilesError,
  openOrCreate,
  reserveSpace,
  toFilesError,
} from "#workloads/platform/files/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { removeFile } from "./layer-files.ts";

/** The size of `layers/spare`. */
export const SPARE_BYTES = 4 << 20;
/** The part that only a deletion or a replay may use. A deletion's batch is below 3.1 MiB. */
const BATCH_BYTES = 3.25 * (1 << 20);

/** One spare file. */
export class Spare {
  readonly #path: string;
  readonly #sizeBytes: number;
  /** The part that `lendTo` leaves allocated. */
  readonly #keptBytes: number;
  readonly #loans = new SerialQueue();

  constructor(
    path: string,
    { sizeBytes, keptBytes } = { sizeBytes: SPARE_BYTES, keptBytes: BATCH_BYTES },
  ) {
    this.#path = path;
    this.#sizeBytes = sizeBytes;
    this.#keptBytes = keptBytes;
  }

  /** Allocates the file, unless the file system cannot do so. Throws FILES_NO_SPACE. */
  keep(): void {
    this.#change((fd) => {
      try {
        reserveSpace(fd, 0, this.#sizeBytes);
      } catch (cause: unknown) {
        if (!(cause instanceof FilesError) || cause.code !== "FILES_UNSUPPORTED") throw cause;
      }
    });
  }

  /** Works like `keep`, but a full disk is not an error: the next use of the file tries again. */
  refill(): void {
    if (statSync(this.#path, { throwIfNoEntry: false })?.size === this.#sizeBytes) return;
    try {
      this.keep();
    } catch (cause: unknown) {
      if (!isNoSpace(cause)) throw cause;
    }
  }

  /** Runs `work`. If the disk is full, it removes the file and runs `work` again. */
  async spendOn(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (cause: unknown) {
      if (!isNoSpace(cause)) throw cause;
      await removeFile(this.#path);
      await work();
    }
  }

  /**
   * Works like `spendOn` for replacing a small file, but lends only the room that no deletion
   * needs.
   */
  async lendTo(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (cause: unknown) {
      if (!isNoSpace(cause)) throw cause;
      // `layers/spare` is missing on a disk without layers, and while a deletion uses its room.
      await this.#loans.run(async () => {
        if (!existsSync(this.#path)) throw cause;
        this.#change((fd) => ftruncateSync(fd, this.#keptBytes));
        await work().finally(() => {
          if (existsSync(this.#path)) this.refill();
        });
      });
    }
  }

  #change(change: (fd: number) => void): void {
    const fd = openOrCreate(this.#path);
    try {
      change(fd);
    } catch (cause: unknown) {
      throw cause instanceof FilesError ? cause : toFilesError(`resize ${this.#path}`, cause);
    } finally {
      closeSync(fd);
    }
  }
}

function isNoSpace(cause: unknown): boolean {
  return cause instanceof FilesError && cause.code === "FILES_NO_SPACE";
}
