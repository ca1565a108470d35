// The file `layers/spare` holds room for the work that frees space on a disk that is completely
// full: storing the epoch that precedes a deletion, the deletion itself, and a replay.
import { closeSync, existsSync, ftruncateSync } from "node:fs";

import {
  FilesError,
  openOrCreate,
  reserveSpace,
  toFilesError,
} from "#workloads/platform/files/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { removeFile } from "./layer-files.ts";

/** The size of the spare file. */
export const SPARE_BYTES = 4 << 20;
/** The part that only a deletion or a replay may use. A deletion's batch is below 3.1 MiB. */
const BATCH_BYTES = 3.25 * (1 << 20);

/** The spare file of one disk. */
export class Spare {
  readonly #path: string;
  readonly #loans = new SerialQueue();

  constructor(path: string) {
    this.#path = path;
  }

  /** Allocates the file, unless the file system cannot do so. Throws FILES_NO_SPACE. */
  keep(): void {
    this.#change((fd) => {
      try {
        reserveSpace(fd, 0, SPARE_BYTES);
      } catch (cause: unknown) {
        if (!(cause instanceof FilesError) || cause.code !== "FILES_UNSUPPORTED") throw cause;
      }
    });
  }

  /** As `keep`, but a full disk is no error: the next snapshot or deletion tries again. */
  refill(): void {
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

  /** As `spendOn`, for replacing a small file: it lends only the room that no deletion needs. */
  async lendTo(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (cause: unknown) {
      if (!isNoSpace(cause)) throw cause;
      // The file is missing on a disk without layers, and while a deletion uses its room.
      await this.#loans.run(async () => {
        if (!existsSync(this.#path)) throw cause;
        this.#change((fd) => ftruncateSync(fd, BATCH_BYTES));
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
