// Shows the versioning of an S3Bucket to clients, and names versions in answers.
import { NULL_VERSION } from "#workloads/core/s3/layout/entries.ts";
import { field, parseVersioningDocument } from "#workloads/core/s3/protocol/index.ts";

import type { Bucket, Deleted } from "../store/object-store.ts";
import { payloadOf, readDocument } from "./body.ts";
import { accepted, documentAnswer, S3Error, type Answer, type Call } from "./call.ts";

type Headers = Record<string, string>;

/** GetBucketVersioning. */
export function versioningAnswer({ versioning }: Bucket): Answer {
  return documentAnswer("VersioningConfiguration", [field("Status", versioning)]);
}

/** PutBucketVersioning confirms the state that the bucket has, because tools call it at setup. */
export async function confirmVersioning(call: Call, bucket: Bucket): Promise<Answer> {
  const status = accepted(parseVersioningDocument(await readDocument(call, payloadOf(call))));
  if (status === bucket.versioning) return { status: 200 };
  const text = `Set spec.versioning of the S3Bucket ${bucket.name} to ${status}.`;
  throw new S3Error("AccessDenied", text);
}

/** Names the version that a request has read or changed. A bucket without versioning names none. */
export function versionHeaders(
  { versioning }: Bucket,
  { versionId }: { readonly versionId?: string | undefined },
  name = "x-amz-version-id",
): Headers {
  const id = versionId ?? (versioning && NULL_VERSION);
  return id === undefined ? {} : { [name]: id };
}

/** Names the version that a write has made. As in S3, it does not name a null version. */
export function newVersionHeaders(info: { readonly versionId?: string | undefined }): Headers {
  const { versionId = NULL_VERSION } = info;
  return versionId === NULL_VERSION ? {} : { "x-amz-version-id": versionId };
}

/** Names the version that a delete has added or removed, or the marker that a read has met. */
export function deletedHeaders({ versionId, isMarker }: Deleted): Headers {
  return { "x-amz-version-id": versionId, ...(isMarker && { "x-amz-delete-marker": "true" }) };
}
