// Controls whether the target accepts new objects. A target that is being deleted is closed first,
// so that the count of its objects is final: an object that arrived after the count would be lost.
// The file `closed` names the holder for whose deletion the gate is closed, so that the gate stays
// closed after a restart.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import {
  isNoSuchFile,
  replaceFile,
  syncDirectory,
  toFilesError,
} from "#workloads/platform/files/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

const CLOSED = "closed";

/** The gate of one disk. Changes happen one after the other, in the order of the calls. */
export class AllocationGate {
  readonly #dataDir: string;
  #closedFor: string | undefined;
  #isClosing = false;
  readonly #changes = new SerialQueue();

  private constructor(dataDir: string, closedFor: string | undefined) {
    this.#dataDir = dataDir;
    this.#closedFor = closedFor;
  }

  /** Loads the gate as the last run left it. Throws FilesError. */
  static async load(dataDir: string): Promise<AllocationGate> {
    const path = join(dataDir, CLOSED);
    try {
      return new AllocationGate(dataDir, (await readFile(path, "utf8")).trim());
    } catch (cause: unknown) {
      if (isNoSuchFile(cause)) return new AllocationGate(dataDir, undefined);
      throw toFilesError(`read ${path}`, cause);
    }
  }

  /** True from the moment at which new objects are refused, even if that is not durable yet. */
  get isClosed(): boolean {
    return this.#isClosing || this.#closedFor !== undefined;
  }

  /** The holder for which the gate is durably closed; undefined if new objects are accepted. */
  get closedFor(): string | undefined {
    return this.#closedFor;
  }

  /** Refuses new objects from now on; durable once it resolves. Rejects with FilesError. */
  close(holder: string): Promise<void> {
    return this.#changes.run(async () => {
      if (this.#closedFor === holder) return;
      this.#isClosing = true;
      try {
        await replaceFile(join(this.#dataDir, CLOSED), Buffer.from(`${holder}\n`));
        this.#closedFor = holder;
      } finally {
        this.#isClosing = false;
      }
    });
  }

  /**
   * Accepts new objects again. Returns false if the gate is closed for another holder, so that a
   * delayed order cannot undo a later closing. Rejects with FilesError.
   */
  open(holder: string): Promise<boolean> {
    return this.#changes.run(async () => {
      if (this.#closedFor === undefined) return true;
      if (this.#closedFor !== holder) return false;
      const path = join(this.#dataDir, CLOSED);
      try {
        await rm(path, { force: true });
      } catch (cause: unknown) {
        throw toFilesError(`remove ${path}`, cause);
      }
      await syncDirectory(this.#dataDir);
      this.#closedFor = undefined;
      return true;
    });
  }

  /** Resolves once every change that was begun has ended. */
  async settled(): Promise<void> {
    await this.#changes.drained();
  }
}
