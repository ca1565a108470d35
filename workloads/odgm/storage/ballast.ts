// A file that only reserves space and is deleted when the disk is full. The log can then continue,
// so that operations that free space (deletes, truncation, votes, membership) still succeed.
import { closeSync, existsSync, rmSync, statSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { join } from "node:path";

import { errorReasons, type Logger } from "#api/base/index.ts";
import { openOrCreate, reserveSpace } from "#workloads/platform/files/index.ts";

const BALLAST_FILE = "ballast";
/** The ballast takes 2 % of the disk, within these bounds. */
const BYTES_MIN = 2 * 1024 * 1024;
const BYTES_MAX = 32 * 1024 * 1024;
const SHARE = 0.02;

/** The ballast of one folder. */
export class Ballast {
  readonly #folder: string;
  readonly #path: string;
  readonly #log: Logger;

  constructor(folder: string, log: Logger) {
    this.#folder = folder;
    this.#path = join(folder, BALLAST_FILE);
    this.#log = log;
  }

  /** The size of the file; 0 after it was dropped. */
  get bytes(): number {
    return statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** Creates the file if it is absent and fits twice. Errors are only logged, as it is optional. */
  async load(): Promise<void> {
    if (existsSync(this.#path)) return;
    try {
      const { blocks, bavail, bsize } = await statfs(this.#folder);
      const bytes = Math.round(Math.min(BYTES_MAX, Math.max(BYTES_MIN, blocks * bsize * SHARE)));
      if (bavail * bsize < 2 * bytes) return;
      this.#reserve(bytes);
    } catch (cause: unknown) {
      this.#log.warn("no ballast", { error: errorReasons(cause) });
    }
  }

  /** Deletes the file to free its space. Returns false if there was none. */
  drop(): boolean {
    const { bytes } = this;
    if (bytes === 0) return false;
    rmSync(this.#path, { force: true });
    this.#log.warn("the disk is full: reserved space is released", { bytes });
    return true;
  }

  #reserve(bytes: number): void {
    const fd = openOrCreate(this.#path);
    try {
      reserveSpace(fd, 0, bytes);
    } catch (cause: unknown) {
      rmSync(this.#path, { force: true });
      throw cause;
    } finally {
      closeSync(fd);
    }
  }
}
