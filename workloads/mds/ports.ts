// What the worker needs besides the maps: objects on targets, and a client of its own.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";

/** What the worker does on a target. */
export interface TargetObjects {
  /** Makes the object of a volume, or finds it made. */
  make(copy: MapCopy, volumeId: string, spec: RawstorMapSpec): Promise<void>;
  /**
   * Releases it, or finds it gone. `confirm` gets the target's epoch and throws to keep the object;
   * the release fails if a client installs a newer epoch after that.
   */
  release(
    copy: MapCopy,
    volumeId: string,
    confirm: (epoch: number) => Promise<void>,
  ): Promise<void>;
  /** The epoch that the target has installed; 0 if it does not know the volume. */
  epoch(copy: MapCopy, volumeId: string): Promise<number>;
}

/** Brings copies of a volume without a client in order. */
export interface Repairs {
  needs(spec: RawstorMapSpec, volumeId: string): boolean;
  run(volumeId: string): Promise<void>;
  /** Opens the volume in the background, which fences earlier clients, calls `then`, and closes. */
  takeOver(volumeId: string, then: () => Promise<void>): Promise<void>;
}
