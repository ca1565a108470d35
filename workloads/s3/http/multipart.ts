// Multipart uploads. The entity tag and the checksum of the object come from those of its parts.
import { assert } from "#api/base/index.ts";
import type { StoredChecksum } from "#workloads/core/s3/layout/entries.ts";
import type { ListedPart, StatedChecksum } from "#workloads/core/s3/protocol/index.ts";
import {
  combineCrcs,
  CRCS,
  field,
  isCrc,
  parseChecksumScheme,
  parseCompleteDocument,
  parseCopyRange,
  parsePartNumber,
  parseStatedChecksum,
  parseStoredHeaders,
  parseTagHeader,
  uriEncodePath,
} from "#workloads/core/s3/protocol/index.ts";

import type { Bucket, Digests, PartInfo, UploadInfo, UploadRef } from "../store/object-store.ts";
import { badChecksum, payloadOf, readDocument, requestBody, storedPayloadOf } from "./body.ts";
import { accepted, documentAnswer, documentTime, S3Error, type Answer, type Call } from "./call.ts";
import { algorithmOf, checksumHeaders, digestFields } from "./digests.ts";
import { writingBytes } from "./memory.ts";
import { copiedBody, createdHeaders, openSource, writeConditionsOf } from "./writes.ts";

/** The upload that the request names. */
export function uploadRefOf({ address, head }: Call): UploadRef {
  return { key: address.key, uploadId: head.query.get("uploadId") ?? "" };
}

async function openUpload(call: Call, bucket: Bucket): Promise<UploadInfo> {
  const upload = await call.store.getUpload(bucket, uploadRefOf(call));
  if (upload !== undefined) return upload;
  throw new S3Error("NoSuchUpload", "The upload does not exist; it may have ended.");
}

/** Handles the S3 operation CreateMultipartUpload. */
export async function createUpload(call: Call, bucket: Bucket): Promise<Answer> {
  const { key } = call.address;
  const headers = accepted(parseStoredHeaders(call.head.headers));
  const checksum = accepted(parseChecksumScheme(call.head.headers));
  const tags = accepted(parseTagHeader(call.head.headers));
  const upload = accepted(await call.store.createUpload(bucket, key, { headers, tags, checksum }));
  const answer = documentAnswer("InitiateMultipartUploadResult", [
    field("Bucket", bucket.name),
    field("Key", key),
    field("UploadId", upload.uploadId),
  ]);
  if (checksum === undefined) return answer;
  const { algorithm, type } = checksum;
  return {
    ...answer,
    headers: { "x-amz-checksum-algorithm": algorithm, "x-amz-checksum-type": type },
  };
}

/** UploadPart. The upload's checksum is computed even if the client does not state it. */
export async function uploadPart(call: Call, bucket: Bucket): Promise<Answer> {
  const number = accepted(parsePartNumber(call.head.query.get("partNumber")));
  const payload = storedPayloadOf(call);
  const upload = await openUpload(call, bucket);
  const algorithm = algorithmOf(upload.checksum) ?? payload.algorithm;
  if ((payload.algorithm ?? algorithm) !== algorithm) {
    throw new S3Error("InvalidRequest", `The parts of this upload need ${algorithm} checksums.`);
  }
  await call.reserve(writingBytes(payload.bytes));
  const body = requestBody(call, { ...payload, algorithm });
  const part = accepted(await call.store.putPart(bucket, upload, number, body));
  return { status: 200, headers: { etag: `"${part.etag}"`, ...checksumHeaders(part.checksum) } };
}

/** Handles the S3 operation UploadPartCopy. */
export async function uploadPartCopy(call: Call, bucket: Bucket): Promise<Answer> {
  const number = accepted(parsePartNumber(call.head.query.get("partNumber")));
  const upload = await openUpload(call, bucket);
  const { object, headers } = await openSource(call);
  const wanted = call.head.headers.get("x-amz-copy-source-range");
  const range = accepted(parseCopyRange(wanted, object.info.sizeBytes));
  const body = copiedBody(call, object, range, algorithmOf(upload.checksum));
  const part = accepted(await call.store.putPart(bucket, upload, number, body));
  const answer = documentAnswer("CopyPartResult", [
    field("LastModified", documentTime(part.modifiedMs)),
    ...digestFields(part),
  ]);
  return { ...answer, headers };
}

/** Handles the S3 operation AbortMultipartUpload. */
export async function abortUpload(call: Call, bucket: Bucket): Promise<Answer> {
  accepted(await call.store.abort(bucket, uploadRefOf(call)));
  return { status: 204 };
}

/** CompleteMultipartUpload. Its checksum header describes the object, not the document. */
export async function completeUpload(call: Call, bucket: Bucket): Promise<Answer> {
  const conditions = writeConditionsOf(call);
  const stated = accepted(parseStatedChecksum(call.head.headers));
  const payload = payloadOf(call);
  const ofDocument = stated ? { ...payload, algorithm: undefined, checksum: undefined } : payload;
  const parts = accepted(parseCompleteDocument(await readDocument(call, ofDocument)));
  const finish = (stored: readonly PartInfo[], upload: UploadInfo): Digests => {
    checkParts(call, parts, stored);
    const md5 = call.startDigest("MD5");
    for (const { etag } of stored) md5.update(Buffer.from(etag, "hex"));
    const etag = `${md5.digest().toString("hex")}-${stored.length}`;
    return { etag, checksum: objectChecksum(call, stored, upload, stated) };
  };
  const request = { parts, conditions, finish };
  const info = accepted(await call.store.complete(bucket, uploadRefOf(call), request));
  const answer = documentAnswer("CompleteMultipartUploadResult", [
    field("Location", uriEncodePath(call.head.path)),
    field("Bucket", bucket.name),
    field("Key", info.key),
    ...digestFields(info),
    field("ChecksumType", info.checksum?.type),
  ]);
  return { ...answer, headers: createdHeaders(bucket, info) };
}

function checkParts(call: Call, listed: readonly ListedPart[], stored: readonly PartInfo[]): void {
  for (const [index, { number, checksums }] of listed.entries()) {
    const known = stored[index]?.checksum;
    const wrong = checksums.find(
      ({ algorithm, value }) => algorithm !== known?.algorithm || value !== known.value,
    );
    if (wrong !== undefined) {
      throw new S3Error("InvalidPart", `Part ${number} lacks the listed ${wrong.algorithm} value.`);
    }
  }
  const bytes = String(stored.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
  if ((call.head.headers.get("x-amz-mp-object-size") ?? bytes) !== bytes) {
    throw new S3Error("InvalidRequest", `x-amz-mp-object-size differs from the parts' ${bytes}.`);
  }
}

/** An upload that began without an algorithm gets a checksum only if Complete states one. */
function objectChecksum(
  call: Call,
  parts: readonly PartInfo[],
  upload: UploadInfo,
  stated: StatedChecksum | undefined,
): StoredChecksum | undefined {
  const algorithm = algorithmOf(upload.checksum) ?? stated?.algorithm;
  if (algorithm === undefined) return undefined;
  const isWhole = isCrc(algorithm) && stated?.value.includes("-") !== true;
  const type = upload.checksum?.type ?? (isWhole ? "FULL_OBJECT" : "COMPOSITE");
  if ((call.head.headers.get("x-amz-checksum-type")?.toUpperCase() ?? type) !== type) {
    throw new S3Error("BadDigest", `x-amz-checksum-type must be ${type} for this upload.`);
  }
  const sums = parts.map(({ number, checksum, sizeBytes }) => {
    if (checksum?.algorithm !== algorithm) {
      throw new S3Error("InvalidRequest", `Part ${number} has no ${algorithm} checksum.`);
    }
    return { sum: Buffer.from(checksum.value, "base64"), bytes: sizeBytes };
  });
  let value: string;
  if (type === "COMPOSITE") {
    const digest = call.startDigest(algorithm);
    for (const { sum } of sums) digest.update(sum);
    value = `${digest.digest().toString("base64")}-${parts.length}`;
  } else {
    assert(isCrc(algorithm), "only a CRC covers a whole multipart object");
    const crcs = sums.map(({ sum, bytes }) => ({ crc: BigInt(`0x${sum.toString("hex")}`), bytes }));
    const hex = combineCrcs(algorithm, crcs).toString(16);
    value = Buffer.from(hex.padStart(CRCS[algorithm].bits / 4, "0"), "hex").toString("base64");
  }
  const spellings = [value, value.replace(/-\d+$/, "")];
  if (
    stated !== undefined &&
    (stated.algorithm !== algorithm || !spellings.includes(stated.value))
  ) {
    throw badChecksum(stated.algorithm);
  }
  return { algorithm, type, value };
}
