// What a key needs next. Pure.
//
// A grant needs both an S3Bucket in the key's namespace and the index's word that this namespace
// owns the bucket. The other grants are recorded even if one is missing, so that taking a right
// away never waits. The store's controller revokes the keys of deleted S3Keys.
import { ANNOTATIONS, REASONS } from "#api/meta/index.ts";
import type { S3Key } from "#api/rawstor/v1alpha1/index.ts";
import type { S3BucketReport, S3Grant, S3KeyReport } from "#api/workload/s3-admin.ts";

import { renderKeySecret } from "../render/key-secret.ts";
import type { Asked, S3Call, Stored, Trouble } from "./model.ts";
import { accessKeyIdOf, isSameJson } from "./model.ts";

/** The metadata of the Secret that has a key's name. */
export interface SecretMetadata {
  readonly uid: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly {
    readonly kind: string;
    readonly name: string;
    readonly uid: string;
  }[];
}

/** What the index records about a key and the buckets that it names. */
export interface RecordedKey {
  readonly key: S3KeyReport | undefined;
  readonly buckets: ReadonlyMap<string, S3BucketReport | undefined>;
}

/** Everything that one pass knows about a key. */
export interface ObservedKey {
  readonly key: Stored<S3Key>;
  /** The store of each named S3Bucket of the key's namespace that exists and is not deleted. */
  readonly bucketStores: ReadonlyMap<string, string>;
  readonly recorded: Asked<RecordedKey>;
  readonly secret: SecretMetadata | undefined;
}

/** The decisions of one pass. */
export interface KeyPlan {
  /** The first reason why the key cannot be used as its spec says. */
  readonly trouble: Trouble | undefined;
  readonly calls: readonly S3Call[];
}

/** Decides. */
export function planKey(observed: ObservedKey): KeyPlan {
  const { key, recorded, secret } = observed;
  if (recorded.kind === "unknown") return { trouble: recorded, calls: [] };
  const { namespace: owner = "", uid } = key.metadata;
  const decided = key.spec.buckets.map((_, at) => grantOf(observed, recorded.value, at));
  const settings = { owner, grants: decided.filter((one) => "bucketId" in one) };
  const report = recorded.value.key;
  const calls: S3Call[] = [];
  if (!isSameJson(settings, report?.settings)) {
    calls.push({ kind: "put-key", store: key.spec.store, id: accessKeyIdOf(uid), settings });
  }
  const conflict = secretConflict(observed);
  if (report !== undefined && conflict === undefined) {
    const wanted = renderKeySecret(key, report.secretAccessKey);
    const digest = ANNOTATIONS.s3KeyDigest;
    if (secret === undefined) calls.push({ kind: "write-secret", secret: wanted });
    else if (secret.annotations?.[digest] !== wanted.metadata.annotations?.[digest]) {
      calls.push({ kind: "write-secret", secret: wanted, uid: secret.uid });
    }
  }
  return { trouble: conflict ?? decided.find((one) => "reason" in one), calls };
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
  const owners = secret?.ownerReferences ?? [];
  if (secret === undefined || owners.some((one) => one.uid === uid)) return undefined;
  if (owners.some((one) => one.kind === key.kind && one.name === name)) {
    const message = `the Secret ${name} of an earlier S3Key is being deleted`;
    return { reason: REASONS.Progressing, message };
  }
  const message = `the Secret ${name} does not belong to this S3Key; delete it, or rename the key`;
  return { reason: REASONS.NameConflict, message };
}
