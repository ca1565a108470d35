// All reads of one pass over a store, a bucket or a key: caches, and the answers of a gateway.
import type { Pod } from "kubernetes-types/core/v1.js";

import { errorMessage } from "#api/base/index.ts";
import { conditions, LABELS, REASONS } from "#api/meta/index.ts";
import type { OdgmBackup, OdgmCollection, OdgmRestore } from "#api/oaas/v1alpha1/index.ts";
import { ODGM_BACKUP, ODGM_COLLECTION, ODGM_RESTORE } from "#api/oaas/v1alpha1/index.ts";
import type { RawstorVolume, S3Bucket, S3Key, S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { RAWSTOR_VOLUME, S3_BUCKET, S3_KEY, S3_STORE } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3.ts";
import type { S3BucketReport, S3StoreReport } from "#api/workload/s3-admin.ts";
import { oneLine } from "#controllers/objects/index.ts";
import type { ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import type { ObservedBucket } from "./plan/bucket.ts";
import type { ObservedKey } from "./plan/key.ts";
import type { Asked, Trouble } from "./plan/model.ts";
import { accessKeyIdOf, bytesOf, conditionOf, storeNames, storeTrouble } from "./plan/model.ts";
import type { ObservedStore } from "./plan/store.ts";
import type { S3Port } from "./port.ts";
import { gatewaySelector } from "./render/store.ts";

/** Stores. */
export const STORES = defineKind<S3Store>(S3_STORE);
/** Buckets. */
export const BUCKETS = defineKind<S3Bucket>(S3_BUCKET);
/** Keys. */
export const KEYS = defineKind<S3Key>(S3_KEY);
/** Volumes, of which those with the label of a store are its segments. */
export const VOLUMES = defineKind<RawstorVolume>(RAWSTOR_VOLUME);
/** The kinds of a store's index. */
export const INDEX_KINDS = {
  collections: defineKind<OdgmCollection>(ODGM_COLLECTION),
  backups: defineKind<OdgmBackup>(ODGM_BACKUP),
  restores: defineKind<OdgmRestore>(ODGM_RESTORE),
} as const;

/** Reads a store; `ownNamespace` is the operator's. Undefined if the object is gone. */
export async function observeStore(
  { name }: ObjectKey,
  reader: Reader,
  { port, ownNamespace }: { readonly port: S3Port; readonly ownNamespace: string },
): Promise<ObservedStore | undefined> {
  const namespace = S3_NAMESPACE;
  const pods = reader.list(KINDS.Pod, { namespace, labels: gatewaySelector(name) });
  const noPod = { reason: REASONS.WaitingForPods, message: "no gateway is ready" };
  const asked = await ask(pods.some(isReady) ? undefined : noPod, reader, async () => {
    const report = await port.admin.status(name, reader.signal);
    const ids = report.index === "Ready" ? await port.admin.keyIds(name, reader.signal) : [];
    return { report, ids };
  });
  // The caches are read after the gateway, so they have every S3Key whose key it has listed.
  const store = reader.get(STORES, { namespace: "", name });
  if (store === undefined) return undefined;
  const keys = reader.list(KEYS).filter((key) => key.metadata.deletionTimestamp === undefined);
  const wanted = new Set(keys.map((key) => accessKeyIdOf(key.metadata.uid)));
  const report: Asked<S3StoreReport> =
    asked.kind === "known" ? { kind: "known", value: asked.value.report } : asked;
  const names = storeNames(name);
  const index = { namespace, name: names.index };
  const record = reader.get(KINDS.ConfigMap, { namespace: ownNamespace, name: names.record });
  const secrets = reader.list(KINDS.Secret, { namespace });
  return {
    store,
    hasRecord: record !== undefined,
    secrets: new Map(secrets.map(({ metadata }) => [metadata.name, metadata.uid])),
    index: reader.get(INDEX_KINDS.collections, index),
    backup: reader.get(INDEX_KINDS.backups, index),
    restore: reader.get(INDEX_KINDS.restores, index),
    deployment: reader.get(KINDS.Deployment, { namespace, name }),
    pods,
    segments: countSegments(
      reader.list(VOLUMES, { namespace, labels: { [LABELS.s3Store]: name } }),
    ),
    report,
    revokedKeys: asked.kind === "known" ? asked.value.ids.filter((id) => !wanted.has(id)) : [],
  };
}

/** Reads a bucket; undefined if the object is gone. */
export async function observeBucket(
  key: ObjectKey,
  reader: Reader,
  { admin }: S3Port,
): Promise<ObservedBucket | undefined> {
  const bucket = reader.get(BUCKETS, key);
  if (bucket === undefined) return undefined;
  const { store: name } = bucket.spec;
  const store = reader.get(STORES, { namespace: "", name });
  const recorded = await ask(storeTrouble(name, store), reader, () =>
    admin.bucket(name, key.name, reader.signal),
  );
  return { bucket, hasStore: store !== undefined, recorded };
}

/** Reads a key; undefined if the object is gone. */
export async function observeKey(
  objectKey: ObjectKey,
  reader: Reader,
  { admin, secrets }: S3Port,
): Promise<ObservedKey | undefined> {
  const key = reader.get(KEYS, objectKey);
  if (key === undefined) return undefined;
  const { store } = key.spec;
  const bucketStores = new Map<string, string>();
  for (const { name } of key.spec.buckets) {
    const bucket = reader.get(BUCKETS, { namespace: objectKey.namespace, name });
    if (bucket === undefined || bucket.metadata.deletionTimestamp !== undefined) continue;
    bucketStores.set(name, bucket.spec.store);
  }
  const trouble = storeTrouble(store, reader.get(STORES, { namespace: "", name: store }));
  const recorded = await ask(trouble, reader, async () => {
    const buckets = new Map<string, S3BucketReport | undefined>();
    for (const name of bucketStores.keys()) {
      buckets.set(name, await admin.bucket(store, name, reader.signal));
    }
    return { key: await admin.key(store, accessKeyIdOf(key.metadata.uid), reader.signal), buckets };
  });
  return { key, bucketStores, recorded, secret: await secrets.metadata(objectKey, reader.signal) };
}

/** What a segment adds to the counts of its store. */
export function segmentState(volume: RawstorVolume): "Whole" | "Degraded" | "Lost" {
  const redundant = conditionOf(volume, conditions.REDUNDANT);
  if (conditionOf(volume, conditions.READY)?.reason === REASONS.Lost) return "Lost";
  const isAllocated = conditionOf(volume, conditions.ALLOCATED)?.status === "True";
  return isAllocated && redundant?.status === "False" ? "Degraded" : "Whole";
}

function countSegments(volumes: readonly RawstorVolume[]): ObservedStore["segments"] {
  const states = volumes.map(segmentState);
  return {
    total: volumes.length,
    bytes: volumes.reduce((sum, { spec }) => sum + bytesOf(spec.size), 0),
    degraded: states.filter((state) => state === "Degraded").length,
    lost: states.filter((state) => state === "Lost").length,
  };
}

function isReady({ status }: Pod): boolean {
  return status?.conditions?.some((one) => one.type === "Ready" && one.status === "True") ?? false;
}

/** Asks a gateway, unless `trouble` says that none can answer. */
async function ask<T>(
  trouble: Trouble | undefined,
  { signal }: Reader,
  read: () => Promise<T>,
): Promise<Asked<T>> {
  if (trouble !== undefined) return { kind: "unknown", ...trouble };
  try {
    return { kind: "known", value: await read() };
  } catch (cause: unknown) {
    if (signal.aborted) throw cause;
    return { kind: "unknown", reason: REASONS.Unreachable, message: oneLine(errorMessage(cause)) };
  }
}
