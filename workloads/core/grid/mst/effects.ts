// The effects that an Mst replica asks its driver to perform. replica.ts gives their order.
import type { ObjectState } from "../merge/index.ts";
import type { MstMessage } from "./messages.ts";

/** The state that a member persists in addition to its objects and its clock's high-water mark. */
export interface DurableMark {
  readonly ack: number;
  readonly cut: number;
  /** Whether the member has fetched the data that the group had when it joined, and may serve. */
  readonly joined: boolean;
}

/** A decoded object from another member. The caller owns its bytes. */
export interface IncomingObject {
  readonly id: string;
  readonly state: ObjectState;
}

/** Asks the driver to merge the objects that a pull has fetched. */
export interface MergeEffect {
  readonly kind: "merge";
  readonly from: string;
  readonly pull: number;
  readonly objects: readonly IncomingObject[];
}

/** An action that the driver must perform. */
export type MstEffect =
  | { readonly kind: "send"; readonly to: string; readonly message: MstMessage }
  /** Merge these objects into the stored ones; replica.ts gives the order of the steps. */
  | MergeEffect
  /** Persist the replica's current `wanted` mark, then call `persisted` with it. */
  | { readonly kind: "persist" }
  | { readonly kind: "purge"; readonly cut: number }
  /** Persist the clock's high-water mark, then call `clock.reserved`. */
  | { readonly kind: "reserve"; readonly highWater: number }
  | { readonly kind: "pull-failed"; readonly from: string; readonly reason: PullFailure }
  /** This member missed tombstones that are now purged: drop every object and rejoin as new. */
  | { readonly kind: "resync" };

/** Why a pull ended without result. */
export type PullFailure =
  | "Generation"
  | "Joining"
  /** The peer has not merged up to our cut, so it may hold data that was deleted. */
  | "Stale"
  | "Malformed"
  | "Timeout"
  /** The request could not be sent, or its reply will not arrive. */
  | "Lost"
  | "Superseded";
