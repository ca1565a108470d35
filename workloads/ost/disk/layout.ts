// The layout of a target's disk.
//
//   superblock            JSON, see superblock.ts
//   lock                  empty; holds the flock
//   closed                the holder that has closed the disk to new objects; absent while open
//   SUSPECT               why a sync failed; absent while the disk can be relied on
//   failed-syncs          how many did so far; absent = 0
//   scrub                 progress of the scrub and known damage, see scrub/record.ts; optional
//   intents               slots of groups that may be torn after a crash, see intents.ts
//   volumes/<uuid>        epoch and map of a volume, see volumes/records.ts; from version 2 on
//   volumes/spare         room for storing an epoch on a full disk, see layers/spare.ts; optional
//   marks/<uuid>          whose object it is and its dirty regions, see volumes/owner.ts
//   recent/deferred       answered writes that wait for the disk, see deferred/log.ts; optional
//   recent/<uuid>         checkpoints of a replica, see volumes/checkpoints.ts; optional
//   objects/<uuid>        one sparse file per Rawstor object
//   layers/<uuid>.<uuid>  one sparse file per layer, see layers/layer-format.ts; from version 3 on
//   layers/journal        redo journal of all layers, see layers/journal-format.ts
//   layers/spare          room for deleting a layer on a full disk, see layers/spare.ts
//   layers/<id>.records   records for a layer that was unreadable, see layers/kept-records.ts
//
// Object file, all numbers little-endian:
//
//   0       header, 4 KiB: magic, format u32, u32 0, id 16 bytes, size u64, XXH3 of those u64
//   512     within the header: the id of a replica's newest checkpoint, or zeros
//   4096    group 0: checksum page 4 KiB, then 2 MiB of data
//   ...     group g at 4096 + g * (4 KiB + 2 MiB); the last one is as long as the object needs
//
// A checksum page has 512 entries u64: XXH3 of the 4 KiB block XOR XXH3 of a zero block, so that a
// hole in the page describes holes in the data. Checksums lie beside their data in one file, so
// that one fdatasync makes both durable.
import type { Hasher } from "#api/base/index.ts";
import { parseObjectId, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";

/** The format version of a disk without volumes, and of object files. */
export const FORMAT_VERSION = 1;
/**
 * The format version of a disk that has held volumes. Programs that know only version 1 would serve
 * the volumes' objects to every client.
 */
export const FORMAT_VERSION_VOLUMES = 2;
/**
 * The format version of a disk that has held layers. Programs that know only version 2 would write
 * to objects without preserving their snapshots. A disk with a newer version is refused.
 */
export const FORMAT_VERSION_LAYERS = 3;

/** The size of the block that one checksum covers. */
export const BLOCK_BYTES = 4096;
/** The number of blocks in a group, whose checksums fill one page. */
export const GROUP_BLOCKS = 512;
/**
 * The amount of data that one checksum page covers. It is also the unit in which writes are
 * announced in `intents`.
 */
export const GROUP_BYTES = BLOCK_BYTES * GROUP_BLOCKS;
/** The size of the header of every object file. */
export const HEADER_BYTES = 4096;
/**
 * The position of the newest checkpoint's id in the header. It has its own sector, which the
 * header's hash does not cover.
 */
export const CHECKPOINT_POSITION = 512;
/** The size of a checksum page. */
export const SUMS_BYTES = GROUP_BLOCKS * 8;
const STRIDE_BYTES = SUMS_BYTES + GROUP_BYTES;

/**
 * The maximum number of groups per object, so that a pair (handle, group) fits exactly into a
 * number.
 */
export const GROUP_COUNT_MAX = 2 ** 21;
/** The maximum size of an object, which is 4 TiB. */
export const OBJECT_BYTES_MAX = GROUP_COUNT_MAX * GROUP_BYTES;

/** XXH3 of 4096 zero bytes. */
export const ZERO_BLOCK_HASH = 0x93d76fe148c689ban;

const MAGIC = Buffer.from("RAWSTOBJ");
const HEADER_HASHED_BYTES = 40;
/** The part of the header that is not zeros. */
export const HEADER_USED_BYTES = HEADER_HASHED_BYTES + 8;

/** Where the checksum page of a group starts. */
export function sumsPosition(group: number): number {
  return HEADER_BYTES + group * STRIDE_BYTES;
}

/** The group whose checksum page or data lies at this position of the file. */
export function groupAt(position: number): number {
  return Math.floor((position - HEADER_BYTES) / STRIDE_BYTES);
}

/** Where the byte at `offset` of the object lies in its file. */
export function dataPosition(offset: number): number {
  const group = Math.floor(offset / GROUP_BYTES);
  return sumsPosition(group) + SUMS_BYTES + (offset - group * GROUP_BYTES);
}

/** The number of groups of an object. The last group may be short. */
export function groupCount(sizeBytes: number): number {
  return Math.ceil(sizeBytes / GROUP_BYTES);
}

/** The length of an object's file, in which the last block is always complete. */
export function fileBytes(sizeBytes: number): number {
  if (sizeBytes === 0) return HEADER_BYTES;
  const blocks = Math.ceil(sizeBytes / BLOCK_BYTES);
  return dataPosition((blocks - 1) * BLOCK_BYTES) + BLOCK_BYTES;
}

/** A part of a byte range that lies within one group. */
export interface Segment {
  readonly group: number;
  /** The segment's offset within the object. */
  readonly offset: number;
  readonly lengthBytes: number;
}

/** Splits a range at group boundaries, in ascending order. */
export function segmentsOf(offset: number, lengthBytes: number): readonly Segment[] {
  const segments: Segment[] = [];
  for (let at = offset; at < offset + lengthBytes;) {
    const group = Math.floor(at / GROUP_BYTES);
    const end = Math.min(offset + lengthBytes, (group + 1) * GROUP_BYTES);
    segments.push({ group, offset: at, lengthBytes: end - at });
    at = end;
  }
  return segments;
}

/** Encodes the header, which is the first 4 KiB of an object's file. */
export function encodeHeader(
  object: { readonly id: ObjectId; readonly sizeBytes: number },
  hasher: Hasher,
): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header, 0);
  header.writeUInt32LE(FORMAT_VERSION, 8);
  Buffer.from(object.id.replaceAll("-", ""), "hex").copy(header, 16);
  header.writeBigUInt64LE(BigInt(object.sizeBytes), 32);
  header.writeBigUInt64LE(hasher(header.subarray(0, HEADER_HASHED_BYTES)), HEADER_HASHED_BYTES);
  return header;
}

/**
 * Returns the object's size if this is an intact header of the object `id`, and otherwise
 * undefined.
 */
export function decodeHeader(header: Buffer, id: ObjectId, hasher: Hasher): number | undefined {
  if (header.byteLength < HEADER_HASHED_BYTES + 8) return undefined;
  const hashed = hasher(header.subarray(0, HEADER_HASHED_BYTES));
  if (!header.subarray(0, 8).equals(MAGIC)) return undefined;
  if (header.readBigUInt64LE(HEADER_HASHED_BYTES) !== hashed) return undefined;
  if (header.readUInt32LE(8) !== FORMAT_VERSION) return undefined;
  const written = header.toString("hex", 16, 32);
  const text = written.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
  const sizeBytes = Number(header.readBigUInt64LE(32));
  return parseObjectId(text) === id && sizeBytes <= OBJECT_BYTES_MAX ? sizeBytes : undefined;
}
