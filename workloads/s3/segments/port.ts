// The interface of segments, which store the bytes of objects. A segment is written by one gateway,
// chunk after chunk, and then sealed; every gateway reads it at any time. The caller chooses the
// name and records it before the segment exists. The id distinguishes a segment from a later one of
// the same name.
import { PlatformError } from "#api/base/index.ts";

import type { SegmentKeys } from "./key-port.ts";
import type { ChunkRange } from "#workloads/rawstor/immutable/slice-table.ts";

export type { ChunkRange };
import type { SegmentRoom } from "#workloads/core/s3/layout/entries.ts";

/** The longest chunk, before compression. */
export const MAX_CHUNK_BYTES = 2 ** 20;

/** Chunks begin at multiples of this, so `storedBytes` plus `tableBytes` is rounded up to it. */
export const CHUNK_ALIGNMENT_BYTES = 4096;

/** A name is a DNS label, and unique among all stores: it names a RawstorVolume. */
export const SEGMENT_NAME = /^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/u;

/** All that is needed to read a chunk of a known segment. The index stores every field. */
export interface ChunkPlace {
  /** The offset, which is a multiple of CHUNK_ALIGNMENT_BYTES. */
  readonly offset: number;
  /** Length in the segment, without padding: at most `bytes` + 48. */
  readonly storedBytes: number;
  /** Length of the chunk as it was appended. */
  readonly bytes: number;
  /** XXH3-64 of the stored bytes. */
  readonly hash: bigint;
  /** How the stored bytes are compressed and encrypted, 0 to 255; 0 means not at all. */
  readonly encoding: number;
  /** The length of the slice table behind the stored bytes, if the chunk has one. */
  readonly tableBytes?: number | undefined;
}

/** A reference to an existing segment. */
export interface SegmentRef {
  readonly name: string;
  /** A UUID in lower case. */
  readonly id: string;
}

/** A segment as `list` finds it. */
export interface SegmentInfo {
  readonly name: string;
  /** The segment's id; absent while it is being created, and `sizeBytes` is then 0. */
  readonly id?: string;
  readonly sizeBytes: number;
  readonly sealed: boolean;
  /** Absent if all of it can be read, as far as the disks know. */
  readonly fault?: SegmentFault;
}

/** No current copy is available, or these ranges may be damaged in all that are. */
export type SegmentFault =
  | "Unavailable"
  | readonly { readonly offset: number; readonly lengthBytes: number }[];

/** The only writer of a segment. Appends may run concurrently. */
export interface SegmentWriter {
  readonly id: string;
  readonly sizeBytes: number;
  /**
   * The space that appends have used, including padding and appends that are still running or have
   * failed.
   */
  readonly usedBytes: number;
  /**
   * Whether an append of this length, called in the same turn of the event loop, finds room. Always
   * false once an append has failed or the writer is closed.
   */
  roomFor(bytes: number): boolean;
  /**
   * Stores 1 to MAX_CHUNK_BYTES bytes, durably on every current copy. `chunk` must not change until
   * the call has settled. Throws FULL, SEALED or UNAVAILABLE; take another segment then.
   */
  append(chunk: Uint8Array): Promise<ChunkPlace>;
  /**
   * Waits for running appends and ends the writer. The segment must still be sealed with `seal`.
   * Idempotent.
   */
  close(): Promise<void>;
}

/** The segments of one store. Every call is bounded in time and throws {@link SegmentError}. */
export interface Segments {
  /** Identifies the key of new chunks; undefined without encryption. It may be stored. */
  readonly keyCheck?: string | undefined;
  /** Undefined without encryption, and where the passphrase cannot change. */
  readonly keys?: SegmentKeys | undefined;
  /** The number of probes in a row that reached no target; undefined if that is not known. */
  readonly failedProbes?: number | undefined;
  /** Takes over the key of another gateway's `keyCheck`. False if the passphrases differ. */
  adoptKey(keyCheck: string): Promise<boolean>;
  /**
   * Creates a segment; `sizeBytes` is a multiple of 1 MiB. Throws EXISTS, NO_SPACE if the disks
   * lack room for it, or UNAVAILABLE. After NO_SPACE and UNAVAILABLE the segment may exist:
   * `remove` it, and never use the name again.
   */
  create(name: string, sizeBytes: number): Promise<SegmentWriter>;
  /**
   * The chunk as it was appended, verified; tries every copy. The caller owns the result. Throws
   * NOT_FOUND, DAMAGED, KEY or UNAVAILABLE.
   */
  read(segment: SegmentRef, place: ChunkPlace): Promise<Uint8Array>;
  /**
   * Like `read`, for a range of at least one byte. If the chunk has a slice table, little more than
   * the range is read, so damage elsewhere in the chunk may go unnoticed.
   */
  readRange(segment: SegmentRef, place: ChunkPlace, range: ChunkRange): Promise<Uint8Array>;
  /**
   * Fences the writer, wherever it runs: no append that starts after the return succeeds.
   * Idempotent; does nothing if the segment does not exist.
   */
  seal(name: string): Promise<void>;
  /** Destroys a segment, sealed or not; reads may succeed for a while. Idempotent. */
  remove(name: string): Promise<void>;
  /** All segments that exist and are not being removed, ordered by name. */
  list(): Promise<readonly SegmentInfo[]>;
  /** The free space as the disks last reported it; undefined if it is unknown. */
  room?(): Promise<SegmentRoom | undefined>;
  /**
   * Whether the segment exists and has no record of an append. That record is kept outside the
   * index, and may lag. Without this method, every segment counts as written.
   */
  isUnwritten?(name: string): Promise<boolean>;
  /** Closes the writers and connections of this process. */
  close(): Promise<void>;
}

/**
 * - FULL: the segment has no room for the chunk.
 * - SEALED: the segment is sealed or removed, or its writer is closed.
 * - EXISTS: a segment has that name.
 * - NO_SPACE: the disks have no room for a segment of that size.
 * - NOT_FOUND: no segment has that name and id.
 * - DAMAGED: every copy was read, and none matches the chunk's hash.
 * - KEY: the chunk is encrypted with another key, or encoded by a newer release.
 * - UNAVAILABLE: a disk, mds or the API server failed or did not answer in time.
 */
export type SegmentErrorCode =
  | "FULL"
  | "SEALED"
  | "EXISTS"
  | "NO_SPACE"
  | "NOT_FOUND"
  | "DAMAGED"
  | "KEY"
  | "UNAVAILABLE";

/** A call of {@link Segments} or {@link SegmentWriter} failed. */
export class SegmentError extends PlatformError {
  override readonly name = "SegmentError";
  override readonly code: SegmentErrorCode;

  constructor(code: SegmentErrorCode, message: string, cause?: unknown) {
    super(message, { cause, retry: { kind: code === "UNAVAILABLE" ? "backoff" : "never" } });
    this.code = code;
  }
}
