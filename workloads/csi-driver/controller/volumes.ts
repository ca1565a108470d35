// The interface between the Controller service and its backend: the RawstorVolumes of the cluster,
// or the objects of one published target.
import type { VolumeRoom } from "./capacity.ts";

/** A volume as CSI knows it. */
export interface KnownVolume {
  readonly volumeId: string;
  readonly sizeBytes: number;
  /** Goes to the node with the volume: where its data is. */
  readonly context: Readonly<Record<string, string>>;
}

/** A volume that is wanted. */
export interface WantedVolume {
  /** Unique; the same name is the same volume. */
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

/** A snapshot that is wanted. */
export interface WantedSnapshot {
  /** Unique among the snapshots of all volumes. */
  readonly name: string;
  readonly volumeId: string;
  /** The name of its VolumeSnapshotContent, if the caller has passed it. */
  readonly content?: string | undefined;
}

/** Selects the snapshots that match every given field. */
export type SnapshotFilter = { readonly [K in "snapshotId" | "volumeId"]?: string | undefined };

/** Calls may be repeated. They reject with GrpcFailure. */
export interface Snapshots {
  /** Takes the snapshot, or finds it; ready for use when it returns. */
  create(wanted: WantedSnapshot): Promise<KnownSnapshot>;
  /** Records the deletion; the space returns later. Gone already is fine. */
  remove(snapshotId: string): Promise<void>;
  /** Lists the snapshots in the order of their ids. */
  list(filter: SnapshotFilter): Promise<readonly KnownSnapshot[]>;
}

/** Calls may be repeated. They reject with GrpcFailure. */
export interface Volumes {
  /** Whether some of them can. */
  readonly canGrow: boolean;
  /** The snapshot operations; absent if the volumes support neither snapshots nor clones. */
  readonly snapshots?: Snapshots | undefined;
  /** Makes the volume, or finds it; ready for use when it returns. */
  create(wanted: WantedVolume): Promise<KnownVolume>;
  /** Removes it with its data; gone already is fine. */
  remove(volumeId: string): Promise<void>;
  get(volumeId: string): Promise<KnownVolume | undefined>;
  /** Makes it at least this large, and returns its size. */
  grow(volumeId: string, sizeBytes: number): Promise<number>;
  /** Lists all volumes that this driver has created, in a fixed order. */
  list(): Promise<readonly KnownVolume[]>;
  /** The room for new volumes of these parameters. */
  capacity(parameters: Readonly<Record<string, string>>): Promise<VolumeRoom>;
}
