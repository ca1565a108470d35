// The index entries of objects, uploads and parts. Objects and parts are numerous, so they are
// stored as arrays without field names. Each entry names a segment only once, however many of its
// chunks that segment holds.
import { assert } from "#api/base/index.ts";
import { type Codec, packedCodec, VERSIONS_FORMAT } from "./codec.ts";

/**
 * A piece of an object's body and its location. It serves as the `ChunkPlace` of the segments'
 * interface.
 */
export interface Chunk {
  readonly segment: { readonly name: string; readonly id: string };
  readonly offset: number;
  readonly storedBytes: number;
  /** The number of bytes that the chunk contributes to the body. */
  readonly bytes: number;
  readonly hash: bigint;
  readonly encoding: number;
  /** The length of the slice table behind the stored bytes, if the chunk has one. */
  readonly tableBytes?: number | undefined;
}

/** Headers that are stored with an object and returned with it, such as content-type. */
export type ObjectHeaders = readonly (readonly [name: string, value: string])[];

/** The tags of an object, with distinct keys. An entry without tags decodes to undefined. */
export type ObjectTags = readonly (readonly [key: string, value: string])[];

/** Whether a checksum covers an object's bytes or the checksums of its parts. */
export type ChecksumType = "FULL_OBJECT" | "COMPOSITE";

/** A checksum as the protocol writes it. The store does not interpret it. */
export interface StoredChecksum {
  readonly algorithm: string;
  readonly type: ChecksumType;
  readonly value: string;
}

/** `count` parts with consecutive numbers from `first`, each of `sizeBytes`. */
export type PartRun = readonly [first: number, count: number, sizeBytes: number];

/** Where an object's chunks are listed. */
export type Content =
  | { readonly kind: "chunks"; readonly chunks: readonly Chunk[] }
  | {
      readonly kind: "parts";
      /** The id in the keys of the part entries. */
      readonly uploadId: string;
      /**
       * Whether the object came from a multipart upload. It is false for a single PUT whose list of
       * chunks is too long for the object's entry.
       */
      readonly multipart: boolean;
      /** The parts that the object consists of, in order. Other parts of that id are garbage. */
      readonly runs: readonly PartRun[];
    };

/** The index entry of an object. */
export interface ObjectEntry {
  /**
   * A random id that changes whenever the object's bytes do. Compaction and changes of headers keep
   * it.
   */
  readonly version: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly etag: string;
  readonly checksum?: StoredChecksum | undefined;
  readonly headers: ObjectHeaders;
  readonly tags?: ObjectTags | undefined;
  readonly content: Content;
  /**
   * Set if the entry is only a summary for listings, without headers, tags and chunks. The object
   * is then the version in this slot.
   */
  readonly slot?: string | undefined;
}

/** A part of an open upload or of an object. It names the key, so that its owner can be found. */
export interface PartEntry {
  readonly bucketId: string;
  readonly key: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly etag: string;
  readonly checksum?: StoredChecksum | undefined;
  readonly chunks: readonly Chunk[];
}

/** An open upload. It never changes. */
export interface UploadEntry {
  readonly createdMs: number;
  readonly headers: ObjectHeaders;
  readonly tags?: ObjectTags | undefined;
  readonly checksum?: { readonly algorithm: string; readonly type: ChecksumType } | undefined;
}

/**
 * Tags are a third element of a last header, which states their number. A gateway of a release
 * without tags would drop a field of their own. It keeps this one when it compacts or copies an
 * object or completes an upload, and serves only the number.
 */
type PackedHeaders = readonly (readonly [name: string, value: string, tags?: ObjectTags])[];
type PackedUpload = Omit<UploadEntry, "headers" | "tags"> & { readonly headers: PackedHeaders };
type PackedChecksum = readonly [algorithm: string, type: ChecksumType, value: string] | null;
type PackedChunks = readonly [
  segments: readonly (readonly [name: string, id: string])[],
  chunks: readonly (readonly [
    segment: number,
    offset: number,
    storedBytes: number,
    bytes: number,
    hash: string,
    encoding: number,
    // Older releases ignore this, and drop it when they rewrite the entry.
    tableBytes?: number,
  ])[],
];
type PackedContent =
  | readonly ["c", PackedChunks]
  | readonly ["p", uploadId: string, multipart: boolean, runs: readonly PartRun[]];
/** The stored form of an object. */
export type PackedObject = readonly [
  version: string,
  sizeBytes: number,
  modifiedMs: number,
  etag: string,
  checksum: PackedChecksum,
  headers: PackedHeaders,
  content: PackedContent,
  slot?: string,
];
type PackedPart = readonly [
  bucketId: string,
  key: string,
  sizeBytes: number,
  modifiedMs: number,
  etag: string,
  checksum: PackedChecksum,
  chunks: PackedChunks,
];

/** The codec of the value under `objectKey`. */
export const OBJECT: Codec<ObjectEntry> = packedCodec(
  "object",
  packObject,
  unpackObject,
  ({ slot }) => (slot === undefined ? 1 : VERSIONS_FORMAT),
);

/** Converts an object to its stored form. */
export function packObject(object: ObjectEntry): PackedObject {
  const { version, sizeBytes, modifiedMs, etag, checksum, headers, tags, content, slot } = object;
  const packed: PackedContent =
    content.kind === "chunks"
      ? ["c", packChunks(content.chunks)]
      : ["p", content.uploadId, content.multipart, content.runs];
  const fields = [
    version,
    sizeBytes,
    modifiedMs,
    etag,
    packChecksum(checksum),
    packHeaders(headers, tags),
    packed,
  ] as const;
  return slot === undefined ? fields : [...fields, slot];
}

/** The inverse of {@link packObject}. */
export function unpackObject(packed: PackedObject): ObjectEntry {
  const [version, sizeBytes, modifiedMs, etag, checksum, headers, content, slot] = packed;
  return {
    version,
    sizeBytes,
    modifiedMs,
    etag,
    checksum: unpackChecksum(checksum),
    ...unpackHeaders(headers),
    content:
      content[0] === "c"
        ? { kind: "chunks", chunks: unpackChunks(content[1]) }
        : { kind: "parts", uploadId: content[1], multipart: content[2], runs: content[3] },
    slot,
  };
}

/** The codec of the value under `partKey`. */
export const PART: Codec<PartEntry> = packedCodec<PartEntry, PackedPart>(
  "part",
  ({ bucketId, key, sizeBytes, modifiedMs, etag, checksum, chunks }) => [
    bucketId,
    key,
    sizeBytes,
    modifiedMs,
    etag,
    packChecksum(checksum),
    packChunks(chunks),
  ],
  ([bucketId, key, sizeBytes, modifiedMs, etag, checksum, chunks]) => ({
    bucketId,
    key,
    sizeBytes,
    modifiedMs,
    etag,
    checksum: unpackChecksum(checksum),
    chunks: unpackChunks(chunks),
  }),
);

/** The codec of the value under `uploadKey`. */
export const UPLOAD: Codec<UploadEntry> = packedCodec<UploadEntry, PackedUpload>(
  "upload",
  ({ createdMs, headers, tags, checksum }) => ({
    createdMs,
    headers: packHeaders(headers, tags),
    checksum,
  }),
  (packed) => ({ ...packed, ...unpackHeaders(packed.headers) }),
);

/** The same object with other chunks, for compaction. */
export function objectWithChunks(object: ObjectEntry, chunks: readonly Chunk[]): ObjectEntry {
  return { ...object, content: { kind: "chunks", chunks } };
}

/** The same part with other chunks, for compaction. */
export function partWithChunks(part: PartEntry, chunks: readonly Chunk[]): PartEntry {
  const { bucketId, key, sizeBytes, modifiedMs, etag, checksum } = part;
  return { bucketId, key, sizeBytes, modifiedMs, etag, checksum, chunks };
}

/** Whether the object consists of this part, among others. */
export function needsPart(object: ObjectEntry, uploadId: string, number: number): boolean {
  const { content } = object;
  if (content.kind !== "parts" || content.uploadId !== uploadId) return false;
  return content.runs.some(([first, count]) => number >= first && number < first + count);
}

function packHeaders(headers: ObjectHeaders, tags: ObjectTags = []): PackedHeaders {
  if (tags.length === 0) return headers;
  return [...headers, ["x-amz-tagging-count", String(tags.length), tags]];
}

function unpackHeaders(packed: PackedHeaders): Pick<ObjectEntry, "headers" | "tags"> {
  const tags = packed.at(-1)?.[2];
  return { headers: (tags === undefined ? packed : packed.slice(0, -1)) as ObjectHeaders, tags };
}

function packChecksum(checksum: StoredChecksum | undefined): PackedChecksum {
  return checksum === undefined ? null : [checksum.algorithm, checksum.type, checksum.value];
}

function unpackChecksum(packed: PackedChecksum): StoredChecksum | undefined {
  return packed === null ? undefined : { algorithm: packed[0], type: packed[1], value: packed[2] };
}

function packChunks(chunks: readonly Chunk[]): PackedChunks {
  const segments: (readonly [string, string])[] = [];
  const packed = chunks.map((chunk) => {
    const { segment, offset, storedBytes, bytes, hash, encoding, tableBytes } = chunk;
    let at = segments.findLastIndex(([name]) => name === segment.name);
    if (at < 0) at = segments.push([segment.name, segment.id]) - 1;
    const fields = [at, offset, storedBytes, bytes, hash.toString(16), encoding] as const;
    return tableBytes === undefined ? fields : ([...fields, tableBytes] as const);
  });
  return [segments, packed];
}

function unpackChunks([names, chunks]: PackedChunks): Chunk[] {
  const segments = names.map(([name, id]) => ({ name, id }));
  return chunks.map(([at, offset, storedBytes, bytes, hash, encoding, tableBytes]) => {
    const segment = segments[at];
    assert(segment !== undefined, "a chunk names a segment of its entry");
    return { segment, offset, storedBytes, bytes, hash: BigInt(`0x${hash}`), encoding, tableBytes };
  });
}
