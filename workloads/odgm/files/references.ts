// Finds the blobs that the entries of a collection reference, by ordinary strong reads. Any failure
// ends the scan, so an entry that cannot be read never counts as absent. It searches all entries,
// because a key that was renamed or got another type still holds its blob names.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import type { Clock } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  ListObjectsRequestSchema,
  ListValuesRequestSchema,
  ObjectMetaEnvelopeSchema,
  SingleKeyRequestSchema,
  ValueEnvelopeSchema,
} from "#api/gen/oprc-data_pb.ts";
import { blobNamesIn } from "#api/workload/oaas/classes/files.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import type { Scan } from "./unused-blobs.ts";

/** The class whose objects are scanned for references. */
export interface ScannedClass {
  readonly cls: string;
  /** The partitions to list; only 0 for a Hashed class, whose listing covers all. */
  readonly partitions: readonly number[];
  /** The File keys that are not Public. */
  readonly closedKeys: readonly string[];
  /** Makes a strong read as the class itself, and resolves to its responses. */
  readonly read: (method: Method, request: Uint8Array) => Promise<readonly Uint8Array[]>;
}

/** The maximum number of files in one scan. Each takes about 40 bytes of memory. */
export const SCANNED_FILES_MAX = 2_000_000;
const PAGE = 500;

/**
 * Returns 52 of the random bits of a blob's name. A collision only keeps an unused blob, which is
 * safe.
 */
function fingerprintOf(name: string): number {
  return Number.parseInt(name.slice(-13), 16);
}

/** Scans the whole class. Rejects if a read fails, or if it has too many files. */
export async function scanReferences(
  scanned: ScannedClass,
  clock: Pick<Clock, "nowMs">,
): Promise<Scan> {
  const startedAtMs = clock.nowMs();
  const used = new Set<number>();
  let objects = 0;
  for await (const object of objectsOf(scanned)) {
    objects += 1;
    for await (const name of namesIn(scanned, object)) {
      used.add(fingerprintOf(name));
      if (used.size <= SCANNED_FILES_MAX) continue;
      throw new Error(`the class has more than ${SCANNED_FILES_MAX} files`);
    }
  }
  const isUsed = (name: string): boolean => used.has(fingerprintOf(name));
  return { startedAtMs, endedAtMs: clock.nowMs(), objects, isUsed };
}

interface Place {
  readonly partitionId: number;
  readonly objectId: string;
}

async function* objectsOf({ cls, partitions, read }: ScannedClass): AsyncGenerator<Place> {
  for (const partitionId of partitions) {
    let cursor: Uint8Array | undefined;
    do {
      const page = { clsId: cls, partitionId, limit: PAGE, ...(cursor && { cursor }) };
      const request = encoded(ListObjectsRequestSchema, page);
      const responses = await read(Method.LIST_OBJECTS, request);
      const items = responses
        .filter(({ byteLength }) => byteLength > 0)
        .map((response) => fromBinary(ObjectMetaEnvelopeSchema, response));
      yield* items.map(({ objectId }) => ({ partitionId, objectId }));
      cursor = items.at(-1)?.nextCursor;
    } while (cursor !== undefined && cursor.byteLength > 0);
  }
}

async function* namesIn(
  { cls: clsId, closedKeys, read }: ScannedClass,
  place: Place,
): AsyncGenerator<string> {
  // A listing silently omits forbidden entries, but a read of one entry is refused.
  for (const key of closedKeys) {
    const request = create(SingleKeyRequestSchema, { clsId, ...place, key });
    await read(Method.GET_VALUE, toBinary(SingleKeyRequestSchema, request));
  }
  let cursor: Uint8Array | undefined;
  do {
    const page = { clsId, ...place, limit: PAGE, ...(cursor && { cursor }) };
    const request = encoded(ListValuesRequestSchema, page);
    const entries = (await read(Method.LIST_VALUES, request))
      .filter(({ byteLength }) => byteLength > 0)
      .map((response) => fromBinary(ValueEnvelopeSchema, response));
    for (const { value } of entries) {
      yield* blobNamesIn(Buffer.from(value?.data ?? []).toString("latin1"));
    }
    cursor = entries.at(-1)?.nextCursor;
  } while (cursor !== undefined && cursor.byteLength > 0);
}
