// The client library's interface to one target that holds a copy of its volume.
// docs/design/targets.md has the contract. workloads/rawstor implements it over TCP, and
// simulations have their own.
import type { Brand } from "#api/base/index.ts";

import type { ObjectId } from "../protocol.ts";
import type { DataRegions } from "./data-regions.ts";
import type { LayerInfo, TargetLayers } from "./layer-port.ts";

/** Id of a volume: a UUID, as that of an object. */
export type VolumeId = ObjectId;

/** The number of bytes that one dirty mark covers. */
export const REGION_BYTES = 2 << 20;
/** The number of bytes that one checksum covers. */
export const CHECKSUM_BLOCK_BYTES = 4096;
/** The largest range of data for which one request may list checksums. */
export const CHECKSUMS_RANGE_BYTES_MAX = 1 << 30;

/**
 * Identifies a period in which acknowledged writes survive restarts of the target's process. If it
 * changes, unflushed writes may be lost.
 */
export interface Incarnation {
  /** The boot id of the kernel. */
  readonly boot: string;
  readonly failedSyncs: number;
}

/** The identity that a target reports when a connection opens. */
export interface TargetHello {
  readonly cluster: string;
  readonly target: string;
  readonly incarnation: Incarnation;
  /** The target's features beyond the first version of the protocol. Older targets name none. */
  readonly features?: readonly string[];
}

/** The entry of {@link TargetHello.features} of a target that serves layers. */
export const FEATURE_LAYERS = "layers";
/** The entry of {@link TargetHello.features} of a target that serves `markDamaged`. */
export const FEATURE_KNOWN_BAD = "known-bad";

/** The entry of {@link TargetHello.features} of a target that can list {@link DataRegions}. */
export const FEATURE_DATA_REGIONS = "data-regions";

/** The entry of {@link TargetHello.features} of a target that keeps checkpoints. */
export const FEATURE_CHECKPOINTS = "checkpoints";
/** The longest id of a checkpoint. */
export const CHECKPOINT_ID_BYTES_MAX = 512;

/**
 * The volume's map as JSON, which the target stores with the epoch. The target reads only two flags
 * of it.
 */
export type VolumeMapDocument = Readonly<Record<string, unknown>>;

/** A flag in the document that mds installs before it deletes the replica on a target. */
export const RELEASED = "isReleased";
/**
 * Must accompany {@link RELEASED} if the replica has layers. An older mds never sets it, and so
 * cannot release a deleted volume that stays for its snapshots.
 */
export const WITH_LAYERS = "withLayers";

/** A target's record of one volume. */
export interface VolumeRecord {
  readonly volume: VolumeId;
  readonly epoch: number;
  readonly map: VolumeMapDocument;
  readonly objects: readonly {
    readonly id: ObjectId;
    readonly sizeBytes: number;
    /** The object's layers, oldest first; absent if it has none. */
    readonly layers?: readonly LayerInfo[];
  }[];
}

/** The storage space of a target. */
export interface TargetSpace {
  readonly capacityBytes: number;
  /** The size of the largest object that ALLOCATE would accept now. */
  readonly freeBytes: number;
}

/** Identifies the fill that one FILL_START has begun. */
export type FillToken = Brand<number, "FillToken">;

/**
 * One connection to one target for one volume. It never reconnects or retries: once it is broken,
 * every call rejects with RAWSTOR_UNREACHABLE. The caller must then open a new connection and
 * compare the incarnation.
 *
 * A failed call rejects with a RawstorError that has one of these codes: RAWSTOR_FENCED (another
 * epoch is installed: see its `epoch`), RAWSTOR_DAMAGED, RAWSTOR_IO, RAWSTOR_NO_SPACE,
 * RAWSTOR_NOT_FOUND, RAWSTOR_TIMEOUT, RAWSTOR_UNREACHABLE, RAWSTOR_REFUSED.
 */
export interface VolumeTarget {
  readonly hello: TargetHello;
  /** Whether every further call fails. */
  readonly broken: boolean;
  /**
   * Set once the target has announced that it is stopping, which breaks the connection. Becomes
   * `flushed`, also after `close`, when the target has made every answered change durable.
   */
  readonly stop?: "announced" | "flushed" | undefined;
  /** The epoch that is sent with every call. `install` raises it. */
  readonly epoch: number;
  /** Undefined if the target does not name {@link FEATURE_LAYERS}. */
  readonly layers?: TargetLayers | undefined;
  /**
   * Installs an epoch and its map. When it resolves, they are durable on the target and older
   * epochs are fenced.
   */
  install(epoch: number, map: VolumeMapDocument): Promise<void>;
  /** The target's record of the volume; undefined if it has none. */
  record(): Promise<VolumeRecord | undefined>;
  space(): Promise<TargetSpace>;
  /** Durably creates a zero-filled object. The same client may safely repeat the call. */
  allocate(id: ObjectId, sizeBytes: number): Promise<void>;
  /** Grows an object, durably; harmless to repeat. */
  resize(id: ObjectId, sizeBytes: number): Promise<void>;
  /** Removes an object and its layers, durably. */
  release(id: ObjectId): Promise<"released" | "missing">;
  /** Opens an object; undefined if it does not exist. */
  open(id: ObjectId): Promise<TargetObject | undefined>;
  close(): void;
}

/**
 * A read, write, discard or flush that is answered by a callback, which costs less than a promise.
 * Its receiver calls `complete` exactly once, possibly before `submit` returns, and does not use
 * the request afterwards. The submitter may then fill the same object with its next request.
 */
export interface BlockRequest {
  readonly kind: "read" | "write" | "discard" | "flush";
  /** The offset; 0 for a flush, as is `lengthBytes`. */
  readonly offset: number;
  readonly lengthBytes: number;
  /** The `lengthBytes` bytes of a write; empty otherwise. */
  readonly data: Uint8Array;
  /** Whether a write must be durable when it completes. */
  readonly isSync: boolean;
  /** `data` is the result of a successful read, and belongs to the submitter; empty otherwise. */
  complete(error: Error | undefined, data: Uint8Array): void;
}

/** An object opened on a {@link VolumeTarget}; it needs no closing. */
export interface TargetObject {
  readonly id: ObjectId;
  readonly sizeBytes: number;
  /** The callback form of `read`, `write`, `discard` and `flush`. */
  submit(request: BlockRequest): void;
  /** Reads at most 64 MiB. Returns fewer bytes than requested only at the end of the object. */
  read(offset: number, lengthBytes: number): Promise<Uint8Array>;
  /**
   * Writes at most 64 MiB, completely or not at all. `payload` must not change until the call
   * resolves.
   */
  write(offset: number, payload: Uint8Array, options?: { readonly sync?: boolean }): Promise<void>;
  discard(
    offset: number,
    lengthBytes: number,
    options?: { readonly sync?: boolean },
  ): Promise<void>;
  /** Makes all changes that were answered before the call durable. */
  flush(): Promise<void>;
  /** XXH3 of each block of the range, whose borders are multiples of 4 KiB. */
  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array>;
  /**
   * The next regions from `first` on that may differ from zeros. `first` is within the object.
   * Undefined if the target does not name {@link FEATURE_DATA_REGIONS}.
   */
  dataRegions(first: number): Promise<DataRegions | undefined>;
  /** Numbers of the next few blocks from `first` on that are known to be damaged, ascending. */
  damagedBlocks(first: number): Promise<readonly number[]>;
  /**
   * Makes the blocks from `offset` on known-bad: each gets its entry of `checksums` and reads as
   * damaged until it is overwritten. A block whose checksum `standsFor` the entry is left
   * alone, so an intact one survives.
   * With a token it acts as `fill` does, otherwise as `write`. At most 64 MiB.
   */
  markDamaged(offset: number, checksums: BigUint64Array, token?: FillToken): Promise<void>;
  /** Returns the numbers of the regions that are marked as dirty, in ascending order. */
  dirtyRegions(): Promise<readonly number[]>;
  /** Clears the dirty marks of regions in which all copies are equal. */
  clean(regions: readonly number[]): Promise<void>;
  /**
   * Takes a checkpoint with a globally unique id, and forgets all but the one before it. Harmless
   * to repeat. Does nothing on a target without {@link FEATURE_CHECKPOINTS}.
   */
  takeCheckpoint(id: string): Promise<void>;
  /** The ids of the checkpoints that the replica has, oldest first. */
  checkpoints(): Promise<readonly string[]>;
  /**
   * Numbers of the regions that were marked at any time since a checkpoint, ascending. Undefined if
   * the replica does not have that checkpoint.
   */
  changedSince(id: string): Promise<readonly number[] | undefined>;
  startFill(): Promise<FillToken>;
  /** Writes only the ranges not written since `startFill`. Rejects with RAWSTOR_FILL_ENDED. */
  fill(token: FillToken, offset: number, payload: Uint8Array): Promise<void>;
  /** Ends the fill once the copy is current, so that writes are no longer tracked. */
  endFill(token: FillToken): Promise<void>;
}
