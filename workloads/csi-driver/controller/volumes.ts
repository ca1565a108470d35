// What the Controller service asks of whatever keeps volumes: RawstorVolumes of the cluster, or
// objects of one published target.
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
  readonly sizeBytes: number;
  readonly parameters: Readonly<Record<string, string>>;
}

/** Calls may be repeated. They reject with GrpcFailure. */
export interface Volumes {
  /** Whether some of them can. */
  readonly canGrow: boolean;
  /** Makes the volume, or finds it; ready for use when it returns. */
  create(wanted: WantedVolume): Promise<KnownVolume>;
  /** Removes it with its data; gone already is fine. */
  remove(volumeId: string): Promise<void>;
  get(volumeId: string): Promise<KnownVolume | undefined>;
  /** Makes it at least this large, and returns its size. */
  grow(volumeId: string, sizeBytes: number): Promise<number>;
  /** All that this driver made, in a fixed order. */
  list(): Promise<readonly KnownVolume[]>;
  /** The room for new volumes of these parameters. */
  capacity(parameters: Readonly<Record<string, string>>): Promise<VolumeRoom>;
}
