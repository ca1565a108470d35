// The state of this node's volumes that a driver needs after the keeper has released them: where
// they are staged, why they have failed, and which pods still have a failed mount. One JSON file.
import { readFile, rename, writeFile } from "node:fs/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import type { Held } from "../keeper/held.ts";
import { pathsOfDevice, type MountPoint } from "./mount-table.ts";

/** A pod's mount of a block device that has ended. */
export interface DeadMount {
  readonly path: string;
  readonly device: string;
  readonly reason: string;
}

/** The record of a volume, which exists from its attach until its unstage. */
export interface StoredVolume {
  readonly held: Held;
  /** The staging path; absent if an older driver staged the volume. */
  readonly stagingPath?: string | undefined;
  /** Why the device of `held` must not be used again. */
  readonly failure?: string | undefined;
  /** The device of `held` has ended, so its path may belong to another volume. */
  readonly hasEnded?: boolean;
  /** The pods' mounts of ended devices. Some may have been unmounted since. */
  readonly deadMounts: readonly DeadMount[];
}

interface Content {
  readonly bootId: string;
  readonly volumes: readonly StoredVolume[];
}

/**
 * Stores the records of the volumes in a file. No method rejects, because the volumes must also
 * work on a node whose own disk is full.
 */
export class VolumeStore {
  readonly #file: string | undefined;
  readonly #log: Logger;
  readonly #volumes = new Map<string, StoredVolume>();
  #bootId = "";
  readonly #saves = new SerialQueue();

  /** If `file` is undefined, no state is saved for the next driver process. */
  constructor(file: string | undefined, log: Logger) {
    this.#file = file;
    this.#log = log;
  }

  /** Reads the file. After a reboot only the failures are kept, so that they are still reported. */
  async load(): Promise<readonly StoredVolume[]> {
    if (this.#file === undefined) return [];
    try {
      this.#bootId = (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
      const { bootId, volumes } = JSON.parse(await readFile(this.#file, "utf8")) as Content;
      for (const one of volumes) {
        const { volumeId } = one.held;
        if (bootId === this.#bootId) this.#volumes.set(volumeId, one);
        else if (one.failure !== undefined) {
          this.#volumes.set(volumeId, { ...one, hasEnded: true, deadMounts: [] });
        }
      }
    } catch (cause: unknown) {
      if ((cause as NodeJS.ErrnoException).code !== "ENOENT") this.#logError("read", cause);
    }
    return [...this.#volumes.values()];
  }

  get(volumeId: string): StoredVolume | undefined {
    return this.#volumes.get(volumeId);
  }

  /** Changes the given fields, or adds the volume. Its data key is not stored. */
  set(withKey: Held, fields: Partial<Omit<StoredVolume, "held">> = {}): Promise<void> {
    const { dataKey: _, ...held } = withKey;
    const before = this.#volumes.get(held.volumeId);
    this.#volumes.set(held.volumeId, { deadMounts: [], ...before, ...fields, held });
    return this.#save();
  }

  delete(volumeId: string): Promise<void> {
    return this.#volumes.delete(volumeId) ? this.#save() : Promise.resolve();
  }

  #save(): Promise<void> {
    const file = this.#file;
    if (file === undefined) return Promise.resolve();
    return this.#saves
      .run(async () => {
        const content: Content = { bootId: this.#bootId, volumes: [...this.#volumes.values()] };
        await writeFile(`${file}.new`, JSON.stringify(content), { mode: 0o600, flush: true });
        await rename(`${file}.new`, file);
      })
      .catch((cause: unknown) => this.#logError("write", cause));
  }

  #logError(verb: string, cause: unknown): void {
    const effect = "a restarted driver may not report failed mounts";
    this.#log.error(`cannot ${verb} the list of volumes: ${effect}`, {
      file: this.#file,
      error: errorMessage(cause),
    });
  }
}

/**
 * Returns the volume's staging path. If none is stored, it is recognized by the kubelet's name for
 * such a mount.
 */
export function stagingPathOf(volume: StoredVolume, mounts: readonly MountPoint[]): string {
  const paths = volume.hasEnded === true ? [] : pathsOfDevice(mounts, volume.held.path);
  return volume.stagingPath ?? paths.find((path) => path.endsWith("/globalmount")) ?? "";
}

/** The paths at which pods have mounted the volume's current block device. */
export function podPathsOf(volume: StoredVolume, mounts: readonly MountPoint[]): readonly string[] {
  if (volume.hasEnded === true) return [];
  const staged = stagingPathOf(volume, mounts);
  return pathsOfDevice(mounts, volume.held.path).filter((path) => path !== staged);
}

/** The dead mounts that pods still have. */
export function deadMountsOf(
  volume: StoredVolume,
  mounts: readonly MountPoint[],
): readonly DeadMount[] {
  const current = podPathsOf(volume, mounts);
  return volume.deadMounts.filter(
    ({ path, device }) => !current.includes(path) && pathsOfDevice(mounts, device).includes(path),
  );
}

/**
 * The fields to store when a volume's block device ends, which mark the mounts of its pods as dead.
 */
export function endedFields(
  volume: StoredVolume,
  mounts: readonly MountPoint[],
  reason: string,
): Required<Omit<StoredVolume, "held">> {
  const device = volume.held.path;
  const added = podPathsOf(volume, mounts).map((path) => ({ path, device, reason }));
  return {
    stagingPath: stagingPathOf(volume, mounts),
    failure: reason,
    hasEnded: true,
    deadMounts: [...deadMountsOf(volume, mounts), ...added],
  };
}
