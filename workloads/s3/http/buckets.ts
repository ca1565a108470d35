// Operations on buckets. They only read, because only the operator creates, configures and deletes
// buckets.
import { S3_REGION } from "#api/workload/s3/s3.ts";
import { element, field } from "#workloads/core/s3/protocol/index.ts";

import type { Bucket } from "../store/object-store.ts";
import { isGranted } from "./access.ts";
import { documentAnswer, documentTime, S3Error, type Answer, type Call } from "./call.ts";
import { countOf, ownerFields } from "./listings.ts";

const BUCKETS_PER_PAGE_MAX = 10_000;
const USER_ATTRIBUTES =
  ' xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"';

/**
 * ListBuckets lists the buckets that the key may read. A continuation token is the last bucket
 * name.
 */
export async function listBuckets(call: Call): Promise<Answer> {
  const { query } = call.head;
  const prefix = query.get("prefix");
  const after = query.get("continuation-token") ?? "";
  const limit = Math.max(1, countOf(call, "max-buckets", BUCKETS_PER_PAGE_MAX));
  const names = [...new Set(call.accessKey.grants.map(({ bucket }) => bucket))]
    .filter((name) => name > after && name.startsWith(prefix ?? ""))
    .sort();
  const isHere = (query.get("bucket-region") ?? S3_REGION) === S3_REGION;
  const found = await Promise.all(names.map((name) => call.store.getBucket(name)));
  const buckets = found
    .filter((bucket) => bucket !== undefined)
    .filter((bucket) => isHere && isGranted(call, bucket, "Read"));
  const page = buckets.slice(0, limit);
  const elements = page.map(({ name, createdMs }) =>
    element("Bucket", [
      field("Name", name),
      field("CreationDate", documentTime(createdMs)),
      field("BucketRegion", S3_REGION),
    ]),
  );
  return documentAnswer("ListAllMyBucketsResult", [
    element("Owner", ownerFields(call.accessKey.owner)),
    element("Buckets", elements),
    field("ContinuationToken", buckets.length > limit ? page.at(-1)?.name : undefined),
    field("Prefix", prefix),
  ]);
}

/**
 * CreateBucket succeeds for a bucket to which the key has access, because many tools call it first.
 */
export async function createBucket(call: Call): Promise<Answer> {
  const name = call.address.bucket;
  const bucket = await call.store.getBucket(name);
  if (bucket === undefined) {
    throw new S3Error("AccessDenied", `Create the bucket ${name} with an S3Bucket resource.`);
  }
  if (isGranted(call, bucket, "Read")) return { status: 200, headers: { location: `/${name}` } };
  throw new S3Error("BucketAlreadyExists", `The bucket ${name} exists, but not for this key.`);
}

/** GetBucketAcl and GetObjectAcl: the owner has full control. */
export function privateAcl({ settings }: Bucket): Answer {
  const owner = ownerFields(settings.owner);
  const grant = [element("Grantee", owner, USER_ATTRIBUTES), field("Permission", "FULL_CONTROL")];
  return documentAnswer("AccessControlPolicy", [
    element("Owner", owner),
    element("AccessControlList", [element("Grant", grant)]),
  ]);
}

/** GetBucketPolicy: the public prefixes, because tools take a bucket without one for private. */
export function publicPolicy({ name, settings: { publicPrefixes = [] } }: Bucket): Answer {
  if (publicPrefixes.length === 0) {
    throw new S3Error("NoSuchBucketPolicy", "The S3Bucket has no publicPrefixes.");
  }
  // A policy writes these characters as variables where they stand for themselves.
  const literal = (text: string): string => text.replace(/[*?$]/g, (one) => `\${${one}}`);
  const Resource = publicPrefixes.map((prefix) => `arn:aws:s3:::${name}/${literal(prefix)}*`);
  const Statement = [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource }];
  const body = JSON.stringify({ Version: "2012-10-17", Statement });
  return { status: 200, headers: { "content-type": "application/json" }, body };
}

/** GetBucketCors: the rules of the S3Bucket. */
export function corsRules({ settings }: Bucket): Answer {
  if (settings.cors.length === 0) {
    throw new S3Error("NoSuchCORSConfiguration", "The S3Bucket has no CORS rules.");
  }
  const rules = settings.cors.map((rule) =>
    element("CORSRule", [
      ...rule.allowedOrigins.map((origin) => field("AllowedOrigin", origin)),
      ...rule.allowedMethods.map((method) => field("AllowedMethod", method)),
      ...rule.allowedHeaders.map((header) => field("AllowedHeader", header)),
      ...rule.exposeHeaders.map((header) => field("ExposeHeader", header)),
      field("MaxAgeSeconds", rule.maxAgeSeconds),
    ]),
  );
  return documentAnswer("CORSConfiguration", rules);
}
