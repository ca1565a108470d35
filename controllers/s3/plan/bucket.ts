// Plans the next step for a bucket. Pure. The index, not Kubernetes, records who owns a name, so
// ownership outlasts a retained S3Bucket and its namespace.
import { REASONS } from "#api/meta/index.ts";
import type { S3Bucket, S3Store } from "#api/rawstor/v1alpha1/index.ts";
import type { S3BucketReport, S3BucketSettings } from "#api/workload/s3/s3-admin.ts";
import { haltAt, present, type Halt } from "#controllers/objects/index.ts";

import { renderDeletion } from "../render/deletion.ts";
import type { Asked, Ending, RecordedDeletion, S3Call, Stored, Trouble } from "./model.ts";
import { bytesOf, isSameJson, READ_BACK_MS } from "./model.ts";

/**
 * A CORS origin: no path, and a scheme unless a wildcard replaces it. Sandboxed pages send "null".
 */
const ORIGIN = /^([^/]+:\/\/[^/]+|(https?)?\*[^/]*|null)$/;

/** The state of a bucket that one reconcile pass has observed. */
export interface ObservedBucket {
  readonly bucket: Stored<S3Bucket>;
  readonly store: S3Store | undefined;
  /** Why its namespace may not use the store. */
  readonly forbidden: Trouble | undefined;
  readonly deletions: readonly RecordedDeletion[];
  /** The value is undefined if the index has no bucket of this name. */
  readonly recorded: Asked<S3BucketReport | undefined>;
}

/** The decisions of one pass. */
export interface BucketPlan {
  readonly halt: Halt | undefined;
  /** The bucket in the index, if it belongs to this S3Bucket. */
  readonly own: S3BucketReport | undefined;
  readonly calls: readonly S3Call[];
}

/** The recorded deletions of this S3Bucket's predecessors. */
export function pendingDeletions({
  bucket,
  deletions,
}: ObservedBucket): readonly RecordedDeletion[] {
  const { name, namespace } = bucket.metadata;
  return deletions.filter((one) => one.bucket === name && one.owner === namespace);
}

function cancellations(observed: ObservedBucket): readonly S3Call[] {
  return pendingDeletions(observed).map(({ record }) => ({ kind: "end-deletion", record }));
}

/** An S3Bucket that is back cancels the deletion of its data, also while it is held or refused. */
export function planBucket(observed: ObservedBucket): BucketPlan {
  const plan = planSettings(observed);
  return { ...plan, calls: [...cancellations(observed), ...plan.calls] };
}

/** Decides whether to hold, refuse or record the bucket. */
function planSettings(observed: ObservedBucket): BucketPlan {
  const { bucket, forbidden, deletions, recorded } = observed;
  // These problems hold the bucket instead of refusing it, because each can end without an edit of
  // the S3Bucket.
  const held = ({ reason, message }: Trouble, own?: S3BucketReport): BucketPlan => {
    return { halt: { kind: "held", reason, message }, own, calls: [] };
  };
  if (recorded.kind === "unknown") return held(forbidden ?? recorded);
  const [{ name }, { store }] = [bucket.metadata, bucket.spec];
  // Forbidden prefixes must not hold back the other settings, such as a longer expiry.
  const denied = publicTrouble(observed);
  const { publicPrefixes: _, ...unpublished } = settingsOf(bucket);
  const settings: S3BucketSettings = denied === undefined ? settingsOf(bucket) : unpublished;
  const own = recorded.value;
  if (deletions.some(({ id }) => id === own?.id)) {
    const message = `an earlier bucket ${name} is being deleted`;
    return held(forbidden ?? { reason: REASONS.Progressing, message });
  }
  if (own !== undefined && own.settings.owner !== settings.owner) {
    const message = `another namespace owns the bucket ${name} of ${store}; use another name`;
    return held(forbidden ?? { reason: REASONS.NameConflict, message });
  }
  if (forbidden !== undefined)
    return { ...held(forbidden, own), calls: unpublish(bucket, own, []) };
  const halt = refusalOf(bucket);
  if (halt !== undefined) {
    return { halt, own, calls: unpublish(bucket, own, settings.publicPrefixes ?? []) };
  }
  const put: S3Call = { kind: "put-bucket", store, name, settings };
  const calls = isSameJson(settings, own?.settings) ? [] : [put];
  return denied === undefined ? { halt: undefined, own, calls } : { ...held(denied, own), calls };
}

/**
 * Deletes the bucket if its policy says so. If the store cannot be asked, the deletion is recorded
 * in `namespace` for later. An S3Bucket whose status has no id then leaves the index as it is.
 */
export function finalizeBucket(observed: ObservedBucket, namespace: string): Ending {
  const { bucket, recorded } = observed;
  const { name, namespace: owner = "" } = bucket.metadata;
  const { store, deletionPolicy } = bucket.spec;
  if (deletionPolicy !== "Delete") {
    const calls = cancellations(observed);
    const message = "an earlier deletion of the bucket is being cancelled";
    if (calls.length === 0) return { kind: "done" };
    return {
      kind: "waiting",
      reason: REASONS.Deleting,
      message,
      calls,
      requeueAfterMs: READ_BACK_MS,
    };
  }
  if (recorded.kind === "unknown") {
    const id = bucket.status?.id;
    if (id === undefined) return { kind: "done" };
    const record = renderDeletion(store, { bucket: name, id, owner }, namespace);
    return { kind: "done", children: [record] };
  }
  if (recorded.value?.settings.owner !== owner) return { kind: "done" };
  return {
    kind: "waiting",
    reason: REASONS.Deleting,
    message: "the bucket is being deleted",
    calls: [
      { kind: "confirm-deletion", bucket: { namespace: owner, name, store } },
      { kind: "delete-bucket", store, name, owner },
    ],
    requeueAfterMs: READ_BACK_MS,
  };
}

function publicTrouble({ bucket, store }: ObservedBucket): Trouble | undefined {
  const { publicPrefixes = [] } = bucket.spec;
  if (publicPrefixes.length === 0 || store?.spec.allowPublicReads === true) return undefined;
  const mend = "remove them, or let a cluster administrator set its spec.allowPublicReads";
  const message = `spec.publicPrefixes: the S3Store serves no public objects; ${mend}`;
  return { reason: REASONS.Forbidden, message };
}

/**
 * Withdraws the recorded public prefixes except `kept`, and changes nothing else. An S3Bucket that
 * is held or refused must not keep more objects public than it may.
 */
function unpublish(
  { metadata: { name }, spec: { store } }: Stored<S3Bucket>,
  own: S3BucketReport | undefined,
  kept: readonly string[],
): readonly S3Call[] {
  if (own === undefined) return [];
  const { publicPrefixes = [], ...rest } = own.settings;
  const staying = publicPrefixes.filter((prefix) => kept.includes(prefix));
  if (staying.length === publicPrefixes.length) return [];
  const settings = staying.length === 0 ? rest : { ...rest, publicPrefixes: staying };
  return [{ kind: "put-bucket", store, name, settings }];
}

/** Refuses settings that the schema accepts, but that cannot work as intended. */
function refusalOf({ spec }: S3Bucket): Halt | undefined {
  const { quota, cors = [], publicPrefixes = [] } = spec;
  const refused = (path: string, message: string): Halt =>
    haltAt("refused", { reason: REASONS.Invalid, path, message });
  if (typeof quota === "string" && /[num]$/.test(quota)) {
    return refused("spec.quota", `${quota} counts fractions of a byte; use a unit such as Mi`);
  }
  if (typeof quota === "number" && quota < 0) return refused("spec.quota", "use 0 or more");
  if (spec.noncurrentExpiryDays !== undefined && spec.versioning === undefined) {
    return refused("spec.noncurrentExpiryDays", "set spec.versioning too, or remove this field");
  }
  const pattern = publicPrefixes.findIndex((prefix) => /^\/|\*$/.test(prefix));
  if (pattern >= 0) {
    const message =
      'a prefix has no leading slash and no wildcard: use images/, or "" for all keys';
    return refused(`spec.publicPrefixes[${pattern}]`, message);
  }
  for (const [rule, { allowedOrigins }] of cors.entries()) {
    const at = allowedOrigins.findIndex((origin) => !ORIGIN.test(origin));
    if (at < 0) continue;
    const message = "an origin has a scheme and no path or final slash, as in https://example.com";
    return refused(`spec.cors[${rule}].allowedOrigins[${at}]`, message);
  }
  return undefined;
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
    versioning: spec.versioning,
    noncurrentExpiryDays: spec.noncurrentExpiryDays,
    publicPrefixes: spec.publicPrefixes?.length === 0 ? undefined : spec.publicPrefixes,
  });
}
