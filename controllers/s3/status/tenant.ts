// The status of buckets and keys, from the observed content of the index and the Secret.
import type { ConditionDraft } from "#api/meta/index.ts";
import { REASONS } from "#api/meta/index.ts";
import type { S3BucketStatus, S3KeyStatus } from "#api/rawstor/v1alpha1/index.ts";
import { present } from "#controllers/objects/index.ts";

import type { BucketPlan, ObservedBucket } from "../plan/bucket.ts";
import type { KeyPlan, ObservedKey } from "../plan/key.ts";
import type { S3Call, Trouble } from "../plan/model.ts";
import { accessKeyIdOf, storeEndpoint, timeOf } from "../plan/model.ts";
import type { PassOutcome } from "./ready.ts";
import { readyConditions, troubleOf } from "./ready.ts";

/** The status fields, without those that the framework adds. */
export type Fields<Status> = Omit<Status, "conditions" | "observedGeneration">;

/** The fields, conditions and Events of a status. */
export interface Draft<Status> {
  readonly fields: Fields<Status>;
  readonly conditions: readonly ConditionDraft[];
  readonly events?: readonly (Trouble & { readonly type: "Warning" })[];
}

/** Computes the status of an S3Bucket. */
export function bucketStatus(
  { bucket, recorded }: ObservedBucket,
  { own, calls }: BucketPlan,
  outcome: PassOutcome,
): Draft<S3BucketStatus> {
  const trouble = troubleOf(outcome) ?? underWay(calls, "the bucket is being recorded");
  const lastId = bucket.status?.id;
  const isLost = recorded.kind === "known" && lastId !== undefined && lastId !== own?.id;
  const message = "the index has lost this bucket with its objects, as after a restore";
  const isReported = isLost && outcome.kind !== "finalizing";
  return {
    fields: present({
      endpoint: own && storeEndpoint(bucket.spec.store),
      // The id is kept while the store is unavailable, because a deletion needs it.
      id: recorded.kind === "known" ? own?.id : lastId,
      usage: own?.usage && { objects: own.usage.objects, bytes: own.usage.bytes },
      lastScanAt: timeOf(own?.scannedMs),
    }),
    conditions: readyConditions(trouble, `S3Store ${bucket.spec.store} serves the bucket`),
    events: isReported ? [{ type: "Warning", reason: REASONS.Lost, message }] : [],
  };
}

/** Computes the status of an S3Key. */
export function keyStatus(
  { key }: ObservedKey,
  plan: KeyPlan,
  outcome: PassOutcome,
): Draft<S3KeyStatus> {
  const { name, uid } = key.metadata;
  const trouble =
    troubleOf(outcome) ?? plan.trouble ?? underWay(plan.calls, "the key is being recorded");
  return {
    fields: { accessKeyId: accessKeyIdOf(uid) },
    conditions: readyConditions(trouble, `the Secret ${name} holds the key`),
  };
}

function underWay(calls: readonly S3Call[], message: string): Trouble | undefined {
  return calls.length === 0 ? undefined : { reason: REASONS.Progressing, message };
}
