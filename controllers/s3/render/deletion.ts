// The record of a bucket that was deleted while its store could not be asked. It lets the S3Bucket
// and its namespace go at once; the store deletes the bucket when it answers again.
import { utf8Encode } from "#api/base/index.ts";
import { LABELS, MANAGED_BY, sha256Hex } from "#api/meta/index.ts";
import { configMap } from "#controllers/objects/index.ts";

import type { BucketDeletion, KeptChild } from "../plan/model.ts";

/** Value of the component label of such records. */
export const DELETION_COMPONENT = "s3-bucket-deletion";

/** Labels that select the records of a store. */
export function deletionSelector(store: string): Readonly<Record<string, string>> {
  return { [LABELS.component]: DELETION_COMPONENT, [LABELS.s3Store]: store };
}

/** A ConfigMap in the operator's namespace, where tenants cannot write. */
export function renderDeletion(
  store: string,
  { bucket, id, owner }: BucketDeletion,
  namespace: string,
): KeptChild {
  const name = `${store}-s3-deletion-${sha256Hex(utf8Encode(`${bucket}/${id}`)).slice(0, 16)}`;
  const labels = { ...deletionSelector(store), [LABELS.managedBy]: MANAGED_BY.rawstor };
  const object = configMap({ name, namespace, labels, data: { bucket, id, owner } });
  return { object, ownership: "Label", prune: "Keep" };
}
