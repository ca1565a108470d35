// Reads the state that one reconcile pass of a store, bucket or key needs, from caches and from a
// gateway.
import type { Pod } from "kubernetes-types/core/v1.js";

import { errorMessage } from "#api/base/index.ts";
import { ANNOTATIONS, conditions, LABELS, REASONS } from "#api/meta/index.ts";
import type { OdgmBackup, OdgmCollection, OdgmRestore } from "#api/oaas/v1alpha1/index.ts";
import { ODGM_BACKUP, ODGM_COLLECTION, ODGM_RESTORE } from "#api/oaas/v1alpha1/index.ts";
import type { RawstorVolume, S3Bucket, S3Key, S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { isSegmentUnavailable, S3_BUCKET, S3_KEY, S3_STORE } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import type { S3BucketReport, S3StoreReport } from "#api/workload/s3/s3-admin.ts";
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import { oneLine } from "#controllers/objects/index.ts";
import type { Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import { MAPS, observeDisks, VOLUMES } from "./observe-disks.ts";
import type { ObservedBucket } from "./plan/bucket.ts";
import type { ObservedKey } from "./plan/key.ts";
import type { Asked, RecordedDeletion, Stored, Trouble } from "./plan/model.ts";
import {
  accessKeyIdOf,
  bytesOf,
  conditionOf,
  isKeeping,
  namespaceTrouble,
  storeNames,
  storeTrouble,
} from "./plan/model.ts";
import type { RetainedSegment } from "./plan/segments.ts";
import type { ObservedDeletion, ObservedStore } from "./plan/store.ts";
import type { S3Port } from "./port.ts";
import { INDEX_REPLICAS } from "./render/index-objects.ts";
import { deletionSelector } from "./render/deletion.ts";
import { mountsPassphrase } from "./render/gateway.ts";
import { gatewaySelector } from "./render/store.ts";

export { MAPS, VOLUMES };

/** The kind S3Store. */
export const STORES = defineKind<S3Store>(S3_STORE);
/** The kind S3Bucket. */
export const BUCKETS = defineKind<S3Bucket>(S3_BUCKET);
/** The kind S3Key. */
export const KEYS = defineKind<S3Key>(S3_KEY);
/** The kinds of a store's index. Without their CRDs, the operator must still serve volumes. */
export const INDEX_KINDS = {
  collections: defineKind<OdgmCollection>({ ...ODGM_COLLECTION, optional: true }),
  backups: defineKind<OdgmBackup>({ ...ODGM_BACKUP, optional: true }),
  restores: defineKind<OdgmRestore>({ ...ODGM_RESTORE, optional: true }),
} as const;

const DELETIONS_PER_PASS = 16;
const PROBLEM_REASONS = {
  Index: REASONS.WaitingForData,
  Passphrase: REASONS.WrongPassphrase,
  Targets: REASONS.Unreachable,
};

/** The port, and the operator's own namespace. */
export interface Surroundings {
  readonly port: S3Port;
  readonly ownNamespace: string;
}

/** Reads a store; undefined if the object is gone. */
export async function observeStore(
  { name }: ObjectKey,
  reader: Reader,
  around: Surroundings,
): Promise<ObservedStore | undefined> {
  const namespace = S3_NAMESPACE;
  const pods = reader.list(KINDS.Pod, { namespace, labels: gatewaySelector(name) });
  const noPod = { reason: REASONS.WaitingForPods, message: "no gateway is ready" };
  const asked = await ask(pods.some(isReady) ? undefined : noPod, reader, () =>
    readStore(name, reader, around),
  );
  const gatewayTroubles = await askUnready(pods, reader, around);
  // The caches are read after the gateway, so they have every S3Key whose key it has listed.
  const store = reader.get(STORES, { namespace: "", name });
  if (store === undefined) return undefined;
  const wanted = wantedKeyIds(store, reader);
  const report: Asked<S3StoreReport> =
    asked.kind === "known" ? { kind: "known", value: asked.value.report } : asked;
  const names = storeNames(name);
  const index = { namespace, name: names.index };
  const record = { namespace: around.ownNamespace, name: names.record };
  const secrets = reader.list(KINDS.Secret, { namespace });
  const labels = { [LABELS.component]: "odgm", [LABELS.instance]: names.index };
  const claims = reader.list(KINDS.PersistentVolumeClaim, { namespace, labels });
  // The spare pod of a move shares a node for a while, which must not change the index's spread.
  const replicas = reader
    .list(KINDS.Pod, { namespace, labels })
    .filter(({ metadata }) => !metadata.name.endsWith(`-${INDEX_REPLICAS}`));
  return {
    store,
    hasRecord: reader.get(KINDS.ConfigMap, record) !== undefined,
    secrets: new Map(secrets.map(({ metadata }) => [metadata.name, metadata.uid])),
    hasIndexKinds: Object.values(INDEX_KINDS).every((kind) => reader.isInstalled(kind)),
    index: reader.get(INDEX_KINDS.collections, index),
    hasIndexClaims: claims.some(isLiving),
    backup: reader.get(INDEX_KINDS.backups, index),
    restore: reader.get(INDEX_KINDS.restores, index),
    deployment: reader.get(KINDS.Deployment, { namespace, name }),
    pods,
    hasOtherPassphrase: pods.some(({ spec }) => spec && !mountsPassphrase(spec, store.spec)),
    gatewayTroubles,
    indexNodes: replicas.flatMap(({ spec }) => spec?.nodeName ?? []),
    nodeCount: reader.list(KINDS.Node).length,
    ...observeSegments(name, reader),
    disks: observeDisks(name, reader),
    report,
    revokedKeys: asked.kind === "known" ? asked.value.ids.filter((id) => !wanted.has(id)) : [],
    deletions: asked.kind === "known" ? asked.value.deletions : [],
    strayPublic: asked.kind === "known" ? asked.value.strayPublic : [],
  };
}

/** The Service leads only to ready gateways, so the others are asked at their own addresses. */
async function askUnready(
  pods: readonly Live<Pod>[],
  reader: Reader,
  { port }: Surroundings,
): Promise<readonly Trouble[]> {
  const unready = pods.filter((pod) => isLiving(pod) && !isReady(pod));
  const troubles = unready.map(async ({ metadata: { name }, status }): Promise<Trouble[]> => {
    const address = status?.phase === "Running" ? status.podIP : undefined;
    if (address === undefined) return [];
    const asked = await ask(undefined, reader, () => port.admin.gateway(address, reader.signal));
    const told = (reason: string, text: string): Trouble[] => [
      { reason, message: `gateway ${name}: ${oneLine(text)}` },
    ];
    if (asked.kind === "unknown") return told(REASONS.WaitingForPods, asked.message);
    const { problem } = asked.value;
    return problem === undefined ? [] : told(PROBLEM_REASONS[problem.cause], problem.message);
  });
  return (await Promise.all(troubles)).flat();
}

async function readStore(
  name: string,
  reader: Reader,
  around: Surroundings,
): Promise<
  Pick<ObservedStore, "deletions" | "strayPublic"> & {
    report: S3StoreReport;
    ids: readonly string[];
  }
> {
  const { admin } = around.port;
  const report = await admin.status(name, reader.signal);
  if (report.index !== "Ready") return { report, ids: [], deletions: [], strayPublic: [] };
  const deletions: ObservedDeletion[] = [];
  // An S3Bucket that is back cancels its own deletion.
  const due = deletionsOf(name, reader, around).filter(
    ({ bucket, owner }) =>
      !isKeeping(reader.get(BUCKETS, { namespace: owner, name: bucket }), name),
  );
  for (const one of due.slice(0, DELETIONS_PER_PASS)) {
    const found = await admin.bucket(name, one.bucket, reader.signal);
    deletions.push({ ...one, exists: found?.id === one.id && found.settings.owner === one.owner });
  }
  const strayPublic = await readStrayPublic(name, report, reader, around);
  return { report, ids: await admin.keyIds(name, reader.signal), deletions, strayPublic };
}

/** A bucket is read after its S3Bucket was found absent, so it is not one that is being deleted. */
async function readStrayPublic(
  store: string,
  { publicBuckets = [] }: S3StoreReport,
  reader: Reader,
  around: Surroundings,
): Promise<ObservedStore["strayPublic"]> {
  const isStray = (name: string, namespace: string): boolean =>
    reader.get(BUCKETS, { namespace, name })?.spec.store !== store &&
    deletionsOf(store, reader, around).every(({ bucket }) => bucket !== name);
  const names = publicBuckets.filter(({ name, owner }) => isStray(name, owner));
  const stray: ObservedStore["strayPublic"][number][] = [];
  for (const { name } of names.slice(0, DELETIONS_PER_PASS)) {
    const { settings } = (await around.port.admin.bucket(store, name, reader.signal)) ?? {};
    if (settings !== undefined) stray.push({ name, settings });
  }
  return stray.filter(({ name, settings }) => isStray(name, settings.owner));
}

function wantedKeyIds(store: Stored<S3Store>, reader: Reader): ReadonlySet<string> {
  const keys = reader
    .list(KEYS)
    .filter((key) => isLiving(key) && key.spec.store === store.metadata.name)
    .filter(({ metadata }) => namespaceTrouble(store, metadata.namespace) === undefined);
  return new Set(keys.map(({ metadata }) => accessKeyIdOf(metadata.uid)));
}

function deletionsOf(
  store: string,
  reader: Reader,
  { ownNamespace: namespace }: Surroundings,
): readonly RecordedDeletion[] {
  const records = reader.list(KINDS.ConfigMap, { namespace, labels: deletionSelector(store) });
  return records.map(({ metadata: { name }, data }) => {
    const { bucket = "", id = "", owner = "" } = data ?? {};
    return { bucket, id, owner, record: { namespace, name } };
  });
}

/** Reads a bucket; undefined if the object is gone. */
export async function observeBucket(
  key: ObjectKey,
  reader: Reader,
  around: Surroundings,
): Promise<ObservedBucket | undefined> {
  const bucket = reader.get(BUCKETS, key);
  if (bucket === undefined) return undefined;
  const { store: name } = bucket.spec;
  const store = reader.get(STORES, { namespace: "", name });
  // Read the deletion records first, because a record is removed only after its bucket.
  const deletions = deletionsOf(name, reader, around);
  const recorded = await ask(storeTrouble(name, store), reader, () =>
    around.port.admin.bucket(name, key.name, reader.signal, bucket.spec.damagePage),
  );
  return { bucket, store, forbidden: namespaceTrouble(store, key.namespace), deletions, recorded };
}

/** Reads a key; undefined if the object is gone. */
export async function observeKey(
  objectKey: ObjectKey,
  reader: Reader,
  around: Surroundings,
): Promise<ObservedKey | undefined> {
  const { admin, kube } = around.port;
  const key = reader.get(KEYS, objectKey);
  if (key === undefined) return undefined;
  const { store } = key.spec;
  const bucketStores = new Map<string, string>();
  for (const { name } of key.spec.buckets) {
    const bucket = reader.get(BUCKETS, { namespace: objectKey.namespace, name });
    if (bucket !== undefined && isLiving(bucket)) bucketStores.set(name, bucket.spec.store);
  }
  const found = reader.get(STORES, { namespace: "", name: store });
  const deleted = new Set(deletionsOf(store, reader, around).map(({ id }) => id));
  const recorded = await ask(storeTrouble(store, found), reader, async () => {
    const buckets = new Map<string, S3BucketReport | undefined>();
    for (const name of bucketStores.keys()) {
      const report = await admin.bucket(store, name, reader.signal);
      buckets.set(name, report === undefined || deleted.has(report.id) ? undefined : report);
    }
    return { key: await admin.key(store, accessKeyIdOf(key.metadata.uid), reader.signal), buckets };
  });
  return {
    key,
    bucketStores,
    recorded,
    secret: await kube.keySecret(objectKey, reader.signal),
    forbidden: namespaceTrouble(found, objectKey.namespace),
    hasStore: found !== undefined,
    tls: found?.spec.tls,
  };
}

/** The state under which a segment is counted in its store's status. */
export function segmentState(volume: RawstorVolume): "Whole" | "Degraded" | "Unreachable" | "Lost" {
  const redundant = conditionOf(volume, conditions.REDUNDANT);
  if (isSegmentUnavailable(volume)) {
    // The volumes of the journal hold no objects.
    if (parseJournalVolumeName(volume.metadata.name ?? "") !== undefined) return "Degraded";
    return conditionOf(volume, conditions.READY)?.reason === REASONS.Lost ? "Lost" : "Unreachable";
  }
  const isAllocated = conditionOf(volume, conditions.ALLOCATED)?.status === "True";
  return isAllocated && redundant?.status === "False" ? "Degraded" : "Whole";
}

function observeSegments(
  store: string,
  reader: Reader,
): Pick<ObservedStore, "segments" | "retained"> {
  const [namespace, labels] = [S3_NAMESPACE, { [LABELS.s3Store]: store }];
  const volumes = reader.list(VOLUMES, { namespace, labels });
  const retained = reader.list(MAPS, { labels }).flatMap((map): RetainedSegment[] => {
    const { name: volumeId, annotations = {} } = map.metadata;
    const name = annotations[ANNOTATIONS.s3Segment];
    const isFree = map.spec.volume === undefined && isLiving(map);
    const isOurs = name !== undefined && annotations[ANNOTATIONS.adoptableBy] === namespace;
    if (!isFree || !isOurs || reader.get(VOLUMES, { namespace, name }) !== undefined) return [];
    return [{ name, volumeId, map: map.spec }];
  });
  const states = volumes.map(segmentState);
  const sizes = [
    ...volumes.map(({ spec }) => bytesOf(spec.size)),
    ...retained.map(({ map }) => map.sizeBytes),
  ];
  const segments = {
    total: sizes.length,
    bytes: sizes.reduce((sum, size) => sum + size, 0),
    openBytes: volumes
      .filter(({ metadata }) => metadata.labels?.[LABELS.sealed] !== "true")
      .reduce((sum, { spec }) => sum + bytesOf(spec.size), 0),
    degraded: states.filter((state) => state === "Degraded").length,
    unreachable: states.filter((state) => state === "Unreachable").length,
    lost: states.filter((state) => state === "Lost").length,
  };
  return { segments, retained };
}

function isLiving({ metadata }: Live): boolean {
  return metadata.deletionTimestamp === undefined;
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
