// PostObject: the upload of a browser's form. Once its policy admits the fields, they take the
// place of the request's headers, and the file that of its body.
import { utf8Decode } from "#api/base/index.ts";
import type { FormFields, SizeRange } from "#workloads/core/s3/protocol/index.ts";
import {
  checkEncryption,
  checkFormPolicy,
  checkHeaders,
  field,
  parseAlgorithm,
  parseFormFields,
  parseFormHeaders,
  parseFormPolicy,
  parsePayload,
  parseStoredHeaders,
  parseTagDocument,
  parseTagHeader,
  renderDocument,
  uriEncode,
  uriEncodePath,
} from "#workloads/core/s3/protocol/index.ts";

import type { Bucket, ObjectInfo } from "../store/object-store.ts";
import { grantedBucket } from "./access.ts";
import { parseDocument, requestBody } from "./body.ts";
import { accepted, S3Error, type Answer, type Call } from "./call.ts";
import type { FormHead } from "./form-reader.ts";
import { writingBytes } from "./memory.ts";
import { writtenHeaders } from "./writes.ts";

/** A form whose policy is correctly signed. */
export interface SignedForm extends FormHead {
  readonly file: AsyncIterable<Uint8Array>;
  /** The scheme and host to which the client sent it. */
  readonly origin: string;
}

/** Stores the file if the policy admits it and the signing key may write to the bucket. */
export async function postObject(call: Call, form: SignedForm, nowMs: number): Promise<Answer> {
  const { store, address } = call;
  const encoded = Buffer.from(form.fields.get("policy") ?? "", "base64");
  const policy = accepted(parseFormPolicy(utf8Decode(encoded) ?? ""));
  const fields = accepted(parseFormFields(form.fields, form.fileName, address.bucket));
  accepted(checkFormPolicy(policy, fields, nowMs));
  const headers = accepted(parseFormHeaders(fields));
  accepted(checkHeaders({ ...call.head, headers }, "PostObject"));
  accepted(checkEncryption(headers, "PostObject", store.isEncrypted()));
  const bucket = await grantedBucket(call, address.bucket, "ReadWrite");
  const tagging = fields.get("tagging") ?? "";
  const tags = tagging === "" ? parseTagHeader(headers) : parseTagDocument(parseDocument(tagging));
  const options = { headers: accepted(parseStoredHeaders(headers)), tags: accepted(tags) };
  const stated = accepted(parsePayload(headers, call.claim.payloadHash));
  const named = accepted(parseAlgorithm(headers, "x-amz-checksum-algorithm"));
  const payload = { ...stated, bytes: undefined, algorithm: stated.algorithm ?? named };
  await call.reserve(writingBytes(payload.bytes));
  const client = { receive: () => within(policy, form.file), isGone: () => call.client.isGone() };
  const body = requestBody({ ...call, client }, payload);
  const info = accepted(await store.put(bucket, fields.get("key") ?? "", body, options));
  const path = `${call.head.path.replace(/\/$/, "")}/${info.key}`;
  return successOf(fields, bucket, info, form.origin + uriEncodePath(path));
}

async function* within(
  { minBytes, maxBytes }: SizeRange,
  file: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const rule = `The policy's content-length-range admits ${minBytes} to ${maxBytes} bytes.`;
  let bytes = 0;
  for await (const piece of file) {
    bytes += piece.length;
    if (bytes > maxBytes) throw new S3Error("EntityTooLarge", rule);
    yield piece;
  }
  if (bytes < minBytes) throw new S3Error("EntityTooSmall", rule);
}

/** As in S3, a redirect that is no URL and an unknown status count as absent. */
function successOf(fields: FormFields, bucket: Bucket, info: ObjectInfo, location: string): Answer {
  const headers = { ...writtenHeaders(bucket, info), location };
  const etag = `"${info.etag}"`;
  const target = URL.parse(fields.get("success_action_redirect") ?? fields.get("redirect") ?? "");
  if (target?.protocol === "http:" || target?.protocol === "https:") {
    const result = `bucket=${bucket.name}&key=${uriEncode(info.key)}&etag=${uriEncode(etag)}`;
    target.search += target.search === "" ? result : `&${result}`;
    return { status: 303, headers: { ...headers, location: target.href } };
  }
  const status = fields.get("success_action_status");
  if (status !== "201") return { status: status === "200" ? 200 : 204, headers };
  const body = renderDocument("PostResponse", [
    field("Location", location),
    field("Bucket", bucket.name),
    field("Key", info.key),
    field("ETag", etag),
  ]);
  return { status: 201, headers, body };
}
