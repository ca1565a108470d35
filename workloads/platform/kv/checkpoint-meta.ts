import type { Checkpoint, Crc32, SealedWrite } from "#workloads/core/grid/store/index.ts";
import {
  openSealed,
  RESERVED_KEYS_START,
  sealValue,
  StoreError,
} from "#workloads/core/grid/store/index.ts";

/**
 * The checkpoint's metadata: which log it belongs to, and up to which position it is complete.
 * Every checkpoint transaction writes it, so that it is never ahead of the data.
 */
export interface CheckpointMeta {
  /** The store's id in hexadecimal. The log carries the same id. */
  readonly storeId: string;
  /** All log records below this position are in the checkpoint. */
  readonly position: number;
  /** Sequence of the frame at that position. */
  readonly sequence: number;
  /** The log was durable at least up to this position. */
  readonly synced: number;
  /** Describes a loss of acknowledged writes that has not been repaired yet. */
  readonly damage?: string | undefined;
}

/** Builds a key in the range that is reserved for the engine. */
export function reservedKey(name: string, ...rest: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([RESERVED_KEYS_START, Buffer.from(name, "latin1"), ...rest]);
}

const META_KEY = reservedKey("log");

/** Reads the metadata; undefined if there never was a log. Throws STORE_REFUSED if damaged. */
export function readMeta(crc32: Crc32, checkpoint: Checkpoint): CheckpointMeta | undefined {
  const sealed = checkpoint.get(META_KEY);
  if (sealed === undefined) return undefined;
  const opened = openSealed(crc32, META_KEY, sealed);
  if (opened === undefined) {
    throw new StoreError("STORE_REFUSED", "the checkpoint's record of the log is damaged");
  }
  // The checksum matched, so the cast is safe.
  return JSON.parse(Buffer.from(opened.value).toString("utf8")) as CheckpointMeta;
}

/** Encodes the metadata as a write to the checkpoint. */
export function metaWrite(crc32: Crc32, meta: CheckpointMeta): SealedWrite {
  const value = Buffer.from(JSON.stringify(meta), "utf8");
  return { key: META_KEY, sealed: sealValue(crc32, { key: META_KEY, value, index: 0 }) };
}
