// The part of a RawstorMap that records reverts to the volume's own snapshots.

import type { Int64 } from "../../meta/index.ts";

/** The requests to revert a volume. */
export interface MapReverts {
  /**
   * The requests that were accepted or refused, oldest first. None of them is run again.
   *
   * @maxItems 256
   * @x-kubernetes-list-type atomic
   */
  readonly requests: readonly RevertId[];
  /**
   * Why the last of the requests was refused. Default: it was accepted.
   *
   * @maxLength 1024
   */
  readonly refusal?: string;
  /** The last accepted request. Default: none. */
  readonly last?: MapRevert;
}

/**
 * Identifies a request to revert.
 *
 * @maxLength 16
 */
export type RevertId = string;

/** One revert. */
export interface MapRevert {
  /** Its request. */
  readonly id: RevertId;
  /** How far it has come. */
  readonly state: RevertState;
  /**
   * The snapshot whose content the volume gets.
   *
   * @maxLength 63
   */
  readonly snapshotId: string;
  /**
   * The snapshot that keeps the content from before the revert.
   *
   * @maxLength 63
   */
  readonly safetyId: string;
  /** Epoch in which the copying began, for this revert or an earlier one. Default: never. */
  readonly beganEpoch?: Int64;
  /** Epoch in which that copying ended. Default: it has not. */
  readonly endedEpoch?: Int64;
  /** Bytes that the running attempt has compared. Default 0. */
  readonly doneBytes?: Int64;
  /** Bytes that it compares. Default: mds has not begun. */
  readonly totalBytes?: Int64;
  /**
   * Why the volume keeps, or gets back, its content from before the revert. Default: no failure.
   *
   * @maxLength 1024
   */
  readonly failure?: string;
}

/**
 * Preparing: the safety snapshot is being taken. Copying: the content is a mix. No client may open
 * the volume in these two states. Ended: it has the snapshot's content, unless there is a failure.
 */
export type RevertState = "Preparing" | "Copying" | "Ended";
