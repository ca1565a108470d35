// Multipart uploads. Parts stay in their own entries, also after Complete. Every part rewrites the
// upload's token and Complete is conditional on it, so an object consists of exactly the parts that
// Complete checked. Parts that no upload or object needs are left to the sweeper.
import {
  type ObjectEntry,
  parsePartKey,
  PART,
  partKey,
  partPrefix,
  TOKEN,
  UPLOAD,
  UPLOAD_ID_LENGTH,
  uploadKey,
  uploadTokenKey,
} from "#workloads/core/s3/layout/entries.ts";

import { type IndexCondition, type IndexEntry, joinBatches } from "../index/port.ts";
import { storeBody } from "./body.ts";
import { type Context, randomHex } from "./context.ts";
import { STORE_LIMITS } from "./object-store.ts";
import type {
  Body,
  Bucket,
  CompleteRequest,
  ObjectInfo,
  PartInfo,
  Refusal,
  UploadInfo,
  UploadRef,
  UploadSettings,
} from "./object-store.ts";
import { runsOf } from "./put-parts.ts";
import { idOf, infoOf, readVersion } from "./reads.ts";
import { headersRefusal, isRefusal, keyRefusal, NO_UPLOAD } from "./refusals.ts";
import { scanAll } from "./scan.ts";
import { type Decide, type Decision, guardObject, transact, type Writing } from "./transaction.ts";
import { newVersion, planWrite } from "./writes.ts";

/** An id starts with the time, so that the uploads of one key sort by age. */
const ID_TIME_LENGTH = 12;
const UPLOAD_ID = new RegExp(`^[0-9a-f]{${UPLOAD_ID_LENGTH}}$`, "u");

/** An open upload, and the condition that it still is open. */
export async function readUpload(
  { index }: Context,
  bucket: Bucket,
  { key, uploadId }: UploadRef,
): Promise<{ readonly info: UploadInfo; readonly isOpen: IndexCondition } | undefined> {
  if (keyRefusal(key) !== undefined || !UPLOAD_ID.test(uploadId)) return undefined;
  const indexKey = uploadKey(bucket.id, key, uploadId);
  const equals = await index.get(indexKey);
  if (equals === undefined) return undefined;
  const { createdMs, headers, tags, checksum } = UPLOAD.decode(equals);
  return {
    info: { key, uploadId, createdMs, headers, tags, checksum },
    isOpen: { key: indexKey, equals },
  };
}

/** See `ObjectStore.createUpload`. */
export async function createUpload(
  writing: Writing,
  bucket: Bucket,
  key: string,
  { headers, tags, checksum }: UploadSettings,
): Promise<UploadInfo | Refusal> {
  const refusal = keyRefusal(key) ?? headersRefusal(headers);
  if (refusal !== undefined) return refusal;
  const { context } = writing;
  const createdMs = context.clock.nowMs();
  const time = Math.floor(createdMs).toString(16).padStart(ID_TIME_LENGTH, "0");
  const uploadId = time + randomHex(context.rng, UPLOAD_ID_LENGTH - ID_TIME_LENGTH);
  const value = UPLOAD.encode({ createdMs, headers, tags, checksum });
  const set = [{ key: uploadKey(bucket.id, key, uploadId), value }, newToken(context, uploadId)];
  const result = { key, uploadId, createdMs, headers, tags, checksum };
  const decision = { batch: { conditions: [], set, remove: [] }, result };
  return transact(writing, bucket, () => Promise.resolve(decision));
}

/** See `ObjectStore.putPart`. */
export async function putPart(
  writing: Writing,
  bucket: Bucket,
  ref: UploadRef,
  number: number,
  body: Body,
): Promise<PartInfo | Refusal> {
  if (!Number.isInteger(number) || number < 1 || number > STORE_LIMITS.parts) {
    const message = `partNumber must be an integer from 1 to ${STORE_LIMITS.parts}`;
    return { refused: "InvalidArgument", message };
  }
  const { context } = writing;
  const upload = await readUpload(context, bucket, ref);
  if (upload === undefined) return NO_UPLOAD;
  const key = partKey(ref.uploadId, number);
  return storeBody<PartInfo>(writing, bucket, body, {
    replacedBytes: async () => {
      const value = await context.index.get(key);
      return value === undefined ? 0 : PART.decode(value).sizeBytes;
    },
    decide: ({ chunks, sizeBytes, digests: { etag, checksum } }, failed) => {
      if (failed === upload.isOpen.key) return Promise.resolve(NO_UPLOAD);
      const [bucketId, modifiedMs] = [bucket.id, context.clock.nowMs()];
      const part = { bucketId, key: ref.key, sizeBytes, modifiedMs, etag, checksum, chunks };
      const set = [{ key, value: PART.encode(part) }, newToken(context, ref.uploadId)];
      const result = { number, sizeBytes, modifiedMs, etag, checksum };
      return Promise.resolve({ batch: { conditions: [upload.isOpen], set, remove: [] }, result });
    },
  });
}

/** See `ObjectStore.abort`. */
export async function abortUpload(
  writing: Writing,
  bucket: Bucket,
  ref: UploadRef,
): Promise<Refusal | undefined> {
  const refusal = await transact(writing, bucket, async () => {
    const upload = await readUpload(writing.context, bucket, ref);
    if (upload === undefined) return NO_UPLOAD;
    const remove = [upload.isOpen.key, uploadTokenKey(ref.uploadId)];
    return { batch: { conditions: [upload.isOpen], set: [], remove }, result: undefined };
  });
  if (refusal === undefined) writing.quotas.freed(bucket);
  return refusal;
}

/** See `ObjectStore.listParts`. */
export async function listParts(
  context: Context,
  bucket: Bucket,
  ref: UploadRef,
  page: { readonly after: number; readonly limit: number },
): Promise<{ upload: UploadInfo; parts: PartInfo[]; more: boolean } | Refusal> {
  const upload = (await readUpload(context, bucket, ref))?.info;
  if (upload === undefined) return NO_UPLOAD;
  const limit = Math.min(Math.max(page.limit, 0), STORE_LIMITS.pageItems);
  const after = partKey(ref.uploadId, Math.min(Math.max(page.after, 0), STORE_LIMITS.parts));
  const parts: PartInfo[] = [];
  for await (const entry of scanAll(context.index, partPrefix(ref.uploadId), after, limit + 1)) {
    if (parts.length === limit) return { upload, parts, more: true };
    parts.push(partInfoOf(entry));
  }
  return { upload, parts, more: false };
}

/** See `ObjectStore.complete`. */
export async function completeUpload(
  writing: Writing,
  bucket: Bucket,
  ref: UploadRef,
  request: CompleteRequest,
): Promise<ObjectInfo | Refusal> {
  const { context } = writing;
  const refusal = keyRefusal(ref.key) ?? orderRefusal(request.parts);
  if (refusal !== undefined) return refusal;
  const decide: Decide<ObjectInfo> = async (_failed, current) => {
    const decision = await decideCompletion(writing, current, ref, request);
    if (!isRefusal(decision)) return decision;
    // An earlier or concurrent attempt of the same client may have made the object.
    const found = await readVersion(context, bucket, ref.key);
    const object = found?.version.object;
    if (
      found !== undefined &&
      object !== undefined &&
      isMadeBy(object, ref.uploadId, request.parts)
    ) {
      const parts = await checkParts(context, ref.uploadId, request.parts);
      if (!isRefusal(parts)) return { result: infoOf(ref.key, object, idOf(found)) };
    }
    // If the upload has ended meanwhile, a condition may have failed on the upload's own object.
    return (await readUpload(context, bucket, ref)) === undefined ? NO_UPLOAD : decision;
  };
  const result = await transact(writing, bucket, decide, ref.key);
  if (!isRefusal(result)) writing.quotas.freed(bucket);
  return result;
}

async function decideCompletion(
  writing: Writing,
  bucket: Bucket,
  ref: UploadRef,
  request: CompleteRequest,
): Promise<Decision<ObjectInfo> | Refusal> {
  const { context } = writing;
  const { key, uploadId } = ref;
  const upload = await readUpload(context, bucket, ref);
  if (upload === undefined) return NO_UPLOAD;
  const tokenKey = uploadTokenKey(uploadId);
  const token = { key: tokenKey, equals: await context.index.get(tokenKey) };
  const parts = await checkParts(context, uploadId, request.parts);
  if (isRefusal(parts)) return parts;
  const guard = await guardObject(writing, bucket, key, request.conditions);
  if (isRefusal(guard)) return guard;
  const { etag, checksum } = request.finish(parts, upload.info);
  const object: ObjectEntry = {
    version: newVersion(context),
    sizeBytes: parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    modifiedMs: context.clock.nowMs(),
    etag,
    checksum,
    headers: upload.info.headers,
    tags: upload.info.tags,
    content: { kind: "parts", uploadId, multipart: true, runs: runsOf(parts) },
  };
  const plan = await planWrite(context, bucket, key, object);
  if (isRefusal(plan)) return plan;
  const batch = joinBatches(plan.batch, {
    conditions: [upload.isOpen, token, ...guard],
    remove: [upload.isOpen.key, tokenKey],
  });
  return { batch, result: infoOf(key, object, plan.versionId) };
}

function orderRefusal(parts: CompleteRequest["parts"]): Refusal | undefined {
  if (parts.length === 0 || parts.length > STORE_LIMITS.parts) {
    const message = `the request must list 1 to ${STORE_LIMITS.parts} parts`;
    return { refused: "InvalidArgument", message };
  }
  const wrong = parts.find(({ number }, at) => number <= (parts[at - 1]?.number ?? -Infinity));
  if (wrong === undefined) return undefined;
  const message = `part ${wrong.number} is out of order; list parts once, by ascending number`;
  return { refused: "InvalidPartOrder", message };
}

async function checkParts(
  { index, tuning }: Context,
  uploadId: string,
  wanted: CompleteRequest["parts"],
): Promise<PartInfo[] | Refusal> {
  const stored = new Map<number, PartInfo>();
  for await (const entry of scanAll(index, partPrefix(uploadId))) {
    const part = partInfoOf(entry);
    stored.set(part.number, part);
  }
  const parts: PartInfo[] = [];
  for (const { number, etag } of wanted) {
    const part = stored.get(number);
    if (part?.etag !== etag) {
      const message = `part ${number} has not been uploaded with that ETag; upload it again`;
      return { refused: "InvalidPart", message };
    }
    parts.push(part);
  }
  const small = parts.slice(0, -1).find(({ sizeBytes }) => sizeBytes < tuning.partBytesMin);
  if (small === undefined) return parts;
  const text = `part ${small.number} has ${small.sizeBytes} bytes; every part but the last needs`;
  return { refused: "EntityTooSmall", message: `${text} ${tuning.partBytesMin}` };
}

function isMadeBy(object: ObjectEntry, uploadId: string, parts: CompleteRequest["parts"]): boolean {
  const { content } = object;
  if (content.kind !== "parts" || content.uploadId !== uploadId) return false;
  const numbers = content.runs.flatMap(([first, length]) =>
    Array.from({ length }, (_, at) => first + at),
  );
  return numbers.length === parts.length && parts.every(({ number }, at) => number === numbers[at]);
}

function partInfoOf({ key, value }: IndexEntry): PartInfo {
  const { sizeBytes, modifiedMs, etag, checksum } = PART.decode(value);
  return { number: parsePartKey(key).number, sizeBytes, modifiedMs, etag, checksum };
}

function newToken(context: Context, uploadId: string): IndexEntry {
  return { key: uploadTokenKey(uploadId), value: TOKEN.encode(newVersion(context)) };
}
