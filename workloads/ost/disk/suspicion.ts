// A failed sync is never healed by a restart: ext4, XFS and btrfs mark the pages clean whose bytes
// never reached the disk. So the failure is recorded: `SUSPECT` says why the disk takes no changes
// until a person has checked it and removed the file, and `failed-syncs` counts for ever, so that
// clients notice.
//
// An older release that starts after a crash would not apply the deferred writes (deferred/log.ts).
// While there may be any, `failed-syncs` holds the count plus one and a second line, which only
// this release reads. The older one therefore tells its clients that writes may be lost.
import { randomInt } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { open, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { isNoSuchFile, replaceFile, toFilesError } from "#workloads/platform/files/index.ts";

import { readUnlessBad } from "./read-blocks.ts";

const SUSPECT = "SUSPECT";
const COUNT = "failed-syncs";
const DEFERRING = "one less for a program that applies recent/deferred\n";

/** Tracks the failed syncs of one disk, from earlier runs and from this one. */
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
    const text = readIfThere(join(dataDir, COUNT)) ?? "0";
    this.#count = Number.parseInt(text, 10) - (isDeferring(text) ? 1 : 0);
  }

  /** Why the disk is suspect, if it is. */
  get reason(): string | undefined {
    return this.#reason;
  }

  /** Syncs that have failed since the disk was formatted. */
  get failedSyncs(): number {
    return this.#count;
  }

  /** Records whether writes may be deferred from now on. Throws FilesError. */
  async announceDeferring(isOn: boolean): Promise<void> {
    const path = join(this.#dataDir, COUNT);
    const count = this.#count;
    const text = isOn ? `${String(count + 1)}\n${DEFERRING}` : `${String(count)}\n`;
    try {
      await writeFile(`${path}.tmp`, text, { flush: true });
      // A sync may have failed meanwhile, and `mark` has then stored a newer count.
      if (this.#count === count) renameSync(`${path}.tmp`, path);
    } catch (cause: unknown) {
      throw toFilesError(`replace ${path}`, cause);
    }
  }

  /**
   * Marks the disk as suspect. The mark is durable when this returns, if the disk still accepts the
   * write.
   */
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

/** Replaces an unreadable count by a random one, which clients take for a new incarnation. */
export async function replaceLostCount(dataDir: string): Promise<void> {
  const path = join(dataDir, COUNT);
  if (!existsSync(path) || /^\d/.test((await readUnlessBad(path)).toString())) return;
  await replaceFile(path, Buffer.from(`${String(randomInt(2 ** 20, 2 ** 30))}\n`));
}

/**
 * Adopts the count that an older release would report as the real count. This needs no free space
 * on the disk.
 */
export async function adoptAnnouncedCount(dataDir: string): Promise<void> {
  const path = join(dataDir, COUNT);
  const text = readIfThere(path);
  if (text === undefined || !isDeferring(text)) return;
  const file = await open(path, "r+");
  try {
    await file.truncate(text.indexOf("\n") + 1);
    await file.sync();
  } finally {
    await file.close();
  }
}

function isDeferring(text: string): boolean {
  return text.endsWith(DEFERRING.trim());
}

function readIfThere(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8").trim();
  } catch (cause: unknown) {
    if (isNoSuchFile(cause)) return undefined;
    throw toFilesError(`read ${path}`, cause);
  }
}
