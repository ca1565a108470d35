// The names, gateway responses and plan calls that the three S3 controllers share.
import type { Secret } from "kubernetes-types/core/v1.js";

import { utf8Encode } from "#api/base/index.ts";
import type { Condition, StatusBase } from "#api/meta/index.ts";
import { conditions, parseQuantity, REASONS, sha256Hex } from "#api/meta/index.ts";
import type { S3Bucket, S3Store, S3Tls } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE, s3Ports } from "#api/workload/s3/s3.ts";
import type { S3BackupRecord, S3BucketSettings, S3KeySettings } from "#api/workload/s3/s3-admin.ts";
import type { S3RecoveryRequest } from "#api/workload/s3/s3-journal.ts";
import type { Rendered } from "#controllers/objects/index.ts";

/** An object as the API server stores it. */
export type Stored<T> = T & {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid: string;
    readonly generation?: number;
    readonly deletionTimestamp?: string;
  };
};

/** The reason why an object is not ready. */
export interface Trouble {
  readonly reason: string;
  readonly message: string;
}

/** A gateway's response, or the reason why there is none. */
export type Asked<T> =
  | { readonly kind: "known"; readonly value: T }
  | ({ readonly kind: "unknown" } & Trouble);

/** A call of a store's admin API. */
export type AdminCall = { readonly store: string } & (
  | { readonly kind: "initialize" }
  | { readonly kind: "recover"; readonly request: S3RecoveryRequest }
  | { readonly kind: "record-backups"; readonly record: S3BackupRecord }
  | { readonly kind: "put-bucket"; readonly name: string; readonly settings: S3BucketSettings }
  | { readonly kind: "delete-bucket"; readonly name: string; readonly owner: string }
  | { readonly kind: "put-key"; readonly id: string; readonly settings: S3KeySettings }
  | { readonly kind: "delete-key"; readonly id: string }
);

interface Key {
  readonly namespace: string;
  readonly name: string;
}

/** A call of the API server. */
export type KubeCall =
  | { readonly kind: "adopt-segment"; readonly volume: Rendered }
  | { readonly kind: "end-deletion"; readonly record: Key }
  /**
   * Reads the API server, and rejects unless the bucket is still to be erased: by its S3Bucket, or
   * else by `record`.
   */
  | {
      readonly kind: "confirm-deletion";
      readonly bucket: Key & { readonly store: string };
      readonly record?: Key;
    }
  | { readonly kind: "create-master"; readonly name: string }
  /** `uid` names the Secret to change; without it, the Secret must not exist. */
  | { readonly kind: "write-secret"; readonly secret: Rendered<Secret>; readonly uid?: string };

/** Any call of a plan. */
export type S3Call = AdminCall | KubeCall;

/** A child that outlives its parent. */
export interface KeptChild {
  readonly object: Rendered;
  readonly ownership: "Label";
  readonly prune: "Keep";
}

/** A bucket that its store is yet to delete. The id protects a later bucket of the same name. */
export interface BucketDeletion {
  readonly bucket: string;
  readonly id: string;
  readonly owner: string;
}

/** A deletion, with the ConfigMap that records it. */
export interface RecordedDeletion extends BucketDeletion {
  readonly record: Key;
}

/** Whether an S3Bucket keeps the bucket of its name in `store` from being erased. */
export function isKeeping(bucket: Stored<S3Bucket> | undefined, store: string): boolean {
  if (bucket?.spec.store !== store) return false;
  return bucket.metadata.deletionTimestamp === undefined || bucket.spec.deletionPolicy !== "Delete";
}

/** The finalizer's decision about a deleted S3Bucket or S3Key. */
export type Ending =
  | { readonly kind: "done"; readonly children?: readonly KeptChild[] }
  | (Trouble & {
      readonly kind: "waiting";
      readonly calls?: readonly S3Call[];
      readonly requeueAfterMs?: number;
    });

/** The effect of a call is read back after this time. */
export const READ_BACK_MS = 250;

/** Names of a store's parts. Its account is shared, and other children have the store's name. */
export function storeNames(store: string): {
  /** The OdgmCollection, and its OdgmBackup and OdgmRestore. */
  readonly index: string;
  readonly master: string;
  /** The ConfigMap in the operator's namespace that records that the store has had an index. */
  readonly record: string;
} {
  return { index: `${store}-index`, master: `${store}-master`, record: `${store}-s3-store` };
}

/** DNS name of a store's Service. */
export function storeHost(store: string): string {
  return `${store}.${S3_NAMESPACE}.svc`;
}

/** The default address of a store inside the cluster: the plain one, unless that is closed. */
export function storeEndpoint(store: string, tls?: S3Tls): string {
  return tls?.only === true ? httpsEndpoint(store) : `http://${storeHost(store)}:${s3Ports.s3}`;
}

/** The address of a store with TLS inside the cluster. */
export function httpsEndpoint(store: string): string {
  return `https://${storeHost(store)}:${s3Ports.tls}`;
}

/** The access key id of an S3Key: 20 characters, as in AWS. A recreated S3Key gets another. */
export function accessKeyIdOf(uid: string): string {
  return `RS${sha256Hex(utf8Encode(uid)).slice(0, 18).toUpperCase()}`;
}

/** A condition of an object, whichever generation it is about. */
export function conditionOf(
  object: { readonly status?: StatusBase } | undefined,
  type: string,
): Condition | undefined {
  return object?.status?.conditions?.find((one) => one.type === type);
}

/** Why the store `name` cannot be asked now; undefined if it can. */
export function storeTrouble(
  name: string,
  store: Stored<S3Store> | undefined,
): Trouble | undefined {
  const reason = REASONS.WaitingForDependency;
  if (store === undefined) return { reason, message: `spec.store: there is no S3Store ${name}` };
  const data = conditionOf(store, conditions.DATA_READY);
  if (data?.status === "True") return undefined;
  return { reason, message: `S3Store ${name} is not ready (${data?.reason ?? REASONS.Pending})` };
}

/** Why a namespace may not use a store; undefined if it may. */
export function namespaceTrouble(store: S3Store | undefined, namespace = ""): Trouble | undefined {
  if (store?.spec.allowedNamespaces?.includes(namespace) !== false) return undefined;
  const mend = `a cluster administrator can add ${namespace} to its spec.allowedNamespaces`;
  const message = `spec.store: this namespace may not use the S3Store; ${mend}`;
  return { reason: REASONS.Forbidden, message };
}

/** Whole bytes of a quantity, at most the largest exact integer. */
export function bytesOf(quantity: string | number): number {
  const bytes = (parseQuantity(quantity)?.nano ?? 0n) / 1_000_000_000n;
  return Math.min(Number(bytes), Number.MAX_SAFE_INTEGER);
}

/** A gateway's time as a status shows it. */
export function timeOf(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : `${new Date(ms).toISOString().slice(0, 19)}Z`;
}

/** Whether two JSON values are equal, whatever the order of their keys. */
export function isSameJson(a: unknown, b: unknown): boolean {
  const sorted = (_key: string, value: unknown): unknown =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([x], [y]) => (x < y ? -1 : 1)))
      : value;
  return JSON.stringify(a, sorted) === JSON.stringify(b, sorted);
}
