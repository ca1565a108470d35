// Plans the next step for a key. Pure.
//
// A grant needs both an S3Bucket in the key's namespace and the index's record that this namespace
// owns the bucket. The other grants are recorded even if one is missing, so that taking a right
// away never waits. The store's controller revokes every key that no S3Key of an allowed namespace
// asks for, also after a restore of the index.
import { REASONS } from "#api/meta/index.ts";
import type { S3Key, S3Tls } from "#api/rawstor/v1alpha1/index.ts";
import { s3KeyEntries } from "#api/workload/s3/s3.ts";
import type { S3BucketReport, S3Grant, S3KeyReport } from "#api/workload/s3/s3-admin.ts";

import { renderKeySecret } from "../render/key-secret.ts";
import type { Asked, Ending, S3Call, Stored, Trouble } from "./model.ts";
import { accessKeyIdOf, isSameJson, READ_BACK_MS } from "./model.ts";

/** The Secret that has a key's name. `owned`: by this S3Key, or by an earlier one of its name. */
export type KeySecret =
  | { readonly kind: "absent" | "foreign" }
  | {
      readonly kind: "owned";
      readonly uid: string;
      readonly ownerUid: string | undefined;
      readonly entries: Readonly<Record<string, string>>;
    };

/** The index's records of a key and of the buckets that it names. */
export interface RecordedKey {
  readonly key: S3KeyReport | undefined;
  readonly buckets: ReadonlyMap<string, S3BucketReport | undefined>;
}

/** The state of a key that one reconcile pass has observed. */
export interface ObservedKey {
  readonly key: Stored<S3Key>;
  /** The store of each named S3Bucket of the key's namespace that exists and is not deleted. */
  readonly bucketStores: ReadonlyMap<string, string>;
  readonly recorded: Asked<RecordedKey>;
  readonly secret: KeySecret;
  /** Why its namespace may not use the store. */
  readonly forbidden: Trouble | undefined;
  /** Whether its S3Store exists. */
  readonly hasStore: boolean;
  readonly tls: S3Tls | undefined;
}

/** The decisions of one pass. */
export interface KeyPlan {
  /** The first reason why the key cannot be used as its spec says. */
  readonly trouble: Trouble | undefined;
  readonly calls: readonly S3Call[];
}

/** Decides the calls that bring the key's record and its Secret in line with its spec. */
export function planKey(observed: ObservedKey): KeyPlan {
  const { key, forbidden, recorded, secret } = observed;
  if (forbidden !== undefined) return { trouble: forbidden, calls: [] };
  if (recorded.kind === "unknown") return { trouble: recorded, calls: [] };
  const { namespace: owner = "", uid } = key.metadata;
  const decided = key.spec.buckets.map((_, at) => grantOf(observed, recorded.value, at));
  const grants = decided.filter((one) => "bucketId" in one);
  // The field is left out if it is false, because older gateways refuse it.
  const settings =
    key.spec.protectVersions === true
      ? { owner, grants, protectVersions: true }
      : { owner, grants };
  const report = recorded.value.key;
  const calls: S3Call[] = [];
  if (!isSameJson(settings, report?.settings)) {
    calls.push({ kind: "put-key", store: key.spec.store, id: accessKeyIdOf(uid), settings });
  }
  const conflict = secretConflict(observed);
  if (report !== undefined && conflict === undefined) {
    const wanted = renderKeySecret(key, report.secretAccessKey, observed.tls);
    if (secret.kind !== "owned") calls.push({ kind: "write-secret", secret: wanted });
    else if (
      Object.values(s3KeyEntries).some((one) => secret.entries[one] !== wanted.stringData?.[one])
    ) {
      calls.push({ kind: "write-secret", secret: wanted, uid: secret.uid });
    }
  }
  return { trouble: conflict ?? decided.find((one) => "reason" in one), calls };
}

/**
 * A deleted S3Key stays until its key is revoked, because a store that is down can return without
 * the operator. A deleted store cannot, so the operator revokes the key if it starts that store
 * again.
 */
export function finalizeKey({ key, recorded, hasStore }: ObservedKey): Ending {
  if (recorded.kind === "unknown") {
    const message = `the key may still be valid: ${recorded.message}`;
    return hasStore ? { kind: "waiting", reason: recorded.reason, message } : { kind: "done" };
  }
  if (recorded.value.key === undefined) return { kind: "done" };
  return {
    kind: "waiting",
    reason: REASONS.Deleting,
    message: "the key is being revoked",
    calls: [{ kind: "delete-key", store: key.spec.store, id: accessKeyIdOf(key.metadata.uid) }],
    requeueAfterMs: READ_BACK_MS,
  };
}

function grantOf(
  { key, bucketStores }: ObservedKey,
  { buckets }: RecordedKey,
  at: number,
): S3Grant | Trouble {
  const { name = "", access = "Read" } = key.spec.buckets[at] ?? {};
  const waiting = (why: string): Trouble => ({
    reason: REASONS.WaitingForDependency,
    message: `spec.buckets[${at}].name: ${why}`,
  });
  const store = bucketStores.get(name);
  if (store === undefined) return waiting(`there is no S3Bucket ${name} in this namespace`);
  if (store !== key.spec.store) return waiting(`S3Bucket ${name} is in the store ${store}`);
  const report = buckets.get(name);
  if (report === undefined) return waiting(`S3Bucket ${name} is not ready`);
  if (report.settings.owner !== key.metadata.namespace) {
    return waiting(`another namespace owns the bucket ${name}`);
  }
  return { bucket: name, bucketId: report.id, access };
}

function secretConflict({ key, secret }: ObservedKey): Trouble | undefined {
  const { name, uid } = key.metadata;
  if (secret.kind === "absent") return undefined;
  if (secret.kind === "owned") {
    if (secret.ownerUid === uid) return undefined;
    const message = `the Secret ${name} of an earlier S3Key is being deleted`;
    return { reason: REASONS.Progressing, message };
  }
  const message = `the Secret ${name} does not belong to this S3Key; delete it, or rename the key`;
  return { reason: REASONS.NameConflict, message };
}
