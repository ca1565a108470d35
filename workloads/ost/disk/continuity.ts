// The folder `recent` holds state that is valid only while every program that served the disk has
// kept it up to date: the log of deferred writes and the checkpoints of replicas. Older releases
// serve the same disk format without knowing that folder. They do remove, before they serve, each
// file in `marks` that belongs to no object. One such file therefore proves that no older release
// has served the disk since the file was created.
import { existsSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { syncDirectory, toFilesError } from "#workloads/platform/files/index.ts";

import { MARKS } from "./superblock.ts";
import { adoptAnnouncedCount, replaceLostCount } from "./suspicion.ts";
import { CONTINUITY_ID } from "../volumes/owner.ts";

/** The name of the folder whose content becomes invalid if an older release serves the disk. */
export const RECENT = "recent";

/** The folder `recent` of one disk. */
export class Continuity {
  readonly folder: string;
  readonly #dataDir: string;
  readonly #proofPath: string;
  /** The promise that `establish` sets. It is reset if that fails, and by `discard`. */
  #established: Promise<void> | undefined;

  private constructor(dataDir: string) {
    this.folder = join(dataDir, RECENT);
    this.#dataDir = dataDir;
    this.#proofPath = join(dataDir, MARKS, CONTINUITY_ID);
  }

  /** Discards the folder if an older release has served the disk. */
  static async open(dataDir: string): Promise<Continuity> {
    await replaceLostCount(dataDir);
    const continuity = new Continuity(dataDir);
    if (!existsSync(continuity.#proofPath)) await continuity.discard();
    return continuity;
  }

  /** Removes the folder durably. Clients see a new incarnation if writes may have been deferred. */
  async discard(): Promise<void> {
    this.#established = undefined;
    if (!existsSync(this.folder)) return;
    await adoptAnnouncedCount(this.#dataDir);
    await rm(this.folder, { recursive: true, force: true });
    await syncDirectory(this.#dataDir);
  }

  /**
   * Durably creates the folder and its proof file, on a disk that holds volumes. Throws FilesError.
   */
  establish(): Promise<void> {
    this.#established ??= this.#create().catch((cause: unknown) => {
      this.#established = undefined;
      throw toFilesError(`create ${this.folder}`, cause);
    });
    return this.#established;
  }

  async #create(): Promise<void> {
    await mkdir(this.folder, { recursive: true, mode: 0o700 });
    await writeFile(this.#proofPath, "", { mode: 0o600 });
    await Promise.all([this.#dataDir, join(this.#dataDir, MARKS)].map(syncDirectory));
  }
}
