// A chunk's hash and its GCM tag cover all its bytes, so they cannot verify a range. A large chunk
// is therefore followed by a table with a digest for each slice of its stored bytes:
//
//   table   = encode(content), XXH3 of that
//   content = the chunk's XXH3, the salts with which the chunk begins, the digests
//
// The chunk's hash ties the table to the place, so a stale copy cannot pass. The codec encrypts the
// table of an encrypted chunk, whose digests are SHA-256, so a range is authenticated as well.
// The chunk itself is unchanged, and a reader may ignore the table. A compressed chunk has none,
// because a zstd frame can be decoded only from its start.
import { hash as hashOf } from "node:crypto";

import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";

import { RawstorError } from "../errors.ts";
import { headerBytesOf, type ChunkCodec, type StoredChunk } from "./chunk-codec.ts";

/** A chunk up to this size has no table, and a range must save this much to be worth two reads. */
const SAVING_BYTES_MIN = 64 * 1024;
/** The table of such a chunk is smaller than a block, so the codec never compresses it. */
const CHUNK_BYTES_MAX = 2 ** 20;
const HASH_BYTES = 8;

/** The bytes of a chunk from `start` up to, but not including, `end`. */
export interface ChunkRange {
  readonly start: number;
  readonly end: number;
}

/** Reads any bytes of one copy of a volume, unverified. */
export type ReadBytes = (offset: number, lengthBytes: number) => Promise<Uint8Array>;

interface Slicing {
  readonly sliceBytes: number;
  readonly digestBytes: number;
  readonly writeDigest: (slice: Uint8Array, into: Buffer, at: number) => void;
}

const PLAIN: Slicing = {
  sliceBytes: 4096,
  digestBytes: HASH_BYTES,
  writeDigest: (slice, into, at) => into.writeBigUInt64BE(xxh3Direct(slice), at),
};
const ENCRYPTED: Slicing = {
  sliceBytes: 8192,
  digestBytes: 16,
  writeDigest: (slice, into, at) => hashOf("sha256", slice, "buffer").copy(into, at, 0, 16),
};

/** The table to store directly behind the chunk, or undefined if the chunk gets none. */
export async function encodeSliceTable(
  codec: ChunkCodec,
  stored: Uint8Array,
  { bytes, hash, encoding }: Pick<StoredChunk, "bytes" | "hash" | "encoding">,
): Promise<Uint8Array | undefined> {
  const headerBytes = headerBytesOf(encoding);
  if (headerBytes === undefined) return undefined;
  if (bytes <= SAVING_BYTES_MIN || bytes > CHUNK_BYTES_MAX) return undefined;
  const digests = digestsOf(stored, slicingOf(headerBytes));
  const content = Buffer.concat([encodeHash(hash), stored.subarray(0, headerBytes), digests]);
  const { stored: encoded } = await codec.encode(content);
  return Buffer.concat([encoded, encodeHash(xxh3Direct(encoded))]);
}

/** Whether {@link readSlices} can serve the range, and for less than the whole chunk costs. */
export function isWorthSlicing(place: StoredChunk, { start, end }: ChunkRange): boolean {
  const hasTable = place.tableBytes !== undefined && headerBytesOf(place.encoding) !== undefined;
  return hasTable && place.bytes - (end - start) >= SAVING_BYTES_MIN;
}

/**
 * A verified range that {@link isWorthSlicing} has accepted, from two concurrent reads. Rejects
 * with RAWSTOR_DAMAGED, RAWSTOR_KEY, or as `read` does. The whole chunk may still be readable then.
 */
export async function readSlices(
  codec: ChunkCodec,
  read: ReadBytes,
  place: StoredChunk,
  { start, end }: ChunkRange,
): Promise<Uint8Array> {
  const headerBytes = headerBytesOf(place.encoding) ?? 0;
  const slicing = slicingOf(headerBytes);
  const { sliceBytes, digestBytes } = slicing;
  const first = Math.floor((headerBytes + start) / sliceBytes);
  const after = Math.ceil((headerBytes + end) / sliceBytes);
  const [from, to] = [first * sliceBytes, Math.min(after * sliceBytes, place.storedBytes)];
  const [slices, table] = await Promise.all([
    read(place.offset + from, to - from),
    read(place.offset + place.storedBytes, place.tableBytes ?? 0),
  ]);
  const { header, digests } = await decodeTable(codec, table, place, headerBytes);
  const expected = digests.subarray(first * digestBytes, after * digestBytes);
  if (!digestsOf(slices, slicing).equals(expected)) throw damaged("does not match the bytes");
  const wanted = slices.subarray(headerBytes + start - from, headerBytes + end - from);
  return headerBytes === 0 ? wanted : await codec.decryptAt(place.encoding, header, wanted, start);
}

async function decodeTable(
  codec: ChunkCodec,
  table: Uint8Array,
  { hash, encoding, storedBytes }: StoredChunk,
  headerBytes: number,
): Promise<{ header: Uint8Array; digests: Uint8Array }> {
  const encoded = table.subarray(0, -HASH_BYTES);
  if (!encodeHash(xxh3Direct(encoded)).equals(table.subarray(-HASH_BYTES)))
    throw damaged("is damaged");
  const { sliceBytes, digestBytes } = slicingOf(headerBytes);
  const digestsAt = HASH_BYTES + headerBytes;
  const bytes = digestsAt + Math.ceil(storedBytes / sliceBytes) * digestBytes;
  const content = await codec.decode(encoded, { bytes, encoding });
  if (!encodeHash(hash).equals(content.subarray(0, HASH_BYTES))) {
    throw damaged("belongs to another chunk");
  }
  return { header: content.subarray(HASH_BYTES, digestsAt), digests: content.subarray(digestsAt) };
}

function slicingOf(headerBytes: number): Slicing {
  return headerBytes === 0 ? PLAIN : ENCRYPTED;
}

function digestsOf(bytes: Uint8Array, { sliceBytes, digestBytes, writeDigest }: Slicing): Buffer {
  const count = Math.ceil(bytes.byteLength / sliceBytes);
  const digests = Buffer.allocUnsafe(count * digestBytes);
  for (let at = 0; at < count; at += 1) {
    writeDigest(bytes.subarray(at * sliceBytes, (at + 1) * sliceBytes), digests, at * digestBytes);
  }
  return digests;
}

function encodeHash(hash: bigint): Buffer {
  const bytes = Buffer.allocUnsafe(HASH_BYTES);
  bytes.writeBigUInt64BE(hash);
  return bytes;
}

function damaged(problem: string): RawstorError {
  return new RawstorError("RAWSTOR_DAMAGED", `the chunk's slice table ${problem}`);
}
