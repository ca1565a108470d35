// GET and HEAD. One read of the index fixes the version; a reader holds no lease on it. If a chunk
// cannot be read, its entry is read again, because compaction may have moved the chunk.
import { LRUCache } from "lru-cache";

import { assert } from "#api/base/index.ts";
import {
  type Chunk,
  type ObjectEntry,
  oldestSlot,
  PART,
  partKey,
  type PartRun,
  uploadTokenKey,
  type VersionEntry,
  versionIdOf,
} from "#workloads/core/s3/layout/entries.ts";

import { type ChunkRange, SegmentError } from "../segments/port.ts";
import { awaitedLater, type Context, failureOf } from "./context.ts";
import {
  type Bucket,
  type ObjectInfo,
  type OpenObject,
  StoreError,
  type VersionInfo,
} from "./object-store.ts";
import { keyRefusal, versionIdRefusal } from "./refusals.ts";
import { findVersion, type Found, readBelow, readSlot } from "./versions.ts";

/** The chunks of one entry. */
interface ChunkList {
  /** Replaced by the result of `reload`, so that later chunks are sought in their new places. */
  chunks: readonly Chunk[];
  /** The position of the first chunk within the object. */
  readonly start: number;
  /** Throws GONE if the entry no longer holds this version. */
  readonly reload: () => Promise<readonly Chunk[]>;
}

/** An opened object whose chunks are in part entries. */
interface PartSource {
  readonly uploadId: string;
  readonly multipart: boolean;
  readonly runs: readonly PartRun[];
  readonly version: string;
  readonly modifiedMs: number;
  /** Whether the opened version still exists. */
  readonly isCurrent: () => Promise<boolean>;
}

/** How often one chunk may move while it is being read. */
const MOVES_MAX = 4;
/** Enough for 40 to 60 GiB of objects. */
const CACHED_CHUNKS_MAX = 65_536;
/** The key and the segments of a cached part take about as much memory as this many chunks. */
const PART_OVERHEAD_CHUNKS = 3;

/**
 * The chunks of recently read parts, by the object's version. The bytes of a version never change,
 * so an entry cannot give outdated bytes. At worst it names a place that compaction has emptied.
 */
export type PartCache = LRUCache<string, readonly Chunk[]>;

/** An empty cache for one gateway. */
export function createPartCache(): PartCache {
  const sizeCalculation = (chunks: readonly Chunk[]): number =>
    chunks.length + PART_OVERHEAD_CHUNKS;
  return new LRUCache({ maxSize: CACHED_CHUNKS_MAX, sizeCalculation });
}

/** The metadata of an object for the HTTP front. */
export function infoOf(key: string, object: ObjectEntry, versionId?: string): ObjectInfo {
  const { sizeBytes, modifiedMs, etag, checksum, headers, tags } = object;
  return { key, versionId, sizeBytes, modifiedMs, etag, checksum, headers, tags };
}

/** The metadata of the version in a slot. */
export function versionInfoOf(key: string, slot: string, version: VersionEntry): VersionInfo {
  const { modifiedMs, replacedMs, object } = version;
  const [versionId, isLatest] = [versionIdOf(slot, version), replacedMs === undefined];
  return { key, versionId, isLatest, modifiedMs, object: object && infoOf(key, object, versionId) };
}

/** See `ObjectInfo.versionId`. */
export function idOf({ slot, version }: Found): string | undefined {
  return slot === undefined ? undefined : versionIdOf(slot, version);
}

/** Like `findVersion`, for any key and id that a client may send. */
export async function readVersion(
  { index }: Context,
  bucket: Bucket,
  key: string,
  versionId?: string,
): Promise<Found | undefined> {
  if ((keyRefusal(key) ?? versionIdRefusal(versionId)) !== undefined) return undefined;
  return findVersion(index, { bucketId: bucket.id, key }, versionId);
}

/** See `ObjectStore.findMarker`. */
export async function findMarker(
  context: Context,
  bucket: Bucket,
  key: string,
  versionId?: string,
): Promise<VersionInfo | undefined> {
  if (bucket.versioning === undefined || keyRefusal(key) !== undefined) return undefined;
  const found = await (versionId === undefined
    ? readBelow(context.index, { bucketId: bucket.id, key })
    : readVersion(context, bucket, key, versionId));
  if (found?.slot === undefined || found.version.object !== undefined) return undefined;
  return versionInfoOf(key, found.slot, found.version);
}

/** See `ObjectStore.open`. */
export async function openObject(
  context: Context,
  cache: PartCache,
  bucket: Bucket,
  key: string,
  versionId?: string,
): Promise<OpenObject | undefined> {
  const found = await readVersion(context, bucket, key, versionId);
  const object = found?.version.object;
  if (found === undefined || object === undefined) return undefined;
  const { version, content, sizeBytes, modifiedMs } = object;
  const reread = async (): Promise<ObjectEntry | undefined> => {
    const current = found.slot === undefined ? await readVersion(context, bucket, key) : undefined;
    if (current?.version.object?.version === version) return current.version.object;
    const slot = found.slot ?? oldestSlot(object);
    return (await readSlot(context.index, { bucketId: bucket.id, key }, slot))?.version.object;
  };
  const isCurrent = async (): Promise<boolean> => (await reread()) !== undefined;
  const reload = async (): Promise<readonly Chunk[]> => {
    const current = await reread();
    if (current?.content.kind !== "chunks") throw gone();
    return current.content.chunks;
  };
  return {
    info: infoOf(key, object, idOf(found)),
    version,
    parts: () =>
      content.kind === "parts" && content.multipart ? [...partsOf(content.runs)] : undefined,
    read: (start, end) => {
      assert(start >= 0 && start <= end && end <= sizeBytes, "the range is within the object");
      const lists =
        content.kind === "chunks"
          ? [{ chunks: content.chunks, start: 0, reload }]
          : partLists(context, cache, { ...content, version, modifiedMs, isCurrent }, start, end);
      return readRange(context, lists, start, end);
    },
  };
}

function* partsOf(runs: readonly PartRun[]): Generator<{ number: number; sizeBytes: number }> {
  for (const [first, count, sizeBytes] of runs) {
    for (let number = first; number < first + count; number += 1) yield { number, sizeBytes };
  }
}

/** The parts that overlap the range. Each is read when the reader gets near it. */
async function* partLists(
  context: Context,
  cache: PartCache,
  source: PartSource,
  start: number,
  end: number,
): AsyncGenerator<ChunkList> {
  for (const { number, sizeBytes, position } of partsWithin(source.runs, start, end)) {
    const key = `${source.version} ${source.uploadId} ${number}`;
    const reload = async (): Promise<readonly Chunk[]> => {
      const chunks = await readPart(context, source, number, sizeBytes);
      cache.set(key, chunks);
      return chunks;
    };
    yield { chunks: cache.get(key) ?? (await reload()), start: position, reload };
  }
}

function* partsWithin(
  runs: readonly PartRun[],
  start: number,
  end: number,
): Generator<{ number: number; sizeBytes: number; position: number }> {
  let runStart = 0;
  for (const [first, count, sizeBytes] of runs) {
    if (runStart >= end) return;
    if (sizeBytes === 0) continue;
    const after = Math.min(Math.ceil((end - runStart) / sizeBytes), count);
    for (let at = Math.max(Math.floor((start - runStart) / sizeBytes), 0); at < after; at += 1) {
      yield { number: first + at, sizeBytes, position: runStart + at * sizeBytes };
    }
    runStart += count * sizeBytes;
  }
}

async function readPart(
  { index }: Context,
  { uploadId, multipart, modifiedMs, isCurrent }: PartSource,
  number: number,
  sizeBytes: number,
): Promise<readonly Chunk[]> {
  const value = await index.get(partKey(uploadId, number));
  if (value === undefined) throw gone();
  const part = PART.decode(value);
  // A single PUT has no upload, so its parts never get other bytes.
  if (!multipart) return part.chunks;
  // A restore of the index can reopen the upload, whose parts can then change. A part also
  // looks newer than its object if the gateways' clocks differ, so the version decides.
  const mayDiffer =
    part.sizeBytes !== sizeBytes ||
    part.modifiedMs > modifiedMs ||
    (await index.get(uploadTokenKey(uploadId))) !== undefined;
  if (mayDiffer && !(await isCurrent())) throw gone();
  return part.chunks;
}

async function* readRange(
  context: Context,
  lists: Iterable<ChunkList> | AsyncIterable<ChunkList>,
  start: number,
  end: number,
): AsyncGenerator<Uint8Array> {
  if (start === end) return;
  const ahead: Promise<Uint8Array>[] = [];
  let missing = end - start;
  try {
    for await (const list of lists) {
      for (const { at, from, to } of cutsOf(list, start, end)) {
        missing -= to - from;
        const read = readChunk(context, list, at, { start: from, end: to });
        const isAhead = ahead.push(awaitedLater(read)) >= context.tuning.chunksInFlight;
        yield* ahead.splice(0, isAhead ? 1 : 0);
      }
    }
    if (missing !== 0) throw new StoreError("DAMAGED", "the object's chunks do not match its size");
    for (let next = ahead.shift(); next !== undefined; next = ahead.shift()) yield await next;
  } catch (cause: unknown) {
    throw failureOf(cause);
  }
}

/** Which bytes of which chunks of the list lie within the range. */
function* cutsOf(
  list: ChunkList,
  start: number,
  end: number,
): Generator<{ at: number; from: number; to: number }> {
  let position = list.start;
  for (const [at, { bytes }] of list.chunks.entries()) {
    if (position >= end) return;
    const [from, to] = [Math.max(start - position, 0), Math.min(end - position, bytes)];
    if (from < to) yield { at, from, to };
    position += bytes;
  }
}

async function readChunk(
  { segments }: Context,
  list: ChunkList,
  at: number,
  range: ChunkRange,
): Promise<Uint8Array> {
  for (let moves = 0; ; moves += 1) {
    const chunk = list.chunks[at];
    assert(chunk !== undefined, "compaction keeps the boundaries of chunks");
    try {
      return await segments.readRange(chunk.segment, chunk, range);
    } catch (cause: unknown) {
      if (!(cause instanceof SegmentError) || moves === MOVES_MAX) throw cause;
      list.chunks = await list.reload();
      if (list.chunks[at]?.segment.name === chunk.segment.name) throw cause;
    }
  }
}

function gone(): StoreError {
  return new StoreError("GONE", "the object was replaced or deleted while it was being read");
}
