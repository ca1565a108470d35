// Shows the expiry fields of an S3Bucket to clients, each as a lifecycle rule for all objects.
import { element, field, type Xml, type XmlChildren } from "#workloads/core/s3/protocol/index.ts";

import type { Bucket, ObjectInfo } from "../store/object-store.ts";
import { DAY_MS } from "../sweeper/options.ts";
import { documentAnswer, S3Error, type Answer } from "./call.ts";

const RULE_ID = "expiryDays";

/** GetBucketLifecycleConfiguration. Throws NoSuchLifecycleConfiguration if nothing expires. */
export function lifecycleRules({ settings: { expiryDays, noncurrentExpiryDays } }: Bucket): Answer {
  if (expiryDays === undefined && noncurrentExpiryDays === undefined) {
    throw new S3Error("NoSuchLifecycleConfiguration", "The S3Bucket has no expiryDays.");
  }
  const rule = (id: string, ...actions: XmlChildren): Xml =>
    element("Rule", [
      field("ID", id),
      element("Filter", [field("Prefix", "")]),
      field("Status", "Enabled"),
      ...actions,
    ]);
  return documentAnswer("LifecycleConfiguration", [
    expiryDays === undefined
      ? undefined
      : rule(RULE_ID, element("Expiration", [field("Days", expiryDays)])),
    noncurrentExpiryDays === undefined
      ? undefined
      : rule(
          "noncurrentExpiryDays",
          element("Expiration", [field("ExpiredObjectDeleteMarker", true)]),
          element("NoncurrentVersionExpiration", [field("NoncurrentDays", noncurrentExpiryDays)]),
        ),
  ]);
}

/** The time from which the sweeper deletes the object. Unlike S3, it does not wait for midnight. */
export function expirationHeaders(
  { settings: { expiryDays } }: Bucket,
  { modifiedMs }: ObjectInfo,
): Record<string, string> {
  if (expiryDays === undefined) return {};
  const date = new Date(modifiedMs + expiryDays * DAY_MS).toUTCString();
  return { "x-amz-expiration": `expiry-date="${date}", rule-id="${RULE_ID}"` };
}
