// Decides which local disks to wipe and which to offer again. This module has no side effects.

/** A PV of ours as the API server shows it. */
export interface SeenVolume {
  readonly name: string;
  readonly phase: string;
  readonly reclaimPolicy: string;
  readonly deleting: boolean;
}

/** A disk that the cluster has. */
export interface OfferedDisk {
  /** Name of its PV. */
  readonly volume: string;
  /** Whether its node is on, so that the disk can be reached. */
  readonly running: boolean;
}

/** One step for a disk. `wipe` empties the disk and deletes its PV; `offer` recreates the PV. */
export interface ReleaseStep {
  readonly action: "wipe" | "offer";
  readonly volume: string;
}

/**
 * Plans the steps, in the order of the disks. A PV is wiped only if it is Released or Failed under
 * reclaimPolicy Delete: Available and Bound ones are in use, and Retain means that the data must
 * stay.
 */
export function planReleases(
  disks: readonly OfferedDisk[],
  seen: readonly SeenVolume[],
): readonly ReleaseStep[] {
  const byName = new Map(seen.map((volume) => [volume.name, volume]));
  return disks.flatMap((disk): readonly ReleaseStep[] => {
    if (!disk.running) return [];
    const volume = byName.get(disk.volume);
    if (volume === undefined) return [{ action: "offer", volume: disk.volume }];
    const over = volume.phase === "Released" || volume.phase === "Failed";
    if (!over || volume.reclaimPolicy !== "Delete" || volume.deleting) return [];
    return [{ action: "wipe", volume: disk.volume }];
  });
}
