// The operation that a request asks for. Query parameters are matched against a list for each
// operation, so that `PUT /bucket/key?acl` can never overwrite the object with its ACL.
import type { Address } from "./address.ts";
import { refuse, type Refusal } from "./refusal.ts";
import type { RequestHead } from "./target.ts";

const LISTING = ["prefix", "delimiter", "encoding-type"];
const LISTING_V2 = [...LISTING, "max-keys", "continuation-token", "start-after", "fetch-owner"];
const VERSIONS = [...LISTING, "max-keys", "key-marker", "version-id-marker"];
const UPLOADS = [...LISTING, "max-uploads", "key-marker", "upload-id-marker"];
const BUCKETS = ["prefix", "max-buckets", "continuation-token", "bucket-region"];

/** MinIO's clients ask for metadata in a listing, or waive its order. S3 ignores both. */
const MINIO_LISTING = ["metadata", "unsorted"];

/** Headers that are stored with an object. A read overrides each with `response-NAME`. */
export const CONTENT_HEADERS = [
  "cache-control",
  "content-disposition",
  "content-encoding",
  "content-language",
  "content-type",
  "expires",
];

const READING = ["versionId", "partNumber", ...CONTENT_HEADERS.map((name) => `response-${name}`)];

/** Operation, method and resource, required parameters, optional parameters. */
const ROUTES = [
  ["ListBuckets", "GET service", [], BUCKETS],
  ["HeadBucket", "HEAD bucket", [], []],
  ["CreateBucket", "PUT bucket", [], []],
  ["DeleteBucket", "DELETE bucket", [], []],
  ["ListObjects", "GET bucket", [], [...LISTING, "max-keys", "marker"]],
  ["ListObjectsV2", "GET bucket", ["list-type"], [...LISTING_V2, ...MINIO_LISTING]],
  ["ListObjectVersions", "GET bucket", ["versions"], [...VERSIONS, ...MINIO_LISTING]],
  ["ListMultipartUploads", "GET bucket", ["uploads"], UPLOADS],
  ["GetBucketLocation", "GET bucket", ["location"], []],
  ["GetBucketVersioning", "GET bucket", ["versioning"], []],
  ["PutBucketVersioning", "PUT bucket", ["versioning"], []],
  ["GetBucketAcl", "GET bucket", ["acl"], []],
  ["GetBucketTagging", "GET bucket", ["tagging"], []],
  ["GetBucketCors", "GET bucket", ["cors"], []],
  ["GetBucketPolicy", "GET bucket", ["policy"], []],
  // MinIO's clients ask for the time of the last change, and do without it.
  ["GetBucketLifecycleConfiguration", "GET bucket", ["lifecycle"], ["withUpdatedAt"]],
  ["PostObject", "POST bucket", [], []],
  ["DeleteObjects", "POST bucket", ["delete"], []],
  ["GetObject", "GET object", [], READING],
  ["HeadObject", "HEAD object", [], READING],
  ["GetObjectAcl", "GET object", ["acl"], ["versionId"]],
  ["GetObjectTagging", "GET object", ["tagging"], ["versionId"]],
  ["PutObjectTagging", "PUT object", ["tagging"], ["versionId"]],
  ["DeleteObjectTagging", "DELETE object", ["tagging"], ["versionId"]],
  ["PutObject", "PUT object", [], []],
  ["CopyObject", "PUT object from source", [], []],
  ["DeleteObject", "DELETE object", [], ["versionId"]],
  ["CreateMultipartUpload", "POST object", ["uploads"], []],
  ["UploadPart", "PUT object", ["uploadId", "partNumber"], []],
  ["UploadPartCopy", "PUT object from source", ["uploadId", "partNumber"], []],
  ["CompleteMultipartUpload", "POST object", ["uploadId"], []],
  ["AbortMultipartUpload", "DELETE object", ["uploadId"], []],
  ["ListParts", "GET object", ["uploadId"], ["max-parts", "part-number-marker"]],
] as const satisfies readonly (readonly [string, string, readonly string[], readonly string[]])[];

/** The operations that are served, named as in the S3 API. */
export type Operation = (typeof ROUTES)[number][0];

/**
 * Whether the request asks for the current content of an object, or one part of it, and nothing
 * else. Parameters that mean nothing to S3 are allowed, because pages add them to URLs to bypass
 * caches.
 */
export function isPlainRead({ method, query }: RequestHead, { key }: Address): boolean {
  const isKnown = (name: string): boolean => name !== "partNumber" && query.has(name);
  return (
    (method === "GET" || method === "HEAD") &&
    key !== "" &&
    !ROUTES.some((each) => each[1] === "GET object" && [...each[2], ...each[3]].some(isKnown))
  );
}

/** The fields of S3Bucket that replace writes with these parameters. */
const SETTINGS: ReadonlyMap<string, string> = new Map([
  ["policy", "publicPrefixes"],
  ["lifecycle", "expiryDays or noncurrentExpiryDays"],
  ["cors", "cors"],
]);

/**
 * The operation, or NotImplemented. Parameters that begin with `x-` choose no operation: they sign
 * the request, stand for headers, or are for logs. A refusal names the parameters that the closest
 * operation does not take.
 */
export function parseOperation(head: RequestHead, address: Address): Operation | Refusal {
  const { method, query, headers } = head;
  const resource = address.key !== "" ? "object" : address.bucket !== "" ? "bucket" : "service";
  const shape = `${method} ${resource}${headers.has("x-amz-copy-source") ? " from source" : ""}`;
  const names = [...query.keys()].filter((name) => !/^x-/i.test(name));
  const beyond = (required: readonly string[], optional: readonly string[]): string[] =>
    names.filter((name) => !required.includes(name) && !optional.includes(name));
  const hasAll = (required: readonly string[]): boolean =>
    required.every((name) => query.has(name));
  const [closest] = ROUTES.filter((each) => each[1] === shape && hasAll(each[2]))
    .map((each) => ({ operation: each[0], unknown: beyond(each[2], each[3]) }))
    .sort((left, right) => left.unknown.length - right.unknown.length);
  if (closest === undefined || closest.unknown.length > 0) {
    const unknown = closest?.unknown ?? names;
    const noun = unknown.length === 1 ? "parameter" : "parameters";
    const parameters = unknown.length === 0 ? "" : ` with the ${noun} ${unknown.join(", ")}`;
    const fields = SETTINGS.get(unknown.join());
    const instead = fields === undefined ? "" : ` Set ${fields} of the S3Bucket instead.`;
    return refuse("NotImplemented", `${shape}${parameters} is not implemented.${instead}`);
  }
  return closest.operation;
}
