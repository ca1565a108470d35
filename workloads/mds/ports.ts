// The dependencies of the mds worker besides the map store: operations on targets, and repairs.
import type { MapCopy, RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";

/** Operations on the object that holds a volume's replica on a storage target. */
export interface TargetObjects {
  /** Creates the replica's object. Succeeds if the object already exists. */
  make(copy: MapCopy, volumeId: string, spec: RawstorMapSpec): Promise<void>;
  /**
   * Deletes the replica's object, and succeeds if it is already gone. `confirm` is called with the
   * target's epoch first and may throw to keep the object. The deletion fails if a client installs
   * a newer epoch after that call.
   */
  release(
    copy: MapCopy,
    volumeId: string,
    confirm: (epoch: number) => Promise<void>,
  ): Promise<void>;
  /** The epoch that the target has installed; 0 if it does not know the volume. */
  epoch(copy: MapCopy, volumeId: string): Promise<number>;
  /** The names of the replica's complete layers. */
  layers(copy: MapCopy, volumeId: string): Promise<readonly string[]>;
}

/** Maintains the replicas of volumes that no client has open. */
export interface Repairs {
  needs(spec: RawstorMapSpec, volumeId: string): boolean;
  /**
   * Repairs a volume. `mustYield` is called regularly and told whether the repair is blocked. If it
   * returns true, the repair ends unfinished.
   */
  run(volumeId: string, mustYield?: (isBlocked: boolean) => boolean): Promise<void>;
  /** Opens the volume in the background, which fences earlier clients, calls `then`, and closes. */
  takeOver(volumeId: string, then: () => Promise<void>): Promise<void>;
}

/** Fills the volumes whose maps have a `source`, and those that are being reverted. */
export interface Clones {
  /** How long to wait for the snapshot or for another instance of mds; 0 or less means no wait. */
  dueInMs(map: RawstorMap, nowMs: number): number;
  /**
   * Copies until the clone is complete, is deleted or is taken over. If it is blocked, it throws an
   * error with the reason.
   */
  run(map: RawstorMap): Promise<void>;
  /** Drops the state of a volume that needs no filling. */
  forget(volumeId: string): void;
}
