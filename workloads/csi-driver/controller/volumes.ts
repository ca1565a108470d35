// The interface between the Controller service and its backend: the RawstorVolumes of the cluster,
// or the objects of one published target.
import type { VolumeRoom } from "./capacity.ts";

/** A volume as CSI knows it. */
export interface KnownVolume {
  readonly volumeId: string;
  readonly sizeBytes: number;
  /** The location of the volume's data, which CSI passes to the node. */
  readonly context: Readonly<Record<string, string>>;
}

/** A request to create a volume. */
export interface WantedVolume {
  /** The unique name of the volume. Requests with the same name refer to the same volume. */
  readonly name: string;
  /** A volume with a larger source gets the size of its source, up to `limitBytes`. */
  readonly sizeBytes: number;
  readonly limitBytes?: number | undefined;
  readonly parameters: Readonly<Record<string, string>>;
  /** The source to copy. If absent, the volume starts blank. */
  readonly source?: ContentSource | undefined;
  /** The file system with which a copy of `source` is mounted; absent for a raw block volume. */
  readonly fileSystem?: string | undefined;
}

/** The snapshot or volume that a new volume is copied from, by its CSI id. */
export interface ContentSource {
  readonly kind: "snapshot" | "volume";
  readonly id: string;
}

/** A snapshot that has been taken. */
export interface KnownSnapshot {
  readonly snapshotId: string;
  readonly volumeId: string;
  /** The size of the volume when the snapshot was taken. */
  readonly sizeBytes: number;
  readonly createdAt: Date;
  /** False if the snapshot's data has been lost. */
  readonly isReady: boolean;
}

/** A request to create a snapshot. */
export interface WantedSnapshot {
  /** The name is unique among the snapshots of all volumes. */
  readonly name: string;
  readonly volumeId: string;
  /** The name of its VolumeSnapshotContent, if the caller has passed it. */
  readonly content?: string | undefined;
}

/** Selects the snapshots that match every given field. */
export type SnapshotFilter = { readonly [K in "snapshotId" | "volumeId"]?: string | undefined };

/** The operations on snapshots. They are idempotent, and reject with GrpcFailure. */
export interface Snapshots {
  /** Takes the snapshot, or finds the existing one. The returned snapshot is ready for use. */
  create(wanted: WantedSnapshot): Promise<KnownSnapshot>;
  /** Records the deletion; the space is freed later. Succeeds if the snapshot is already gone. */
  remove(snapshotId: string): Promise<void>;
  /** Lists the snapshots in the order of their ids. */
  list(filter: SnapshotFilter): Promise<readonly KnownSnapshot[]>;
}

/** The operations on volumes. They are idempotent, and reject with GrpcFailure. */
export interface Volumes {
  /** Whether at least some of these volumes can be expanded. */
  readonly canGrow: boolean;
  /** The snapshot operations; absent if the volumes support neither snapshots nor clones. */
  readonly snapshots?: Snapshots | undefined;
  /** Creates the volume, or finds the existing one. The returned volume is ready for use. */
  create(wanted: WantedVolume): Promise<KnownVolume>;
  /** Deletes the volume with its data. Succeeds if the volume is already gone. */
  remove(volumeId: string): Promise<void>;
  get(volumeId: string): Promise<KnownVolume | undefined>;
  /** Expands the volume to at least `sizeBytes`, and returns its size. */
  grow(volumeId: string, sizeBytes: number): Promise<number>;
  /** Lists all volumes that this driver has created, in a fixed order. */
  list(): Promise<readonly KnownVolume[]>;
  /** Returns the capacity that is available for new volumes with these parameters. */
  capacity(parameters: Readonly<Record<string, string>>): Promise<VolumeRoom>;
}
