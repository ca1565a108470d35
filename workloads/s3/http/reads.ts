// GetObject and HeadObject, with conditions, ranges and single parts.
import { NULL_VERSION } from "#workloads/core/s3/layout/entries.ts";
import type { ByteRange } from "#workloads/core/s3/protocol/index.ts";
import {
  judgeConditions,
  parseOverrides,
  parsePartNumber,
  parseRange,
} from "#workloads/core/s3/protocol/index.ts";

import type { Bucket, OpenObject } from "../store/object-store.ts";
import { versionIdRefusal } from "../store/refusals.ts";
import { accepted, S3Error, type Answer, type Call } from "./call.ts";
import { checksumHeaders } from "./digests.ts";
import { expirationHeaders } from "./lifecycle.ts";
import { readingBytes } from "./memory.ts";
import { deletedHeaders, versionHeaders } from "./versioning.ts";

/** The part of a call that a read needs. A public read has no signer. */
type Read = Pick<Call, "head" | "address" | "store" | "reserve">;

/** Opens the object that the request names, or a copy's source. Throws why there is none. */
export async function openObject(
  call: Read,
  bucket: Bucket,
  source?: { readonly key: string; readonly versionId?: string },
): Promise<OpenObject> {
  const { key } = source ?? call.address;
  const versionId = source ? source.versionId : call.head.query.get("versionId");
  accepted(versionIdRefusal(versionId));
  const object = await call.store.open(bucket, key, versionId);
  if (object !== undefined) return object;
  const marker = await call.store.findMarker(bucket, key, versionId);
  const headers = marker && deletedHeaders({ versionId: marker.versionId, isMarker: true });
  if (versionId === undefined || (versionId === NULL_VERSION && bucket.versioning === undefined)) {
    throw new S3Error("NoSuchKey", "The key does not exist.", undefined, headers);
  }
  if (marker === undefined) throw new S3Error("NoSuchVersion", "The version does not exist.");
  const code = source === undefined ? "MethodNotAllowed" : "InvalidRequest";
  throw new S3Error(code, "The version is a delete marker.", undefined, headers);
}

/** GetObject, or HeadObject if the method is HEAD. */
export async function getObject(call: Read, bucket: Bucket): Promise<Answer> {
  const { head } = call;
  const overrides = accepted(parseOverrides(head.query));
  const object = await openObject(call, bucket);
  const { info } = object;
  const verdict = judgeConditions(head.headers, "", info);
  if (verdict === "failed") {
    throw new S3Error("PreconditionFailed", "If-Match or If-Unmodified-Since does not hold.");
  }
  const headers: Record<string, string> = {
    etag: `"${info.etag}"`,
    "last-modified": new Date(info.modifiedMs).toUTCString(),
    ...versionHeaders(bucket, info),
  };
  const stored = [...info.headers, ...overrides];
  if (verdict === "notModified") {
    const caching = stored.filter(([name]) => name === "cache-control" || name === "expires");
    return { status: 304, headers: { ...headers, ...Object.fromEntries(caching) } };
  }
  headers["accept-ranges"] = "bytes";
  headers["content-type"] = "binary/octet-stream";
  for (const [name, value] of stored) headers[name] = value;
  if (info.tags !== undefined) headers["x-amz-tagging-count"] = String(info.tags.length);
  if (!head.query.has("versionId")) Object.assign(headers, expirationHeaders(bucket, info));
  const isPart = head.query.has("partNumber");
  const range = isPart
    ? rangeOfPart(call, object)
    : accepted(parseRange(head.headers, info.sizeBytes, info.etag));
  const parts = isPart ? object.parts() : undefined;
  if (parts !== undefined) headers["x-amz-mp-parts-count"] = String(parts.length);
  const { start, end } = range ?? { start: 0, end: info.sizeBytes };
  // Content-Range cannot describe an empty part.
  const isPartial = range !== undefined && end > start;
  if (isPartial) headers["content-range"] = `bytes ${start}-${end - 1}/${info.sizeBytes}`;
  const wantsChecksum = head.headers.get("x-amz-checksum-mode")?.toUpperCase() === "ENABLED";
  if (wantsChecksum && range === undefined) Object.assign(headers, checksumHeaders(info.checksum));
  const answer = { status: isPartial ? 206 : 200, headers, bytes: end - start };
  if (head.method === "HEAD" || start === end) return answer;
  await call.reserve(readingBytes(end - start, info.sizeBytes));
  return { ...answer, body: object.read(start, end) };
}

/** Parts are numbered by position. An object from a single PUT is its own first part. */
function rangeOfPart({ head }: Read, object: OpenObject): ByteRange {
  if (head.headers.has("range")) {
    throw new S3Error("InvalidRequest", "A read may have a Range or a partNumber, not both.");
  }
  const number = accepted(parsePartNumber(head.query.get("partNumber")));
  const parts = object.parts() ?? [object.info];
  const part = parts[number - 1];
  if (part === undefined) {
    throw new S3Error("InvalidPart", `partNumber must be at most ${parts.length} for this object.`);
  }
  const start = parts.slice(0, number - 1).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  return { start, end: start + part.sizeBytes };
}
