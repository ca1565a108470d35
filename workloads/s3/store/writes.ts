// PUT, DELETE, and changes of headers and tags. An unconditional PUT or DELETE is one commit and
// reads nothing: the chunks and parts of the replaced object are left to the sweeper.
import {
  type Content,
  OBJECT,
  type ObjectEntry,
  type ObjectHeaders,
  objectKey,
  type ObjectTags,
  PART,
  partKey,
  UPLOAD_ID_LENGTH,
} from "#workloads/core/s3/layout/entries.ts";

import type { IndexEntry } from "../index/port.ts";
import { storeBody, type StoredBody } from "./body.ts";
import { type Context, randomHex } from "./context.ts";
import type {
  Body,
  Bucket,
  ObjectInfo,
  OpenObject,
  PutOptions,
  Refusal,
  WriteConditions,
} from "./object-store.ts";
import { planPutParts, runsOf } from "./put-parts.ts";
import { infoOf, readObject } from "./reads.ts";
import { conditionRefusal, headersRefusal, isRefusal, keyRefusal } from "./refusals.ts";
import { guardObject, transact, type Writing } from "./transaction.ts";

const VERSION_LENGTH = 16;
/** Deletes of one request that run at a time, and so share a commit. */
const DELETES_IN_FLIGHT = 250;

/** A new value for `ObjectEntry.version`. */
export function newVersion({ rng }: Context): string {
  return randomHex(rng, VERSION_LENGTH);
}

/** See `ObjectStore.put`. */
export async function putObject(
  writing: Writing,
  bucket: Bucket,
  key: string,
  body: Body,
  options: PutOptions,
): Promise<ObjectInfo | Refusal> {
  const { context } = writing;
  const { headers, conditions } = options;
  const first =
    keyRefusal(key) ??
    headersRefusal(headers) ??
    (await guardObject(writing, bucket, key, conditions));
  if (isRefusal(first)) return first;
  return storeBody(writing, bucket, body, {
    replacedBytes: async () => (await readObject(context, bucket, key))?.sizeBytes ?? 0,
    decide: async (stored, failed) => {
      const guard =
        failed === undefined ? first : await guardObject(writing, bucket, key, conditions);
      if (isRefusal(guard)) return guard;
      const { object, set } = entriesOf(context, bucket, key, options, stored);
      return { batch: { conditions: guard, set, remove: [] }, result: infoOf(key, object) };
    },
  });
}

function entriesOf(
  context: Context,
  bucket: Bucket,
  key: string,
  { headers, tags }: PutOptions,
  { chunks, sizeBytes, digests: { etag, checksum } }: StoredBody,
): { object: ObjectEntry; set: IndexEntry[] } {
  const [version, modifiedMs] = [newVersion(context), context.clock.nowMs()];
  const set: IndexEntry[] = [];
  let content: Content = { kind: "chunks", chunks };
  if (chunks.length > context.tuning.inlineChunks) {
    const uploadId = randomHex(context.rng, UPLOAD_ID_LENGTH);
    const parts = planPutParts(chunks, context.tuning);
    for (const part of parts) {
      const value = PART.encode({ ...part, bucketId: bucket.id, key, modifiedMs, etag });
      set.push({ key: partKey(uploadId, part.number), value });
    }
    content = { kind: "parts", uploadId, multipart: false, runs: runsOf(parts) };
  }
  const object = { version, sizeBytes, modifiedMs, etag, checksum, headers, tags, content };
  set.push({ key: objectKey(bucket.id, key), value: OBJECT.encode(object) });
  return { object, set };
}

/** See `ObjectStore.replaceHeaders`. */
export async function replaceHeaders(
  writing: Writing,
  bucket: Bucket,
  source: OpenObject,
  headers: ObjectHeaders,
  conditions: WriteConditions = {},
  newTags?: ObjectTags,
): Promise<ObjectInfo | Refusal> {
  const { index, clock } = writing.context;
  const { key: name, sizeBytes, etag, checksum } = source.info;
  const refusal = headersRefusal(headers) ?? conditionRefusal(conditions, etag);
  if (refusal !== undefined) return refusal;
  const key = objectKey(bucket.id, name);
  return transact(writing, bucket, async () => {
    const equals = await index.get(key);
    const current = equals === undefined ? undefined : OBJECT.decode(equals);
    const modifiedMs = clock.nowMs();
    const isCurrent = current?.version === source.version;
    const tags = newTags ?? (isCurrent ? current : source.info).tags;
    const result = { key: name, sizeBytes, modifiedMs, etag, checksum, headers, tags };
    if (!isCurrent) return { result };
    const value = OBJECT.encode({ ...current, modifiedMs, headers, tags });
    return { batch: { conditions: [{ key, equals }], set: [{ key, value }], remove: [] }, result };
  });
}

/** See `ObjectStore.replaceTags`. */
export async function replaceTags(
  writing: Writing,
  bucket: Bucket,
  name: string,
  tags: ObjectTags,
): Promise<Refusal | undefined> {
  const refusal = keyRefusal(name);
  if (refusal !== undefined) return refusal;
  const key = objectKey(bucket.id, name);
  return transact<undefined>(writing, bucket, async () => {
    const equals = await writing.context.index.get(key);
    if (equals === undefined) return { refused: "NoSuchKey", message: "the key does not exist" };
    const set = [{ key, value: OBJECT.encode({ ...OBJECT.decode(equals), tags }) }];
    return { batch: { conditions: [{ key, equals }], set, remove: [] }, result: undefined };
  });
}

/** See `ObjectStore.delete`. */
export async function deleteObject(
  writing: Writing,
  bucket: Bucket,
  key: string,
  conditions?: WriteConditions,
): Promise<Refusal | undefined> {
  const refusal =
    keyRefusal(key) ??
    (await transact(writing, bucket, async () => {
      const guard = await guardObject(writing, bucket, key, conditions);
      if (isRefusal(guard)) return guard.refused === "NoSuchKey" ? { result: undefined } : guard;
      const remove = [objectKey(bucket.id, key)];
      return { batch: { conditions: guard, set: [], remove }, result: undefined };
    }));
  if (refusal === undefined) writing.quotas.freed(bucket);
  return refusal;
}

/** See `ObjectStore.deleteMany`. */
export async function deleteObjects(
  writing: Writing,
  bucket: Bucket,
  keys: readonly { readonly key: string; readonly ifMatch?: string | undefined }[],
): Promise<(Refusal | undefined)[]> {
  const results: (Refusal | undefined)[] = [];
  for (let at = 0; at < keys.length; at += DELETES_IN_FLIGHT) {
    const deletes = keys
      .slice(at, at + DELETES_IN_FLIGHT)
      .map(({ key, ifMatch }) => deleteObject(writing, bucket, key, { ifMatch }));
    results.push(...(await Promise.all(deletes)));
  }
  return results;
}
