// The status of buckets and keys, from the observed content of the index and the Secret.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type {
  S3BucketStatus,
  S3KeyStatus,
  S3Store,
  S3UsageStatus,
} from "#api/rawstor/v1alpha1/index.ts";
import { counted, present, sizeText } from "#controllers/objects/index.ts";

import { pendingDeletions, type BucketPlan, type ObservedBucket } from "../plan/bucket.ts";
import type { KeyPlan, ObservedKey } from "../plan/key.ts";
import type { S3Call, Trouble } from "../plan/model.ts";
import { accessKeyIdOf, conditionOf, storeEndpoint, timeOf } from "../plan/model.ts";
import { degradedReady, readyConditions, troubleOf, type PassOutcome } from "./ready.ts";

/** The status fields, without those that the framework adds. */
export type Fields<Status> = Omit<Status, "conditions" | "observedGeneration">;

/** The fields, conditions and Events of a status. */
export interface Draft<Status> {
  readonly fields: Fields<Status>;
  readonly conditions: readonly ConditionDraft[];
  readonly events?: readonly (Trouble & { readonly type: "Warning" })[];
}

const CANCELLED = {
  type: "Warning",
  reason: REASONS.DataRetained,
  message: "the pending deletion of an earlier S3Bucket of this name is cancelled",
} as const;

/** Computes the status of an S3Bucket. */
export function bucketStatus(
  observed: ObservedBucket,
  { own, calls }: BucketPlan,
  outcome: PassOutcome,
): Draft<S3BucketStatus> {
  const { bucket, store, recorded } = observed;
  const [pending] = outcome.kind === "finalizing" ? [] : pendingDeletions(observed);
  const damage = own?.damage;
  const isSilent =
    damage?.unavailable === damage?.objects && (store?.status?.segments?.lost ?? 0) === 0;
  const unreadable = damage && {
    reason: isSilent ? REASONS.Unreachable : REASONS.Lost,
    message: `${counted(damage.objects, "object")} cannot be read: see status.damage`,
  };
  const trouble =
    troubleOf(outcome) ?? unreadable ?? underWay(calls, "the bucket is being recorded");
  const lastId = bucket.status?.id;
  const isLost =
    recorded.kind === "known" &&
    pending === undefined &&
    lastId !== undefined &&
    lastId !== own?.id;
  const message = "the index has lost this bucket with its objects, as after a restore";
  const isReported = isLost && outcome.kind !== "finalizing";
  return {
    fields: present({
      endpoint: own && storeEndpoint(bucket.spec.store, store?.spec.tls),
      // The id is kept while the store is unavailable, because a deletion needs it.
      id: recorded.kind === "known" ? own?.id : (lastId ?? pending?.id),
      versioning: recorded.kind === "known" ? own?.versioning : bucket.status?.versioning,
      usage: own?.usage && usageOf(own.usage),
      noncurrent: own?.noncurrent && usageOf(own.noncurrent),
      lastScanAt: timeOf(own?.scannedMs),
      damage:
        damage &&
        present({
          objects: damage.objects,
          checkedAt: timeOf(damage.checkedMs),
          page: damage.page,
          pages: damage.pages,
          items: damage.items,
        }),
    }),
    conditions: bucketConditions(bucket.spec.store, own && store, trouble),
    events: [
      ...(isReported ? [{ type: "Warning", reason: REASONS.Lost, message } as const] : []),
      ...(pending === undefined ? [] : [CANCELLED]),
    ],
  };
}

/** A count of objects as a status shows it. */
export function usageOf({ objects, bytes }: S3UsageStatus): S3UsageStatus {
  return { objects, bytes, size: sizeText(bytes) };
}

/** The faults of a store that still answers, by the reason of its condition Ready. */
const STORE_FAULTS: ReadonlyMap<string, string> = new Map([
  [REASONS.Degraded, "it lacks a gateway"],
  [REASONS.Lost, "some of the store's data cannot be read; none is known to be in this bucket"],
  [REASONS.NotWritable, "uploads fail"],
  [REASONS.Unreachable, "some of the store's targets cannot be reached"],
  [REASONS.WrongPassphrase, "some gateways have a wrong passphrase"],
]);

/** The store's messages name nodes and count the objects of others, so tenants get only reasons. */
function bucketConditions(
  name: string,
  store: S3Store | undefined,
  trouble: Trouble | undefined,
): readonly ConditionDraft[] {
  const well = `S3Store ${name} serves the bucket`;
  const fault = STORE_FAULTS.get(conditionOf(store, conditions.READY)?.reason ?? "");
  const ready =
    trouble === undefined && fault !== undefined
      ? [degradedReady(`${well}, but ${fault}`)]
      : readyConditions(trouble, well);
  const redundant = conditionOf(store, conditions.REDUNDANT);
  if (redundant === undefined || redundant.status === "Unknown") return ready;
  const { type, status, reason } = redundant;
  const state =
    status === "True" ? "has all its replicas" : "lacks redundancy; its status says where";
  return [...ready, { type, status, reason, message: `S3Store ${name} ${state}` }];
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
