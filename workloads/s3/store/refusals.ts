// The checks of a request that need no I/O, and the refusals that several operations share.
import { isVersionId, type ObjectHeaders } from "#workloads/core/s3/layout/entries.ts";

import { type Bucket, type Refusal, STORE_LIMITS, type WriteConditions } from "./object-store.ts";

/** The refusal if the bucket was deleted during the request. */
export const NO_BUCKET: Refusal = {
  refused: "NoSuchBucket",
  message: "the bucket has been deleted",
};

/** The upload does not exist, or not under that key. */
export const NO_UPLOAD: Refusal = {
  refused: "NoSuchUpload",
  message: "uploadId names no open upload of this key; it may have been completed or aborted",
};

/** The refusal of a write that would destroy a version, if the caller may not do that. */
export function protectionRefusal(bucket: Bucket, action: string): Refusal | undefined {
  if (bucket.versioning === undefined || bucket.protectVersions !== true) return undefined;
  const message = `the S3Key has spec.protectVersions, so it may not ${action}`;
  return { refused: "AccessDenied", message };
}

/** Returns a refusal if no version can have this id. */
export function versionIdRefusal(versionId: string | undefined): Refusal | undefined {
  if (versionId === undefined || isVersionId(versionId)) return undefined;
  const message = "the version id is not one of this store; ListObjectVersions shows the ids";
  return { refused: "InvalidArgument", message };
}

/** The refusal of a body that exceeds the size limit of one request. */
export const TOO_LARGE: Refusal = {
  refused: "EntityTooLarge",
  message: `the body exceeds ${STORE_LIMITS.bodyBytes} bytes; upload it in smaller parts`,
};

/** Whether a result is a refusal. */
export function isRefusal(result: unknown): result is Refusal {
  return typeof result === "object" && result !== null && "refused" in result;
}

/** Returns a refusal if no object can have this key. */
export function keyRefusal(key: string): Refusal | undefined {
  if (key === "" || key.includes("\0") || !key.isWellFormed()) {
    const message = "the key must be Unicode text of at least one character, without NUL";
    return { refused: "InvalidArgument", message };
  }
  const bytes = Buffer.byteLength(key);
  if (bytes <= STORE_LIMITS.keyBytes) return undefined;
  const message = `the key has ${bytes} bytes; at most ${STORE_LIMITS.keyBytes} are allowed`;
  return { refused: "KeyTooLongError", message };
}

/** Returns a refusal if these headers cannot be stored. */
export function headersRefusal(headers: ObjectHeaders): Refusal | undefined {
  const bytes = headers.reduce((sum, [name, value]) => sum + Buffer.byteLength(name + value), 0);
  if (bytes <= STORE_LIMITS.headerBytes) return undefined;
  const text = `the stored headers have ${bytes} bytes; at most ${STORE_LIMITS.headerBytes}`;
  return { refused: "MetadataTooLarge", message: `${text} are allowed` };
}

/** Why a write must not replace the object with this ETag, which is undefined if there is none. */
export function conditionRefusal(
  { ifMatch, ifNoneMatch }: WriteConditions,
  etag: string | undefined,
): Refusal | undefined {
  if (etag === undefined) {
    const message = "If-Match needs an object, and the key has none";
    return ifMatch === undefined ? undefined : { refused: "NoSuchKey", message };
  }
  if (ifMatch !== undefined && ifMatch !== "*" && ifMatch !== etag) {
    return { refused: "PreconditionFailed", message: "the object's ETag differs from If-Match" };
  }
  if (ifNoneMatch !== "*" && ifNoneMatch !== etag) return undefined;
  return { refused: "PreconditionFailed", message: "an object exists that If-None-Match excludes" };
}
