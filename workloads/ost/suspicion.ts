// A failed sync is never healed by a restart: ext4, XFS and btrfs mark the pages clean whose bytes
// never reached the disk. So the failure is written down: `SUSPECT` says why the disk takes no
// changes until a person has checked it and removed the file, and `failed-syncs` counts for ever,
// so that clients notice.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { isNoSuchFile, toFilesError } from "#workloads/platform/files/index.ts";

const SUSPECT = "SUSPECT";
const COUNT = "failed-syncs";

/** What earlier runs and this one know of failed syncs of one disk. */
export class Suspicion {
  readonly #dataDir: string;
  readonly #logger: Logger;
  #reason: string | undefined;
  #count: number;

  /** Throws FilesError if the marks cannot be read. */
  constructor(dataDir: string, logger: Logger) {
    this.#dataDir = dataDir;
    this.#logger = logger;
    this.#reason = readIfThere(join(dataDir, SUSPECT));
    this.#count = Number.parseInt(readIfThere(join(dataDir, COUNT)) ?? "0", 10);
  }

  /** Why the disk is suspect, if it is. */
  get reason(): string | undefined {
    return this.#reason;
  }

  /** Syncs that have failed since the disk was formatted. */
  get failedSyncs(): number {
    return this.#count;
  }

  /** Durable when it returns, if the disk still takes it. */
  mark(reason: string): void {
    this.#reason = reason;
    this.#count += 1;
    try {
      writeFileSync(join(this.#dataDir, COUNT), `${String(this.#count)}\n`, { flush: true });
      writeFileSync(join(this.#dataDir, SUSPECT), `${reason}\n`, { flush: true });
    } catch (cause: unknown) {
      this.#logger.error("cannot mark the disk suspect: do not restart the target on it", {
        error: errorMessage(cause),
      });
    }
  }
}

function readIfThere(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8").trim();
  } catch (cause: unknown) {
    if (isNoSuchFile(cause)) return undefined;
    throw toFilesError(`read ${path}`, cause);
  }
}
