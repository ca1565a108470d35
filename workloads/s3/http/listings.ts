// The listings of a bucket: objects in three forms, uploads and parts.
import { utf8Decode } from "#api/base/index.ts";
import { NULL_VERSION } from "#workloads/core/s3/layout/entries.ts";
import type { Xml, XmlChildren } from "#workloads/core/s3/protocol/index.ts";
import {
  checkKeyLength,
  element,
  field,
  uriEncodePath,
} from "#workloads/core/s3/protocol/index.ts";

import type { Bucket, Listing, ListRequest, ObjectInfo } from "../store/object-store.ts";
import { STORE_LIMITS } from "../store/object-store.ts";
import { versionIdRefusal } from "../store/refusals.ts";
import { accepted, documentAnswer, documentTime, S3Error, type Answer, type Call } from "./call.ts";
import { digestFields } from "./digests.ts";
import { uploadRefOf } from "./multipart.ts";

/** The parameters that all listings of keys share. */
interface Asked {
  readonly request: ListRequest;
  /** An element with a key or a part of one, encoded as the client asked. */
  readonly keyField: (name: string, key: string | undefined) => Xml | undefined;
}

/** The owner of a bucket and its objects is its namespace. */
export function ownerFields(owner: string): XmlChildren {
  return [field("ID", owner), field("DisplayName", owner)];
}

/**
 * Parses a whole number from the query and caps it at `max`. Returns `absent` if the parameter is
 * missing.
 */
export function countOf({ head }: Call, name: string, max: number, absent = max): number {
  const text = head.query.get(name) ?? "";
  if (text === "") return absent;
  if (/^\d{1,19}$/.test(text)) return Math.min(Number(text), max);
  throw new S3Error("InvalidArgument", `${name} must be a whole number that is not negative.`);
}

function askedOf(call: Call, limitName: string, after: string | undefined): Asked {
  const { query } = call.head;
  const encoding = query.get("encoding-type") ?? "";
  if (encoding !== "" && encoding !== "url") {
    throw new S3Error("InvalidArgument", "encoding-type must be url.");
  }
  const request = {
    prefix: query.get("prefix") ?? "",
    delimiter: query.get("delimiter") ?? "",
    after: after ?? "",
    limit: countOf(call, limitName, STORE_LIMITS.pageItems),
  };
  accepted(checkKeyLength(request.prefix, "prefix"));
  accepted(checkKeyLength(request.delimiter, "delimiter"));
  accepted(checkKeyLength(request.after, "A marker"));
  return {
    request,
    keyField: (name, key) => field(name, key && encoding === "url" ? uriEncodePath(key) : key),
  };
}

function pageFields(call: Call, asked: Asked, page: Listing<unknown>): XmlChildren {
  const { request, keyField } = asked;
  return [
    keyField("Prefix", request.prefix),
    keyField("Delimiter", request.delimiter || undefined),
    field("EncodingType", call.head.query.get("encoding-type") || undefined),
    field("IsTruncated", page.next !== undefined),
  ];
}

function prefixElements({ keyField }: Asked, page: Listing<unknown>): XmlChildren {
  return page.prefixes.map((prefix) => element("CommonPrefixes", [keyField("Prefix", prefix)]));
}

function objectFields(asked: Asked, info: ObjectInfo, owner: string | undefined): XmlChildren {
  return [
    asked.keyField("Key", info.key),
    field("LastModified", documentTime(info.modifiedMs)),
    field("ETag", `"${info.etag}"`),
    field("ChecksumAlgorithm", info.checksum?.algorithm),
    field("ChecksumType", info.checksum?.type),
    field("Size", info.sizeBytes),
    field("StorageClass", "STANDARD"),
    owner === undefined ? undefined : element("Owner", ownerFields(owner)),
  ];
}

/** As in S3, a page of no keys is complete, so that a client's loop ends. */
async function pageOf(call: Call, bucket: Bucket, asked: Asked): Promise<Listing<ObjectInfo>> {
  if (asked.request.limit === 0) return { items: [], prefixes: [] };
  return call.store.list(bucket, asked.request);
}

/** Handles the S3 operation ListObjects. */
export async function listObjects(call: Call, bucket: Bucket): Promise<Answer> {
  const asked = askedOf(call, "max-keys", call.head.query.get("marker"));
  const page = await pageOf(call, bucket, asked);
  const { owner } = bucket.settings;
  return documentAnswer("ListBucketResult", [
    field("Name", bucket.name),
    asked.keyField("Marker", asked.request.after),
    asked.keyField("NextMarker", page.next?.after),
    field("MaxKeys", asked.request.limit),
    ...pageFields(call, asked, page),
    ...page.items.map((info) => element("Contents", objectFields(asked, info, owner))),
    ...prefixElements(asked, page),
  ]);
}

/** ListObjectsV2. A continuation token is the last key or prefix in base64url. */
export async function listObjectsV2(call: Call, bucket: Bucket): Promise<Answer> {
  const { query } = call.head;
  if (query.get("list-type") !== "2") throw new S3Error("InvalidArgument", "list-type must be 2.");
  const token = query.get("continuation-token");
  const after = token ? utf8Decode(Buffer.from(token, "base64url")) : query.get("start-after");
  if (token && (after === undefined || tokenOf(after) !== token)) {
    throw new S3Error("InvalidArgument", "continuation-token must come from an earlier page.");
  }
  const asked = askedOf(call, "max-keys", after);
  const page = await pageOf(call, bucket, asked);
  const owner = query.get("fetch-owner") === "true" ? bucket.settings.owner : undefined;
  return documentAnswer("ListBucketResult", [
    field("Name", bucket.name),
    asked.keyField("StartAfter", query.get("start-after")),
    field("ContinuationToken", token),
    field("NextContinuationToken", page.next && tokenOf(page.next.after)),
    field("KeyCount", page.items.length + page.prefixes.length),
    field("MaxKeys", asked.request.limit),
    ...pageFields(call, asked, page),
    ...page.items.map((info) => element("Contents", objectFields(asked, info, owner))),
    ...prefixElements(asked, page),
  ]);
}

function tokenOf(after: string): string {
  return Buffer.from(after).toString("base64url");
}

/** ListObjectVersions. Without versioning, each object has the one version `null`. */
export async function listVersions(call: Call, bucket: Bucket): Promise<Answer> {
  const { query } = call.head;
  const asked = askedOf(call, "max-keys", query.get("key-marker"));
  const afterId = query.get("version-id-marker") || undefined;
  accepted(versionIdRefusal(afterId));
  if (afterId !== undefined && asked.request.after === "") {
    throw new S3Error("InvalidArgument", "version-id-marker needs a key-marker.");
  }
  const page = await call.store.listVersions(bucket, asked.request, afterId);
  const { owner } = bucket.settings;
  const versions = page.items.map(({ key, versionId, isLatest, modifiedMs, object }) => {
    const version = [field("VersionId", versionId), field("IsLatest", isLatest)];
    if (object) return element("Version", [...objectFields(asked, object, owner), ...version]);
    return element("DeleteMarker", [
      asked.keyField("Key", key),
      field("LastModified", documentTime(modifiedMs)),
      element("Owner", ownerFields(owner)),
      ...version,
    ]);
  });
  return documentAnswer("ListVersionsResult", [
    field("Name", bucket.name),
    asked.keyField("KeyMarker", asked.request.after),
    field("VersionIdMarker", afterId ?? ""),
    asked.keyField("NextKeyMarker", page.next?.after),
    field("NextVersionIdMarker", page.next && (page.next.versionId ?? NULL_VERSION)),
    field("MaxKeys", asked.request.limit),
    ...pageFields(call, asked, page),
    ...versions,
    ...prefixElements(asked, page),
  ]);
}

function uploaderElements({ settings }: Bucket): XmlChildren {
  const owner = ownerFields(settings.owner);
  return [element("Initiator", owner), element("Owner", owner), field("StorageClass", "STANDARD")];
}

/** Handles the S3 operation ListMultipartUploads. */
export async function listUploads(call: Call, bucket: Bucket): Promise<Answer> {
  const { query } = call.head;
  const asked = askedOf(call, "max-uploads", query.get("key-marker"));
  const afterId = query.get("upload-id-marker") || undefined;
  const page = await call.store.listUploads(bucket, asked.request, afterId);
  return documentAnswer("ListMultipartUploadsResult", [
    field("Bucket", bucket.name),
    asked.keyField("KeyMarker", asked.request.after),
    field("UploadIdMarker", afterId ?? ""),
    asked.keyField("NextKeyMarker", page.next?.after),
    field("NextUploadIdMarker", page.next?.uploadId),
    field("MaxUploads", asked.request.limit),
    ...pageFields(call, asked, page),
    ...page.items.map((upload) =>
      element("Upload", [
        asked.keyField("Key", upload.key),
        field("UploadId", upload.uploadId),
        field("Initiated", documentTime(upload.createdMs)),
        ...uploaderElements(bucket),
      ]),
    ),
    ...prefixElements(asked, page),
  ]);
}

/** Handles the S3 operation ListParts. */
export async function listParts(call: Call, bucket: Bucket): Promise<Answer> {
  const after = countOf(call, "part-number-marker", STORE_LIMITS.parts, 0);
  const limit = countOf(call, "max-parts", STORE_LIMITS.pageItems);
  const listed = await call.store.listParts(bucket, uploadRefOf(call), { after, limit });
  const { upload, parts, more } = accepted(listed);
  return documentAnswer("ListPartsResult", [
    field("Bucket", bucket.name),
    field("Key", upload.key),
    field("UploadId", upload.uploadId),
    ...uploaderElements(bucket),
    field("ChecksumAlgorithm", upload.checksum?.algorithm),
    field("ChecksumType", upload.checksum?.type),
    field("PartNumberMarker", after),
    field("NextPartNumberMarker", parts.at(-1)?.number ?? after),
    field("MaxParts", limit),
    field("IsTruncated", more && limit > 0),
    ...parts.map((part) =>
      element("Part", [
        field("PartNumber", part.number),
        field("LastModified", documentTime(part.modifiedMs)),
        field("Size", part.sizeBytes),
        ...digestFields(part),
      ]),
    ),
  ]);
}
