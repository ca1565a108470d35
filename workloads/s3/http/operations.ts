// Runs an operation for an authenticated caller. Access is checked here for all of them: GET and
// HEAD need Read, every other method ReadWrite.
import { S3_REGION } from "#api/workload/s3/s3.ts";
import { renderTextDocument, type Operation } from "#workloads/core/s3/protocol/index.ts";

import type { Bucket } from "../store/object-store.ts";
import { grantedBucket } from "./access.ts";
import { corsRules, createBucket, listBuckets, privateAcl, publicPolicy } from "./buckets.ts";
import { S3Error, type Answer, type Call } from "./call.ts";
import { lifecycleRules } from "./lifecycle.ts";
import { listObjects, listObjectsV2, listParts, listUploads, listVersions } from "./listings.ts";
import {
  abortUpload,
  completeUpload,
  createUpload,
  uploadPart,
  uploadPartCopy,
} from "./multipart.ts";
import { getObject, openObject } from "./reads.ts";
import { deleteTags, putTags, tagsAnswer } from "./tags.ts";
import { confirmVersioning, versionHeaders, versioningAnswer } from "./versioning.ts";
import { copyObject, deleteObject, deleteObjects, putObject } from "./writes.ts";

type Run = (call: Call, bucket: Bucket) => Answer | Promise<Answer>;

/** A form is signed in its body, and `forms.ts` runs it. */
type SignedInHead = Exclude<Operation, "PostObject">;

const IN_BUCKET: Readonly<Record<Exclude<SignedInHead, "ListBuckets" | "CreateBucket">, Run>> = {
  HeadBucket: () => ({ status: 200, headers: { "x-amz-bucket-region": S3_REGION } }),
  DeleteBucket: () => {
    throw new S3Error("AccessDenied", "Delete a bucket by deleting its S3Bucket resource.");
  },
  ListObjects: listObjects,
  ListObjectsV2: listObjectsV2,
  ListObjectVersions: listVersions,
  ListMultipartUploads: listUploads,
  GetBucketLocation: () => ({
    status: 200,
    body: renderTextDocument("LocationConstraint", S3_REGION),
  }),
  GetBucketVersioning: (_call, bucket) => versioningAnswer(bucket),
  PutBucketVersioning: confirmVersioning,
  GetBucketAcl: (_call, bucket) => privateAcl(bucket),
  GetBucketPolicy: (_call, bucket) => publicPolicy(bucket),
  GetBucketTagging: () => tagsAnswer(),
  GetBucketLifecycleConfiguration: (_call, bucket) => lifecycleRules(bucket),
  GetBucketCors: (_call, bucket) => corsRules(bucket),
  DeleteObjects: deleteObjects,
  GetObject: getObject,
  HeadObject: getObject,
  GetObjectAcl: async (call, bucket) => {
    await openObject(call, bucket);
    return privateAcl(bucket);
  },
  GetObjectTagging: async (call, bucket) => {
    const { info } = await openObject(call, bucket);
    return { ...tagsAnswer(info.tags), headers: versionHeaders(bucket, info) };
  },
  PutObjectTagging: putTags,
  DeleteObjectTagging: deleteTags,
  PutObject: putObject,
  CopyObject: copyObject,
  DeleteObject: deleteObject,
  CreateMultipartUpload: createUpload,
  UploadPart: uploadPart,
  UploadPartCopy: uploadPartCopy,
  CompleteMultipartUpload: completeUpload,
  AbortMultipartUpload: abortUpload,
  ListParts: listParts,
};

/** Runs the operation and returns its answer. Throws `S3Error` and `StoreError`. */
export async function runOperation(operation: SignedInHead, call: Call): Promise<Answer> {
  if (operation === "ListBuckets") return listBuckets(call);
  if (operation === "CreateBucket") return createBucket(call);
  const isRead = call.head.method === "GET" || call.head.method === "HEAD";
  const bucket = await grantedBucket(call, call.address.bucket, isRead ? "Read" : "ReadWrite");
  return IN_BUCKET[operation](call, bucket);
}
