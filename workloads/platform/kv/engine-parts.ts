// The components and limits of an engine.
import type { Checkpoint, Crc32, Disk, Overlay, Timers } from "#workloads/core/grid/store/index.ts";

import type { CheckpointMeta } from "./checkpoint-meta.ts";
import type { SegmentLog } from "./segment-log.ts";

/** Bounds of an engine. */
export interface EngineLimits {
  /** The size of a log segment. Its disk space is reserved in advance. */
  readonly segmentBytes: number;
  /** Concurrent commits share a frame up to this size. */
  readonly frameBytes: number;
  /** A checkpoint begins when the log has grown by this many bytes since the last one. */
  readonly checkpointBytes: number;
  /** Commits wait while the log holds more than this and a checkpoint is being made. */
  readonly logBytesMax: number;
  /** Commits keep pace with a checkpoint once this many keys have changed since it began. */
  readonly unpacedKeysMax: number;
  /** Maximum puts and bytes in one checkpoint transaction. */
  readonly putsMax: number;
  readonly putBytesMax: number;
  /** Idle time after which an empty frame records that the last write was synced. */
  readonly markMs: number;
  /** Checkpoints wait while a reader is older than this, because the file would only grow. */
  readonly readerAgeMaxMs: number;
}

/** The default limits, for any disk that is not small. */
export const ENGINE_LIMITS: EngineLimits = {
  segmentBytes: 8 * 1024 * 1024,
  frameBytes: 1024 * 1024,
  checkpointBytes: 8 * 1024 * 1024,
  logBytesMax: 64 * 1024 * 1024,
  unpacedKeysMax: 20_000,
  putsMax: 500,
  putBytesMax: 4 * 1024 * 1024,
  markMs: 20,
  readerAgeMaxMs: 10_000,
};

/** The dependencies of an engine. */
export interface EngineBackend {
  readonly disk: Disk;
  readonly checkpoint: Checkpoint;
  readonly timers: Timers;
  readonly crc32: Crc32;
  readonly limits: EngineLimits;
  /** Called when the disk is full. Tries to free space and returns whether it did. */
  readonly freeSpace: () => Promise<boolean>;
}

/** The components of an opened engine. */
export interface EngineParts extends EngineBackend {
  readonly log: SegmentLog;
  readonly overlay: Overlay;
  readonly meta: CheckpointMeta;
}
