// What a bucket needs next. Pure. The index, not Kubernetes, records who owns a name, so ownership
// outlasts a retained S3Bucket and its namespace.
import { REASONS } from "#api/meta/index.ts";
import type { S3Bucket } from "#api/rawstor/v1alpha1/index.ts";
import type { S3BucketReport, S3BucketSettings } from "#api/workload/s3-admin.ts";
import type { Halt } from "#controllers/objects/index.ts";
import { present } from "#controllers/objects/index.ts";

import type { Asked, S3Call, Stored, Trouble } from "./model.ts";
import { bytesOf, isSameJson, READ_BACK_MS } from "./model.ts";

/** Everything that one pass knows about a bucket. */
export interface ObservedBucket {
  readonly bucket: Stored<S3Bucket>;
  readonly hasStore: boolean;
  /** The value is undefined if the index has no bucket of this name. */
  readonly recorded: Asked<S3BucketReport | undefined>;
}

/** The decisions of one pass. */
export interface BucketPlan {
  readonly halt: Halt | undefined;
  /** The bucket in the index, if this namespace owns it. */
  readonly own: S3BucketReport | undefined;
  readonly calls: readonly S3Call[];
}

/** Decides. */
export function planBucket({ bucket, recorded }: ObservedBucket): BucketPlan {
  if (recorded.kind === "unknown") {
    const { reason, message } = recorded;
    return { halt: { kind: "held", reason, message }, own: undefined, calls: [] };
  }
  const [{ name }, { store }] = [bucket.metadata, bucket.spec];
  const settings = settingsOf(bucket);
  const own = recorded.value;
  if (own !== undefined && own.settings.owner !== settings.owner) {
    const message = `another namespace owns the bucket ${name} of ${store}; use another name`;
    // Held, not refused: the name becomes free without an edit when its owner deletes the bucket.
    const halt: Halt = { kind: "held", reason: REASONS.NameConflict, message };
    return { halt, own: undefined, calls: [] };
  }
  const put: S3Call = { kind: "put-bucket", store, name, settings };
  return { halt: undefined, own, calls: isSameJson(settings, own?.settings) ? [] : [put] };
}

/** What stands between a deleted S3Bucket and its end. */
export type BucketEnding =
  | { readonly kind: "done" }
  | (Trouble & {
      readonly kind: "waiting";
      readonly calls?: readonly S3Call[];
      readonly requeueAfterMs?: number;
    });

/** Deletes the bucket if its policy says so. Without a store, the data stays in the index. */
export function finalizeBucket({ bucket, hasStore, recorded }: ObservedBucket): BucketEnding {
  const { name, namespace: owner = "" } = bucket.metadata;
  const { store, deletionPolicy } = bucket.spec;
  if (deletionPolicy !== "Delete" || !hasStore) return { kind: "done" };
  if (recorded.kind === "unknown") {
    return { kind: "waiting", reason: recorded.reason, message: recorded.message };
  }
  if (recorded.value?.settings.owner !== owner) return { kind: "done" };
  return {
    kind: "waiting",
    reason: REASONS.Deleting,
    message: "the bucket is being deleted",
    calls: [{ kind: "delete-bucket", store, name, owner }],
    requeueAfterMs: READ_BACK_MS,
  };
}

function settingsOf({ metadata, spec }: Stored<S3Bucket>): S3BucketSettings {
  return present({
    owner: metadata.namespace ?? "",
    cors: (spec.cors ?? []).map((rule) =>
      present({
        allowedOrigins: rule.allowedOrigins,
        allowedMethods: rule.allowedMethods,
        allowedHeaders: rule.allowedHeaders ?? [],
        exposeHeaders: rule.exposeHeaders ?? [],
        maxAgeSeconds: rule.maxAgeSeconds,
      }),
    ),
    quotaBytes: spec.quota === undefined ? undefined : bytesOf(spec.quota),
    expiryDays: spec.expiryDays,
  });
}
