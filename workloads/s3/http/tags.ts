// The operations on an object's tags. They change neither its entity tag nor its time.
import type { ObjectTags } from "#workloads/core/s3/layout/entries.ts";
import { element, field, parseTagDocument } from "#workloads/core/s3/protocol/index.ts";

import type { Bucket } from "../store/object-store.ts";
import { payloadOf, readDocument } from "./body.ts";
import { accepted, documentAnswer, type Answer, type Call } from "./call.ts";
import { versionHeaders } from "./versioning.ts";

/** The answer of GetObjectTagging and GetBucketTagging. */
export function tagsAnswer(tags: ObjectTags = []): Answer {
  const all = tags.map(([key, value]) =>
    element("Tag", [field("Key", key), field("Value", value)]),
  );
  return documentAnswer("Tagging", [element("TagSet", all)]);
}

/** PutObjectTagging replaces all tags. */
export async function putTags(call: Call, bucket: Bucket): Promise<Answer> {
  const tags = accepted(parseTagDocument(await readDocument(call, payloadOf(call))));
  return { status: 200, headers: await replaceTags(call, bucket, tags) };
}

/** DeleteObjectTagging removes all tags. */
export async function deleteTags(call: Call, bucket: Bucket): Promise<Answer> {
  return { status: 204, headers: await replaceTags(call, bucket, []) };
}

async function replaceTags(
  { store, address, head }: Call,
  bucket: Bucket,
  tags: ObjectTags,
): Promise<Record<string, string>> {
  const info = await store.replaceTags(bucket, address.key, tags, head.query.get("versionId"));
  return versionHeaders(bucket, accepted(info));
}
