// The part of a RawstorMap that says where a clone gets its content.

import type { Int64 } from "../../meta/index.ts";

/** The snapshot that a clone is being filled from. */
export interface MapSource {
  /**
   * The RawstorMap that lists the snapshot.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly volumeId: string;
  /**
   * The snapshot.
   *
   * @minLength 1
   * @maxLength 63
   */
  readonly snapshotId: string;
  /** Every current copy durably has the snapshot's content below this offset. Default 0. */
  readonly filledBytes?: Int64;
  /** Size of the snapshot. Default: mds has not begun to copy it. */
  readonly totalBytes?: Int64;
}
