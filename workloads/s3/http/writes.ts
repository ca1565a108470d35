// PutObject, CopyObject and the deletions. A copy reads one version and writes it like a body.
import type { ByteRange, ChecksumAlgorithm } from "#workloads/core/s3/protocol/index.ts";
import {
  element,
  field,
  judgeConditions,
  parseAlgorithm,
  parseCopySource,
  parseDeleteDocument,
  parseStoredHeaders,
  parseTagHeader,
  refuse,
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
  return { etag, ...checksumHeaders(info.checksum), ...expirationHeaders(bucket, info) };
}

/** The source of a copy, if the caller may read it and its conditions hold. */
export async function openSource(call: Call): Promise<{ bucket: Bucket; object: OpenObject }> {
  const { headers } = call.head;
  const address = accepted(parseCopySource(headers.get("x-amz-copy-source") ?? ""));
  const bucket = await grantedBucket(call, address.bucket, "Read");
  const object = await openObject(call, bucket, address.key);
  if (judgeConditions(headers, "x-amz-copy-source-", object.info) === "pass") {
    return { bucket, object };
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

/** CopyObject. A copy onto itself moves no bytes, unless it asks for another checksum. */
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
  if (isOntoItself && directive === "COPY" && !asksChange) {
    throw new S3Error(
      "InvalidRequest",
      "A copy onto itself requires x-amz-metadata-directive: REPLACE.",
    );
  }
  const body = copiedBody(call, object, { start: 0, end: object.info.sizeBytes }, asked ?? kept);
  const info = accepted(
    isOntoItself && (asked ?? kept) === kept
      ? await store.replaceHeaders(bucket, object, headers, conditions, newTags)
      : await store.put(bucket, address.key, body, { headers, tags, conditions }),
  );
  const answer = documentAnswer("CopyObjectResult", [
    field("LastModified", documentTime(info.modifiedMs)),
    ...digestFields(info),
    field("ChecksumType", info.checksum?.type),
  ]);
  return { ...answer, headers: expirationHeaders(bucket, info) };
}

function directiveOf({ head }: Call, name: string): "COPY" | "REPLACE" {
  const directive = head.headers.get(name) ?? "COPY";
  if (directive === "COPY" || directive === "REPLACE") return directive;
  throw new S3Error("InvalidArgument", `${name} must be COPY or REPLACE.`);
}

/** Handles the S3 operation DeleteObject. */
export async function deleteObject(call: Call, bucket: Bucket): Promise<Answer> {
  accepted(await call.store.delete(bucket, call.address.key, writeConditionsOf(call)));
  return { status: 204 };
}

/** DeleteObjects. A key that is refused does not stop the others. */
export async function deleteObjects(call: Call, bucket: Bucket): Promise<Answer> {
  const root = await readDocument(call, payloadOf(call));
  const { quiet, objects } = accepted(parseDeleteDocument(root));
  const current = objects.filter(({ versionId = "" }) => versionId === "" || versionId === "null");
  const keys = current.map(({ key, etag }) => ({ key, ifMatch: etag }));
  const results = await call.store.deleteMany(bucket, keys);
  const refusals = new Map(current.map((object, index) => [object, results[index]]));
  const versioned = refuse("NotImplemented", "Versioning is not implemented.");
  const outcomes = objects.map((object) => {
    const names = [field("Key", object.key), field("VersionId", object.versionId)];
    const refusal = refusals.has(object) ? refusals.get(object) : versioned;
    if (refusal === undefined) return quiet ? undefined : element("Deleted", names);
    const reason = [field("Code", refusal.refused), field("Message", refusal.message)];
    return element("Error", [...names, ...reason]);
  });
  return documentAnswer("DeleteResult", outcomes);
}
