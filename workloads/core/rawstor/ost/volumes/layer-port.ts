// The layers of a copy, as a client sees them. A layer is the content of an object at one moment.
//
// The layers of an object form one chain, ordered by `sequence`, with the live object as its newest
// member. A layer stores only some grains; it reads the others from the next newer member. Before
// any member changes a grain (by a write, a discard or a fill), the target durably copies that
// grain into the next older layer that is not being deleted, unless it is there already. So no
// request ever changes the content of another member, wherever the power fails.
//
// Taking a snapshot: keep writes away, flush, and `create` a complete layer on each current copy.
//
// Rebuilding a copy: `delete` the layers that the map has dropped, grow and fill the live object,
// and then take the layers that are missing or still filling, one at a time, newest first:
//   1. While no write is in flight, `create` the layer as filling.
//   2. Ask both copies for `heldRegions`. The base is the layer that was handled before.
//   3. Compare `checksums` in the union of those regions, and `fill` the blocks that differ.
//   4. `complete` the layer.
// Creating all layers first is correct too, but each would receive the grains of all newer ones.
//
// Repairing: `list` shows which layers have damage. For each of their `damagedBlocks`, `read` the
// same layer on another copy and `repair`.
import type { ByteRange, ObjectId } from "../protocol.ts";
import type { DataRegions } from "./data-regions.ts";

/** The unit in which a layer stores data: one checksum block. */
export const GRAIN_BYTES = 4096;
/** The most layers of one object, not counting those that are being deleted. */
export const LAYERS_MAX = 64;
/** The names that a layer may have. A UUID fits. */
export const LAYER_NAME_PATTERN = /^[a-z0-9][a-z0-9-]{0,62}$/;

/**
 * - `filling`: a rebuild is writing the layer, so its content means nothing yet. A target also sets
 *   a complete layer back to this state if its journal was damaged. Opening it then rejects with
 *   RAWSTOR_DAMAGED until `create` is repeated, and reading it until it is complete again.
 * - `complete`: the content is durable and never changes.
 * - `deleting`: the layer cannot be opened, and is handing its grains to its older neighbour.
 */
export type LayerState = "filling" | "complete" | "deleting";

/** The identity of a layer, which is the same on all copies. */
export interface LayerIdentity {
  /** Matches {@link LAYER_NAME_PATTERN}. A client never uses a name for two different contents. */
  readonly name: string;
  /** The place in the chain: a positive integer that is higher for newer layers. Gaps are fine. */
  readonly sequence: number;
  /** The size of the volume when the snapshot was taken. It stays when the live object grows. */
  readonly sizeBytes: number;
}

/** A layer to create. */
export interface NewLayer extends LayerIdentity {
  readonly state: "filling" | "complete";
  /** For a filling layer: the room to reserve for fills, normally the source's `storedBytes`. */
  readonly expectedBytes?: number;
}

/** A layer as its target reports it. */
export interface LayerInfo extends LayerIdentity {
  readonly state: LayerState;
  /** The disk space that the layer takes now. It differs between copies. */
  readonly storedBytes: number;
  /** How many blocks that this layer stores are known to be damaged. */
  readonly damagedBlocks: number;
}

/**
 * The layer operations of one connection; `id` names the live object. Calls reject as those of a
 * `VolumeTarget` do, and with RAWSTOR_NOT_FOUND if there is no such object. Releasing the object
 * removes its layers.
 */
export interface TargetLayers {
  /** All layers of the object, oldest first. Needs no epoch. */
  list(id: ObjectId): Promise<readonly LayerInfo[]>;
  /**
   * Adds an empty layer, which therefore has the content of its newer neighbour. It contains every
   * change that was answered before the call, and is durable when the call resolves.
   *
   * Repeating the call changes nothing, also if a filling layer has been completed since.
   *
   * Rejects with RAWSTOR_NO_SPACE if the disk cannot reserve `expectedBytes` and, for the newest
   * layer, what the live object has allocated. Rejects with RAWSTOR_REFUSED if:
   * - the name exists with another identity, is being deleted, or is filling but asked as complete;
   * - a layer that is not being deleted has the same sequence;
   * - it is complete and another layer, in any state, has a higher sequence;
   * - the size is above that of a newer member or below that of an older layer;
   * - the object has {@link LAYERS_MAX} layers.
   */
  create(id: ObjectId, layer: NewLayer): Promise<void>;
  /**
   * Durably marks a layer as `deleting`, in any state and on a full disk too. The target finishes
   * the deletion by itself, also after a restart, and `list` shows the layer until then. Resolves
   * also if there is no such layer.
   */
  delete(id: ObjectId, name: string): Promise<void>;
  /**
   * Opens a layer, which needs no epoch. Returns undefined if the object or layer is missing, or
   * the layer is being deleted.
   */
  open(id: ObjectId, name: string): Promise<TargetLayer | undefined>;
}

/**
 * An opened layer; it needs no closing. Once its deletion has begun, every call rejects with
 * RAWSTOR_NOT_FOUND. Except for `read`, offsets and lengths are multiples of 4 KiB within
 * `sizeBytes`.
 *
 * `read`, `checksums`, `heldRanges` and `damagedBlocks` of a complete layer need no epoch, so a
 * reader needs no lease and may connect with epoch 0. It must use a client name of its own, because
 * a new connection ends the right to write of an older one with the same name.
 */
export interface TargetLayer extends LayerIdentity {
  /** The state when the layer was opened. */
  readonly state: "filling" | "complete";
  /**
   * The layer's content, resolved through the chain. At most 64 MiB, and fewer bytes than asked
   * only at the end. Rejects with RAWSTOR_DAMAGED if a block is damaged, whichever member holds it.
   */
  read(offset: number, lengthBytes: number): Promise<Uint8Array>;
  /** The stored XXH3 of each block of the resolved content, for at most 1 GiB. */
  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array>;
  /**
   * The parts of a range of at most 1 GiB in which this layer may differ from `base`, ascending and
   * disjoint: the grains held by this layer or by a layer between the two. `base` names a newer
   * layer; without it, or if that layer is gone or being deleted, the base is the live object.
   */
  heldRanges(offset: number, lengthBytes: number, base?: string): Promise<readonly ByteRange[]>;
  /**
   * As `heldRanges`, but in whole regions from region `first` on, which the target answers from
   * memory. It needs no epoch either. Undefined if the target lacks the feature `data-regions`.
   */
  heldRegions(first: number, base?: string): Promise<DataRegions | undefined>;
  /**
   * Sets the content of a range of a filling layer, at most 64 MiB; RAWSTOR_REFUSED for a complete
   * one. No token is needed, because writes to the live object never change a layer's content.
   * After a crash or failure, each block has its old or new content or does not match the
   * checksum of its new content; compare again. May reject with RAWSTOR_NO_SPACE.
   */
  fill(offset: number, payload: Uint8Array): Promise<void>;
  /**
   * Works like `TargetObject.markDamaged` on a filling layer. The marks are durable when the
   * promise resolves.
   */
  markDamaged(offset: number, checksums: BigUint64Array): Promise<void>;
  /** Makes the content durable and then marks the layer as complete. Harmless to repeat. */
  complete(): Promise<void>;
  /** The next few blocks from `first` on that this layer stores and knows to be damaged. */
  damagedBlocks(first: number): Promise<readonly number[]>;
  /**
   * Takes the content of a range of a complete layer, as read from another copy, and durably
   * stores the blocks that this layer reads as damaged. Intact blocks and the live object are never
   * changed, so the caller needs no lock.
   */
  repair(offset: number, payload: Uint8Array): Promise<void>;
}
