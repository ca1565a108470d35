// The test's side of a slow, failing disk under a real target process.
import type { ChildProcess } from "node:child_process";
import { realpathSync, statSync } from "node:fs";
import { join } from "node:path";

import type { BadSector, DiskCommand, DiskCounts, DiskReport, DiskSpeed } from "./messages.ts";
import { fileIdOf, PAGE_BYTES, SETUP_VARIABLE } from "./messages.ts";

/** The arguments of Node that install the disk. */
export const DISK_NODE_ARGS = ["--import", join(import.meta.dirname, "preload.ts")] as const;

/**
 * A disk that serves one process at a time. Its speed and its bad sectors outlast the process; each
 * process starts with an empty cache and counts from zero. A change is in effect when it resolves.
 */
export class SimulatedDisk {
  #speed: DiskSpeed = { syncMs: 0, readMs: 0, hasColdHoles: false };
  readonly #bad = new Map<string, BadSector>();
  /** Set by `attach`, and reset when that process has ended. */
  #child: ChildProcess | undefined;
  /**
   * One callback for each unanswered command, in order. Each gets undefined if the process ends
   * first.
   */
  readonly #waiting: ((counts: DiskCounts | undefined) => void)[] = [];

  /** Changes the given values. All start at zero or false. */
  async setSpeed(speed: Partial<DiskSpeed>): Promise<void> {
    this.#speed = { ...this.#speed, ...speed };
    await this.#send({ kind: "speed", speed: this.#speed });
  }

  /** Makes every page cold. What the program itself keeps in memory stays there. */
  async dropCache(): Promise<void> {
    await this.#send({ kind: "drop-cache" });
  }

  /**
   * Makes the 4 KiB around a position of a file answer EIO until they are written as a whole or
   * become a hole. A permanent fault also survives writes.
   */
  async breakSector(path: string, position: number, { isPermanent = false } = {}): Promise<void> {
    const page = Math.floor(position / PAGE_BYTES);
    const sector = { file: fileIdOf(statSync(path)), page, isPermanent };
    // An earlier report that this sector has healed must arrive first.
    await this.#send({ kind: "count" });
    this.#bad.set(keyOf(sector), sector);
    await this.#send({ kind: "break", sector });
  }

  /** How many sectors are still bad, including those of removed files. */
  async badSectorCount(): Promise<number> {
    await this.#send({ kind: "count" });
    return this.#bad.size;
  }

  /** Rejects if no process is running. */
  async counts(): Promise<DiskCounts> {
    const counts = await this.#send({ kind: "count" });
    if (counts === undefined) throw new Error("no process runs on this disk");
    return counts;
  }

  /** Counts the disk operations that were requested while `work` ran. */
  async countDuring(work: () => Promise<unknown>): Promise<DiskCounts> {
    const before = await this.counts();
    await work();
    const after = { ...(await this.counts()) };
    for (const name of Object.keys(after) as (keyof DiskCounts)[]) after[name] -= before[name];
    return after;
  }

  /** The environment for a process whose files in `folder` are on this disk. */
  envOf(folder: string): Readonly<Record<string, string>> {
    const badSectors = [...this.#bad.values()];
    const setup = { folder: realpathSync(folder), speed: this.#speed, badSectors };
    return { [SETUP_VARIABLE]: JSON.stringify(setup) };
  }

  /** Takes over a process that was started with {@link DISK_NODE_ARGS}, `envOf` and IPC. */
  attach(child: ChildProcess): void {
    if (this.#child !== undefined) throw new Error("another process still runs on this disk");
    this.#child = child;
    child.on("message", (report: DiskReport) => {
      if (report.kind === "healed") this.#bad.delete(keyOf(report.sector));
      else this.#waiting.shift()?.(report.counts);
    });
    child.once("close", () => {
      this.#child = undefined;
      for (const resolve of this.#waiting.splice(0)) resolve(undefined);
    });
  }

  #send(command: DiskCommand): Promise<DiskCounts | undefined> {
    const child = this.#child;
    if (child === undefined) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      // Sending fails only if the process is ending, and its end resolves the command.
      child.send(command, () => undefined);
    });
  }
}

function keyOf({ file, page }: BadSector): string {
  return `${file}/${String(page)}`;
}
