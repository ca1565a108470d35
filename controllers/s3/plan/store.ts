// Plans the next step for a store. Pure.
//
// A store that has a record or a segment has had data. It never gets a new master Secret, new
// claims or an initialized index automatically: it waits until an administrator restores the lost
// parts. Any other store is new only if the disks agree (disks.ts).
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { conditions, REASONS } from "#api/meta/index.ts";
import type { OdgmBackup, OdgmCollection, OdgmRestore } from "#api/oaas/v1alpha1/index.ts";
import type { S3Store, SegmentCounts } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE, s3Master } from "#api/workload/s3/s3.ts";
import type { S3BucketSettings, S3StoreReport } from "#api/workload/s3/s3-admin.ts";
import { haltAt, present, type Halt } from "#controllers/objects/index.ts";

import { RUNBOOK, unknownData, type ObservedDisks } from "./disks.ts";
import type { Asked, RecordedDeletion, S3Call, Stored, Trouble } from "./model.ts";
import { bytesOf, conditionOf, isSameJson, storeHost, storeNames } from "./model.ts";
import { planRecovery, restoreOriginOf, type Recovery } from "./recovery.ts";
import { adoptionCalls, type RetainedSegment } from "./segments.ts";

const INDEX_SIZE_MIN = "16Mi";

/** Settings of the operator. */
export interface StoreDefaults {
  /** The image of the gateways. */
  readonly image: string;
  /** The operator's namespace, in which mds also runs. */
  readonly namespace: string;
  /** Names of Secrets for the image, in the namespace of the stores. */
  readonly imagePullSecrets?: readonly string[] | undefined;
}

/** The state of a store that one reconcile pass has observed. */
export interface ObservedStore {
  readonly store: Stored<S3Store>;
  /** Whether a store of this name has had an index in this cluster. */
  readonly hasRecord: boolean;
  /** uid by name of the Secrets in the namespace of the stores. */
  readonly secrets: ReadonlyMap<string, string>;
  /** Whether the API server serves the kinds of the index. */
  readonly hasIndexKinds: boolean;
  readonly index: Stored<OdgmCollection> | undefined;
  readonly hasIndexClaims: boolean;
  readonly backup: Stored<OdgmBackup> | undefined;
  readonly restore: Stored<OdgmRestore> | undefined;
  readonly deployment: Deployment | undefined;
  readonly pods: readonly Pod[];
  /** Whether a gateway pod still has the encryption of an earlier spec. */
  readonly hasOtherPassphrase: boolean;
  /** What the gateways that run but are not ready say about themselves. */
  readonly gatewayTroubles: readonly Trouble[];
  /** The node of each replica of the index that has one. */
  readonly indexNodes: readonly string[];
  /** The number of nodes in the cluster. */
  readonly nodeCount: number;
  /** The segment counts, which include the segments in `retained`. */
  readonly segments: Required<Omit<SegmentCounts, "unknown" | "missing">>;
  readonly retained: readonly RetainedSegment[];
  readonly disks: ObservedDisks;
  readonly report: Asked<S3StoreReport>;
  /** Keys that the index records although no S3Key of an allowed namespace asks for them. */
  readonly revokedKeys: readonly string[];
  /** The next deletions of buckets that were recorded while the store was away. */
  readonly deletions: readonly ObservedDeletion[];
  /** The next buckets that have public prefixes but no S3Bucket, as after a restore. */
  readonly strayPublic: readonly { readonly name: string; readonly settings: S3BucketSettings }[];
}

/** A recorded deletion, and whether the index still has that bucket. */
export interface ObservedDeletion extends RecordedDeletion {
  readonly exists: boolean;
}

/**
 * Idle: no backup is requested, or the index needs none. Stopping: the gateways are being stopped,
 * so that none sees a partial index. Running: the OdgmRestore is in progress or has failed. Ended:
 * the OdgmRestore is kept, so that the same spec never restores twice.
 */
export type RestorePhase = "Idle" | "Stopping" | "Running" | "Ended";

/** The decisions of one pass. */
export interface StorePlan {
  readonly halt: Halt | undefined;
  readonly restore: RestorePhase;
  /** Present while the index is empty and is to be filled from its journal. */
  readonly recovery: Recovery | undefined;
  /** The index is empty although the store has had one. */
  readonly isIndexLost: boolean;
  readonly calls: readonly S3Call[];
}

/** Decides the next step for a store and its index. */
export function planStore(observed: ObservedStore, now: Date): StorePlan {
  const { store } = observed;
  const { name } = store.metadata;
  const isNew = !hasHadData(observed) && store.spec.index?.restore === undefined;
  const isEmpty = isIndexEmpty(observed);
  const { master } = storeNames(name);
  const halt =
    circularBackup(store) ??
    tinyIndex(store) ??
    missingKinds(observed) ??
    lostMaster(observed) ??
    missingSecret(observed) ??
    lostClaims(observed) ??
    perhapsNotNew(observed, now.getTime());
  const calls: S3Call[] = [];
  if (!observed.secrets.has(master)) calls.push({ kind: "create-master", name: master });
  // The first gateway that finds the index initialized records its passphrase for good.
  if (isEmpty && isNew && !observed.hasOtherPassphrase)
    calls.push({ kind: "initialize", store: name });
  const recovery = isEmpty ? planRecovery(observed, now.getTime()) : undefined;
  if (recovery?.kind === "Running") {
    const request = present({ journal: store.spec.index?.restore?.journal });
    calls.push({ kind: "recover", store: name, request });
  }
  return {
    halt,
    recovery,
    restore: restorePhase(observed),
    isIndexLost: isEmpty && !isNew,
    calls: halt === undefined ? [...calls, ...upkeepCalls(observed)] : [],
  };
}

/** The calls that are made also while the store is refused or held. Revoked keys come first. */
export function upkeepCalls(observed: ObservedStore): S3Call[] {
  return [...indexCalls(observed), ...adoptionCalls(observed.store, observed.retained)];
}

/** Whether a store of this name has had an initialized index or a segment. */
export function hasHadData({ hasRecord, segments }: ObservedStore): boolean {
  return hasRecord || segments.total > 0;
}

function indexCalls(observed: ObservedStore): S3Call[] {
  const { store, backup, report, revokedKeys, deletions, strayPublic } = observed;
  if (report.kind !== "known" || report.value.index !== "Ready") return [];
  const { name } = store.metadata;
  const calls = revokedKeys.map((id): S3Call => ({ kind: "delete-key", store: name, id }));
  for (const stray of strayPublic) {
    const settings = present({ ...stray.settings, publicPrefixes: undefined });
    calls.push({ kind: "put-bucket", store: name, name: stray.name, settings });
  }
  for (const { bucket, owner, record, exists } of deletions) {
    if (exists) {
      calls.push(
        {
          kind: "confirm-deletion",
          bucket: { namespace: owner, name: bucket, store: name },
          record,
        },
        { kind: "delete-bucket", store: name, name: bucket, owner },
      );
    }
    calls.push({ kind: "end-deletion", record });
  }
  const startedAt = backup?.status?.lastBackup?.startedAt;
  const recorded = report.value.backups;
  const record = present({
    required: store.spec.index?.backup !== undefined,
    lastGoodStartMs: startedAt === undefined ? recorded?.lastGoodStartMs : Date.parse(startedAt),
  });
  if (!isSameJson(record, recorded)) calls.push({ kind: "record-backups", store: name, record });
  return calls;
}

/** Whether a gateway has found the index empty. */
export function isIndexEmpty({ report }: ObservedStore): boolean {
  return report.kind === "known" && report.value.index === "Empty";
}

/** Whether a gateway has found the index initialized. */
export function isIndexReady({ report }: ObservedStore): boolean {
  return report.kind === "known" && report.value.index === "Ready";
}

function restorePhase(observed: ObservedStore): RestorePhase {
  const { restore, deployment, pods } = observed;
  if (restoreOriginOf(observed) !== "Backup") return "Idle";
  if (restore !== undefined) return hasEnded(restore) ? "Ended" : "Running";
  // Stopped gateways report nothing, so a replica count of 0 records that the index was empty.
  if (deployment?.spec?.replicas === 0) return pods.length === 0 ? "Running" : "Stopping";
  return isIndexEmpty(observed) ? "Stopping" : "Idle";
}

function hasEnded(restore: Stored<OdgmRestore>): boolean {
  const ready = conditionOf(restore, conditions.READY);
  if (restore.status?.observedGeneration !== restore.metadata.generation) return false;
  return ready?.status === "True" || ready?.reason === REASONS.NotEmpty;
}

function circularBackup({ metadata, spec }: Stored<S3Store>): Halt | undefined {
  const host = spec.index?.backup?.target.s3?.endpoint?.toLowerCase().split(/[/:]+/)[1];
  const { name } = metadata;
  const short = `${name}.${S3_NAMESPACE}`;
  if (host !== name && host !== short && !`${host}.`.startsWith(`${storeHost(name)}.`)) {
    return undefined;
  }
  return haltAt("refused", {
    reason: REASONS.Invalid,
    path: "spec.index.backup.target.s3.endpoint",
    message: "a backup in this store cannot be read once its index is lost; name another server",
  });
}

function tinyIndex({ spec }: Stored<S3Store>): Halt | undefined {
  const size = spec.index?.size;
  if (size === undefined || bytesOf(size) >= bytesOf(INDEX_SIZE_MIN)) return undefined;
  const message = `use at least ${INDEX_SIZE_MIN}, and 2Gi for each million objects`;
  return haltAt("refused", { reason: REASONS.Invalid, path: "spec.index.size", message });
}

function missingSecret({ store: { spec }, secrets }: ObservedStore): Halt | undefined {
  const needs = [
    { path: "spec.tls.secretRef", name: spec.tls?.secretRef.name },
    { path: "spec.policy.encryption.secretRef", name: spec.policy?.encryption?.secretRef.name },
  ];
  const missing = needs.find(({ name }) => name !== undefined && !secrets.has(name));
  if (missing === undefined) return undefined;
  return haltAt("held", {
    reason: REASONS.WaitingForDependency,
    path: missing.path,
    message: `there is no Secret ${missing.name} in the namespace ${S3_NAMESPACE}`,
  });
}

function missingKinds({ hasIndexKinds }: ObservedStore): Halt | undefined {
  if (hasIndexKinds) return undefined;
  const message = "the index is an OdgmCollection: install the oaas operator with its CRDs";
  return { kind: "held", reason: REASONS.OperatorMissing, message };
}

/** Halts before a master Secret and claims are created, which would take the names of the old. */
function perhapsNotNew(observed: ObservedStore, nowMs: number): Halt | undefined {
  if (hasHadData(observed) || isIndexReady(observed)) return undefined;
  const trouble = unknownData(observed.store, observed.disks, nowMs);
  return trouble && { kind: "held", ...trouble };
}

function lostMaster(observed: ObservedStore): Halt | undefined {
  const { master } = storeNames(observed.store.metadata.name);
  if (observed.secrets.has(master) || !hasHadData(observed)) return undefined;
  const message =
    `the master Secret ${S3_NAMESPACE}/${master} is gone: restore it. Or give every S3Key a new ` +
    `secret key, which loses no object: kubectl create secret generic -n ${S3_NAMESPACE} ` +
    `${master} --from-literal=${s3Master.entry}="$(openssl rand -hex ${s3Master.bytes})"`;
  return { kind: "held", reason: REASONS.IdentityLost, message };
}

/**
 * Halts a store whose index has lost its claims. New claims would take the names that are needed to
 * bind the retained volumes again.
 */
function lostClaims(observed: ObservedStore): Halt | undefined {
  const { store, index, hasIndexClaims } = observed;
  if (index !== undefined || hasIndexClaims || !hasHadData(observed)) return undefined;
  if (store.spec.index?.restore !== undefined) return undefined;
  const message =
    `the store is not new, and the claims of its index ${storeNames(store.metadata.name).index} ` +
    "are gone: create them again from their PersistentVolumes " +
    "(docs/runbooks/restore-after-namespace-deletion.md), or set spec.index.restore " +
    `(${RUNBOOK})`;
  return { kind: "held", reason: REASONS.IndexEmpty, message };
}
