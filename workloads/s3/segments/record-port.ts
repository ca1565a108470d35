// Volumes of records, which can be read without the index: each record stores its own length and
// checksum. They have the policy and the key of the store, and are listed, sealed and removed like
// segments. The journal and the checkpoints of the index lie in them.
import type { SegmentRef, Segments, SegmentWriter } from "./port.ts";

/** The only writer of a volume of records. `roomFor` and `usedBytes` include all overhead. */
export interface RecordWriter extends Omit<SegmentWriter, "append"> {
  /** Like `SegmentWriter.append`, but only one call may run at a time. */
  append(record: Uint8Array): Promise<void>;
}

/** The segments of a store in a cluster. All calls throw SegmentError. */
export interface RecordSegments extends Segments {
  /** Like `create`. The first block of the volume holds the current `keyCheck`, unencrypted. */
  createRecords(name: string, sizeBytes: number): Promise<RecordWriter>;
  /** The `keyCheck` in the first block; undefined if the volume is empty or not encrypted. */
  readKeyCheck(volume: SegmentRef): Promise<string | undefined>;
  /**
   * Yields every record whose append has succeeded, in order, and perhaps the one whose append
   * failed or was interrupted. It never ends early: it throws UNAVAILABLE if no current copy
   * answers, and DAMAGED if none can read a record. Also throws NOT_FOUND and KEY.
   */
  readRecords(volume: SegmentRef): AsyncIterable<Uint8Array>;
}
