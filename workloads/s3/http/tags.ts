// The operations on an object's tags. They change neither its entity tag nor its time.
import type { ObjectTags } from "#workloads/core/s3/layout/entries.ts";
import { element, field, parseTagDocument } from "#workloads/core/s3/protocol/index.ts";

import type { Bucket } from "../store/object-store.ts";
import { payloadOf, readDocument } from "./body.ts";
import { accepted, documentAnswer, type Answer, type Call } from "./call.ts";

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
  accepted(await call.store.replaceTags(bucket, call.address.key, tags));
  return { status: 200 };
}

/** DeleteObjectTagging removes all tags. */
export async function deleteTags(call: Call, bucket: Bucket): Promise<Answer> {
  accepted(await call.store.replaceTags(bucket, call.address.key, []));
  return { status: 204 };
}
