// PutObject, CopyObject and the deletions. A copy reads one version and writes it like a body.
import type { ByteRange, ChecksumAlgorithm } from "#workloads/core/s3/protocol/index.ts";
import {
  element,
  field,
  isRefusal,
  judgeConditions,
  parseAlgorithm,
  parseCopySource,
  parseDeleteDocument,
  parseStoredHeaders,
  parseTagHeader,
  unquoted,
} from "#workloads/core/s3/protocol/index.ts";

import type {
  Body,
  Bucket,
  ObjectInfo,
  OpenObject,
  WriteConditions,
} from "../store/object-store.ts";
import { grantedBucket } from "./access.ts";
import { digestedBody, payloadOf, readDocument, requestBody, storedPayloadOf } from "./body.ts";
import { accepted, documentAnswer, documentTime, S3Error, type Answer, type Call } from "./call.ts";
import { algorithmOf, checksumHeaders, digestFields } from "./digests.ts";
import { expirationHeaders } from "./lifecycle.ts";
import { copyingBytes, writingBytes } from "./memory.ts";
import { openObject } from "./reads.ts";
import { deletedHeaders, newVersionHeaders, versionHeaders } from "./versioning.ts";

/** Parses If-Match and If-None-Match of a write, each with one entity tag or `*`. */
export function writeConditionsOf({ head }: Call): WriteConditions {
  const conditionOf = (name: string): string | undefined => {
    const value = head.headers.get(name);
    if (value === undefined) return undefined;
    if (!value.includes(",") && !value.startsWith("W/")) return unquoted(value);
    throw new S3Error("NotImplemented", `On a write, ${name} must be one strong entity tag or *.`);
  };
  return { ifMatch: conditionOf("if-match"), ifNoneMatch: conditionOf("if-none-match") };
}

/** Handles the S3 operation PutObject. */
export async function putObject(call: Call, bucket: Bucket): Promise<Answer> {
  const headers = accepted(parseStoredHeaders(call.head.headers));
  const tags = accepted(parseTagHeader(call.head.headers));
  const options = { headers, tags, conditions: writeConditionsOf(call) };
  const payload = storedPayloadOf(call);
  await call.reserve(writingBytes(payload.bytes));
  const body = requestBody(call, payload);
  const info = accepted(await call.store.put(bucket, call.address.key, body, options));
  return { status: 200, headers: writtenHeaders(bucket, info) };
}

/** The response headers that describe an object that was just uploaded. */
export function writtenHeaders(bucket: Bucket, info: ObjectInfo): Record<string, string> {
  const etag = `"${info.etag}"`;
  return { etag, ...checksumHeaders(info.checksum), ...createdHeaders(bucket, info) };
}

/** The response headers of every write that makes an object. */
export function createdHeaders(bucket: Bucket, info: ObjectInfo): Record<string, string> {
  return { ...expirationHeaders(bucket, info), ...newVersionHeaders(info) };
}

/** The source of a copy. */
export interface Source {
  readonly bucket: Bucket;
  readonly object: OpenObject;
  /** Whether the request names a version of a bucket with versioning. */
  readonly isVersion: boolean;
  /** The response headers that name it. */
  readonly headers: Readonly<Record<string, string>>;
}

/** The source of a copy, if the caller may read it and its conditions hold. */
export async function openSource(call: Call): Promise<Source> {
  const { headers } = call.head;
  const address = accepted(parseCopySource(headers.get("x-amz-copy-source") ?? ""));
  const bucket = await grantedBucket(call, address.bucket, "Read");
  const object = await openObject(call, bucket, address);
  if (judgeConditions(headers, "x-amz-copy-source-", object.info) === "pass") {
    const isVersion = address.versionId !== undefined && bucket.versioning !== undefined;
    const named = versionHeaders(bucket, object.info, "x-amz-copy-source-version-id");
    return { bucket, object, isVersion, headers: named };
  }
  throw new S3Error("PreconditionFailed", "A condition on the copy's source does not hold.");
}

/** A range of an object as a body. The copy ends when its client leaves. */
export function copiedBody(
  call: Call,
  object: OpenObject,
  { start, end }: ByteRange,
  algorithm: ChecksumAlgorithm | undefined,
): Body {
  async function* pieces(): AsyncGenerator<Uint8Array> {
    await call.reserve(copyingBytes(end - start, object.info.sizeBytes));
    for await (const piece of object.read(start, end)) {
      if (call.client.isGone()) throw new S3Error("IncompleteBody", "The client has left.");
      yield piece;
    }
  }
  return digestedBody(call, pieces(), { bytes: end - start, algorithm });
}

/** CopyObject. A copy onto itself moves no bytes, unless it makes a version or another checksum. */
export async function copyObject(call: Call, bucket: Bucket): Promise<Answer> {
  const { head, store, address } = call;
  const directive = directiveOf(call, "x-amz-metadata-directive");
  const keepsTags = directiveOf(call, "x-amz-tagging-directive") === "COPY";
  const newTags = keepsTags ? undefined : accepted(parseTagHeader(head.headers));
  const asked = accepted(parseAlgorithm(head.headers, "x-amz-checksum-algorithm"));
  const conditions = writeConditionsOf(call);
  const source = await openSource(call);
  const { object } = source;
  const headers =
    directive === "COPY" ? object.info.headers : accepted(parseStoredHeaders(head.headers));
  const tags = newTags ?? object.info.tags;
  const kept = algorithmOf(object.info.checksum);
  const isOntoItself = source.bucket.id === bucket.id && object.info.key === address.key;
  const asksChange = asked !== undefined || head.headers.has("x-amz-server-side-encryption");
  if (isOntoItself && directive === "COPY" && !asksChange && !source.isVersion) {
    throw new S3Error(
      "InvalidRequest",
      "A copy onto itself requires x-amz-metadata-directive: REPLACE.",
    );
  }
  const body = copiedBody(call, object, { start: 0, end: object.info.sizeBytes }, asked ?? kept);
  const info = accepted(
    isOntoItself && (asked ?? kept) === kept && bucket.versioning === undefined
      ? await store.replaceHeaders(bucket, object, headers, conditions, newTags)
      : await store.put(bucket, address.key, body, { headers, tags, conditions }),
  );
  const answer = documentAnswer("CopyObjectResult", [
    field("LastModified", documentTime(info.modifiedMs)),
    ...digestFields(info),
    field("ChecksumType", info.checksum?.type),
  ]);
  return { ...answer, headers: { ...createdHeaders(bucket, info), ...source.headers } };
}

function directiveOf({ head }: Call, name: string): "COPY" | "REPLACE" {
  const directive = head.headers.get(name) ?? "COPY";
  if (directive === "COPY" || directive === "REPLACE") return directive;
  throw new S3Error("InvalidArgument", `${name} must be COPY or REPLACE.`);
}

/** Handles the S3 operation DeleteObject. */
export async function deleteObject(call: Call, bucket: Bucket): Promise<Answer> {
  const { store, address, head } = call;
  const [conditions, versionId] = [writeConditionsOf(call), head.query.get("versionId")];
  const deleted = accepted(await store.delete(bucket, address.key, conditions, versionId));
  return { status: 204, headers: deleted === undefined ? {} : deletedHeaders(deleted) };
}

/** DeleteObjects. A key that is refused does not stop the others. */
export async function deleteObjects(call: Call, bucket: Bucket): Promise<Answer> {
  const root = await readDocument(call, payloadOf(call));
  const { quiet, objects } = accepted(parseDeleteDocument(root));
  const keys = objects.map(({ key, etag, versionId }) => ({
    key,
    ifMatch: etag,
    versionId: versionId || undefined,
  }));
  const results = await call.store.deleteMany(bucket, keys);
  const outcomes = objects.map((object, at) => {
    const [names, result] = [
      [field("Key", object.key), field("VersionId", object.versionId)],
      results[at],
    ];
    if (isRefusal(result)) {
      return element("Error", [
        ...names,
        field("Code", result.refused),
        field("Message", result.message),
      ]);
    }
    const marker =
      result?.isMarker === true
        ? [field("DeleteMarker", true), field("DeleteMarkerVersionId", result.versionId)]
        : [];
    return quiet ? undefined : element("Deleted", [...names, ...marker]);
  });
  return documentAnswer("DeleteResult", outcomes);
}
