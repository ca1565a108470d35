// Finds the blobs that the entries of a collection name, by ordinary strong reads. Any failure ends
// the scan, so an entry that cannot be read never counts as absent.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import type { Clock } from "#api/base/index.ts";
import { utf8Decode } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  ListObjectsRequestSchema,
  ObjectMetaEnvelopeSchema,
  SingleKeyRequestSchema,
  ValueResponseSchema,
} from "#api/gen/oprc-data_pb.ts";
import { blobNameIn } from "#api/workload/files.ts";

import type { Scan } from "./unused-blobs.ts";

/** What is scanned. */
export interface ScannedClass {
  readonly cls: string;
  /** The partitions to list; only 0 for a Hashed class, whose listing covers all. */
  readonly partitions: readonly number[];
  /** The File keys. */
  readonly keys: readonly string[];
  /** Makes a strong read as the class itself, and resolves to its responses. */
  readonly read: (method: Method, request: Uint8Array) => Promise<readonly Uint8Array[]>;
}

/** Bounds the memory of a scan, at about 40 bytes each. */
export const SCANNED_FILES_MAX = 2_000_000;
const PAGE = 500;

/** 52 of a name's random bits. Two names that share them keep each other's blob, which is safe. */
function fingerprintOf(name: string): number {
  return Number.parseInt(name.slice(-13), 16);
}

/** Scans the whole class. Rejects if a read fails, or if it has too many files. */
export async function scanReferences(scanned: ScannedClass, clock: Clock): Promise<Scan> {
  const startedAtMs = clock.nowMs();
  const used = new Set<number>();
  let objects = 0;
  for await (const object of objectsOf(scanned)) {
    objects += 1;
    const names = await Promise.all(scanned.keys.map((key) => nameIn(scanned, object, key)));
    for (const name of names) if (name !== undefined) used.add(fingerprintOf(name));
    if (used.size > SCANNED_FILES_MAX) {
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
      const request = toBinary(ListObjectsRequestSchema, create(ListObjectsRequestSchema, page));
      const responses = await read(Method.LIST_OBJECTS, request);
      const items = responses
        .filter(({ byteLength }) => byteLength > 0)
        .map((response) => fromBinary(ObjectMetaEnvelopeSchema, response));
      yield* items.map(({ objectId }) => ({ partitionId, objectId }));
      cursor = items.at(-1)?.nextCursor;
    } while (cursor !== undefined && cursor.byteLength > 0);
  }
}

async function nameIn(
  { cls, read }: ScannedClass,
  place: Place,
  key: string,
): Promise<string | undefined> {
  const request = create(SingleKeyRequestSchema, { clsId: cls, ...place, key });
  const [response] = await read(Method.GET_VALUE, toBinary(SingleKeyRequestSchema, request));
  const data = response && fromBinary(ValueResponseSchema, response).value?.data;
  return data && blobNameIn(utf8Decode(data) ?? "");
}
