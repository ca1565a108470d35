// The stored form of a volume of records, which is read without an index. Frames follow each other
// at multiples of 4 KiB. The first fills one block and holds the writer's key check as plain text;
// each later one holds a record, encoded like a chunk. Numbers are little-endian.
//
//   0  "RREC"       6  zero (2)           16  XXH3 of the stored bytes (8)
//   4  version      8  stored bytes (4)   24  XXH3 of bytes 0 to 23, offset and volume id (8)
//   5  encoding    12  record bytes (4)   32  the stored bytes
//
// Every version keeps the first five bytes and the header's hash, so that an older release can tell
// a newer frame from the end of the volume.
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { RawstorError } from "../errors.ts";
import { alignedBytes, type StoredChunk } from "./chunk-codec.ts";

/** The bytes of a frame before its stored bytes. */
export const FRAME_HEADER_BYTES = 32;

const MAGIC = Buffer.from("RREC").readUInt32LE();
const VERSION = 1;
const HASHED_BYTES = 24;

/** The space of a frame, including header and padding. */
export function frameBytesOf({ storedBytes }: StoredChunk): number {
  return alignedBytes(FRAME_HEADER_BYTES + storedBytes);
}

/** The whole blocks of a frame, which is valid only in this volume at `place.offset`. */
export function encodeFrame(volumeId: string, place: StoredChunk, stored: Uint8Array): Uint8Array {
  const frame = Buffer.alloc(frameBytesOf(place));
  frame.writeUInt32LE(MAGIC, 0);
  frame.writeUInt8(VERSION, 4);
  frame.writeUInt8(place.encoding, 5);
  frame.writeUInt32LE(place.storedBytes, 8);
  frame.writeUInt32LE(place.bytes, 12);
  frame.writeBigUInt64LE(place.hash, 16);
  frame.writeBigUInt64LE(headerHashOf(volumeId, place.offset, frame), HASHED_BYTES);
  frame.set(stored, FRAME_HEADER_BYTES);
  return frame;
}

/**
 * The header at the start of the block that was read at `offset`, or undefined if no frame begins
 * there. Throws RAWSTOR_KEY for a frame of a newer release.
 */
export function decodeFrameHeader(
  volumeId: string,
  offset: number,
  block: Uint8Array,
): StoredChunk | undefined {
  const header = Buffer.from(block.buffer, block.byteOffset, FRAME_HEADER_BYTES);
  if (header.readUInt32LE(0) !== MAGIC) return undefined;
  const hash = headerHashOf(volumeId, offset, header);
  if (header.readBigUInt64LE(HASHED_BYTES) !== hash) return undefined;
  const version = header.readUInt8(4);
  if (version !== VERSION) {
    const message = `the record has version ${String(version)} of a newer release: upgrade`;
    throw new RawstorError("RAWSTOR_KEY", message);
  }
  return {
    offset,
    encoding: header.readUInt8(5),
    storedBytes: header.readUInt32LE(8),
    bytes: header.readUInt32LE(12),
    hash: header.readBigUInt64LE(16),
  };
}

function headerHashOf(volumeId: string, offset: number, header: Uint8Array): bigint {
  const position = Buffer.from(`${String(offset)} ${volumeId}`);
  return xxh3(Buffer.concat([header.subarray(0, HASHED_BYTES), position]));
}
