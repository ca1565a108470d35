// PUT, DELETE, and changes of headers and tags. Without versioning, an unconditional PUT or DELETE is
// one commit and reads nothing: the chunks and parts of the replaced object are left to the sweeper.
import {
  type Content,
  NULL_VERSION,
  OBJECT,
  type ObjectEntry,
  type ObjectHeaders,
  objectKey,
  type ObjectTags,
  PART,
  partKey,
  UPLOAD_ID_LENGTH,
} from "#workloads/core/s3/layout/entries.ts";

import { type IndexBatch, type IndexEntry, joinBatches } from "../index/port.ts";
import { storeBody, type StoredBody } from "./body.ts";
import { type Context, contended, randomHex } from "./context.ts";
import type {
  Body,
  Bucket,
  Deleted,
  Deletion,
  ObjectInfo,
  OpenObject,
  PutOptions,
  Refusal,
  WriteConditions,
} from "./object-store.ts";
import { planPutParts, runsOf } from "./put-parts.ts";
import { idOf, infoOf, readVersion } from "./reads.ts";
import {
  conditionRefusal,
  headersRefusal,
  isRefusal,
  keyRefusal,
  protectionRefusal,
  versionIdRefusal,
} from "./refusals.ts";
import { type Decide, type Decision, guardObject, transact, type Writing } from "./transaction.ts";
import { entryWith, planAddition, planRemoval } from "./versions.ts";

const VERSION_LENGTH = 16;
/** Deletes of one request that run at a time, and so share a commit. */
const DELETES_IN_FLIGHT = 250;

/** A new value for `ObjectEntry.version`. */
export function newVersion({ rng }: Context): string {
  return randomHex(rng, VERSION_LENGTH);
}

/** Plans the batch that makes an object current, or without one deletes the key. */
export async function planWrite(
  context: Context,
  bucket: Bucket,
  name: string,
  object: ObjectEntry | undefined,
): Promise<{ readonly batch: IndexBatch; readonly versionId?: string } | Refusal> {
  const { id: bucketId, versioning } = bucket;
  if (versioning === undefined) {
    const key = objectKey(bucketId, name);
    const set = object === undefined ? [] : [{ key, value: OBJECT.encode(object) }];
    return { batch: { conditions: [], set, remove: object === undefined ? [key] : [] } };
  }
  const added = await planAddition(context, { bucketId, key: name }, versioning, object);
  const action = "replace the null version, as a write does while versioning is suspended";
  return (added.destroys ? protectionRefusal(bucket, action) : undefined) ?? added;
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
    key,
    replacedBytes: async () => {
      if (bucket.versioning === "Enabled") return 0;
      const found = await readVersion(context, bucket, key, bucket.versioning && NULL_VERSION);
      return found?.version.object?.sizeBytes ?? 0;
    },
    decide: async (stored, failed, current) => {
      const guard =
        failed === undefined ? first : await guardObject(writing, bucket, key, conditions);
      if (isRefusal(guard)) return guard;
      const { object, set } = entriesOf(context, bucket, key, options, stored);
      const plan = await planWrite(context, current, key, object);
      if (isRefusal(plan)) return plan;
      const batch = joinBatches(plan.batch, { conditions: guard, set });
      return { batch, result: infoOf(key, object, plan.versionId) };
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
  return transact(writing, bucket, async (_failed, { versioning }) => {
    const equals = await index.get(key);
    const current = equals === undefined ? undefined : OBJECT.decode(equals);
    if (versioning !== undefined || current?.slot !== undefined) {
      throw contended("the bucket's versioning");
    }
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
  key: string,
  tags: ObjectTags,
  versionId?: string,
): Promise<ObjectInfo | Refusal> {
  const refusal = keyRefusal(key) ?? versionIdRefusal(versionId);
  if (refusal !== undefined) return refusal;
  return transact<ObjectInfo>(writing, bucket, async (_failed, current) => {
    const found = await readVersion(writing.context, bucket, key, versionId);
    if (found === undefined) {
      return versionId === undefined
        ? { refused: "NoSuchKey", message: "the key does not exist" }
        : { refused: "NoSuchVersion", message: "the key has no version with this id" };
    }
    const {
      version: { object },
      entry,
    } = found;
    if (object === undefined) {
      return { refused: "MethodNotAllowed", message: "a delete marker has no tags" };
    }
    const kept = new Map(tags);
    const losesTags = object.tags?.some(([name, value]) => kept.get(name) !== value) === true;
    const denied = losesTags ? protectionRefusal(current, "change or remove a tag") : undefined;
    const tagged = { ...object, tags };
    const conditions = [{ key: entry.key, equals: entry.value }];
    const batch = { conditions, set: [entryWith(found, tagged)], remove: [] };
    return denied ?? { batch, result: infoOf(key, tagged, idOf(found)) };
  });
}

/** See `ObjectStore.delete`. */
export async function deleteObject(
  writing: Writing,
  bucket: Bucket,
  key: string,
  conditions: WriteConditions = {},
  versionId?: string,
): Promise<Deleted | Refusal | undefined> {
  const refusal = keyRefusal(key) ?? versionIdRefusal(versionId);
  if (refusal !== undefined) return refusal;
  const decide: Decide<Deleted | undefined> = async (_failed, current) => {
    // Without versioning, the null version is the object.
    const isPlain = current.versioning === undefined && versionId === NULL_VERSION;
    if (versionId !== undefined && !isPlain) {
      return decideRemoval(writing.context, current, { key, versionId }, conditions);
    }
    const guard = await guardObject(writing, bucket, key, conditions);
    if (isRefusal(guard)) return guard.refused === "NoSuchKey" ? { result: undefined } : guard;
    const plan = await planWrite(writing.context, current, key, undefined);
    if (isRefusal(plan)) return plan;
    const result =
      plan.versionId === undefined ? undefined : { versionId: plan.versionId, isMarker: true };
    return { batch: joinBatches(plan.batch, { conditions: guard }), result };
  };
  const result = await transact(writing, bucket, decide, versionId === undefined ? key : undefined);
  if (!isRefusal(result)) writing.quotas.freed(bucket);
  return result;
}

async function decideRemoval(
  context: Context,
  bucket: Bucket,
  { key, versionId }: { readonly key: string; readonly versionId: string },
  conditions: WriteConditions,
): Promise<Decision<Deleted> | Refusal> {
  const denied = protectionRefusal(bucket, "delete a version");
  if (denied !== undefined) return denied;
  const found = await readVersion(context, bucket, key, versionId);
  if (found === undefined) return { result: { versionId, isMarker: false } };
  const { object } = found.version;
  const refusal = conditionRefusal(conditions, object?.etag ?? "");
  if (refusal !== undefined) return refusal;
  const batch = await planRemoval(context.index, { bucketId: bucket.id, key }, found);
  return { batch, result: { versionId, isMarker: object === undefined } };
}

/** See `ObjectStore.deleteMany`. */
export async function deleteObjects(
  writing: Writing,
  bucket: Bucket,
  keys: readonly Deletion[],
): Promise<(Deleted | Refusal | undefined)[]> {
  const results: (Deleted | Refusal | undefined)[] = [];
  for (let at = 0; at < keys.length; at += DELETES_IN_FLIGHT) {
    const deletes = keys
      .slice(at, at + DELETES_IN_FLIGHT)
      .map(({ key, ifMatch, versionId }) =>
        deleteObject(writing, bucket, key, { ifMatch }, versionId),
      );
    results.push(...(await Promise.all(deletes)));
  }
  return results;
}
