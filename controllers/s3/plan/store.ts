// What a store needs next. Pure.
//
// An empty index is initialized only if nothing shows that the store has had one: no record, no
// segment, and no wish to restore. Otherwise it is a lost index, and the store waits for a restore.
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { conditions, REASONS } from "#api/meta/index.ts";
import type { OdgmBackup, OdgmCollection, OdgmRestore } from "#api/oaas/v1alpha1/index.ts";
import type { S3Store, SegmentCounts } from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3.ts";
import type { S3StoreReport } from "#api/workload/s3-admin.ts";
import type { Halt } from "#controllers/objects/index.ts";
import { haltAt, present } from "#controllers/objects/index.ts";

import type { Asked, S3Call, Stored } from "./model.ts";
import { conditionOf, isSameJson, storeHost, storeNames } from "./model.ts";

/** Settings of the operator. */
export interface StoreDefaults {
  /** Of the gateways. */
  readonly image: string;
  /** The operator's own, which is also that of mds. */
  readonly namespace: string;
  /** Names of Secrets for the image, in the namespace of the stores. */
  readonly imagePullSecrets?: readonly string[] | undefined;
}

/** Everything that one pass knows about a store. */
export interface ObservedStore {
  readonly store: Stored<S3Store>;
  /** Whether a store of this name has had an index in this cluster. */
  readonly hasRecord: boolean;
  /** uid by name of the Secrets in the namespace of the stores. */
  readonly secrets: ReadonlyMap<string, string>;
  readonly index: Stored<OdgmCollection> | undefined;
  readonly backup: Stored<OdgmBackup> | undefined;
  readonly restore: Stored<OdgmRestore> | undefined;
  readonly deployment: Deployment | undefined;
  readonly pods: readonly Pod[];
  readonly segments: Required<Omit<SegmentCounts, "unknown">>;
  readonly report: Asked<S3StoreReport>;
  /** Keys that the index records although their S3Key is gone. */
  readonly revokedKeys: readonly string[];
}

/**
 * Idle: no restore is asked for, or the index needs none. Stopping: the gateways are going, so that
 * none sees half an index. Running: the OdgmRestore is at work or has failed. Ended: it is kept as
 * it is, so that the same spec never restores twice.
 */
export type RestorePhase = "Idle" | "Stopping" | "Running" | "Ended";

/** The decisions of one pass. */
export interface StorePlan {
  readonly halt: Halt | undefined;
  readonly restore: RestorePhase;
  /** The index is empty although the store has had one. */
  readonly isIndexLost: boolean;
  readonly calls: readonly S3Call[];
}

/** Decides. */
export function planStore(observed: ObservedStore): StorePlan {
  const { store, hasRecord, segments } = observed;
  const { name } = store.metadata;
  const isNew = !hasRecord && segments.total === 0 && store.spec.index?.restore === undefined;
  const isEmpty = isIndexEmpty(observed);
  const { master } = storeNames(name);
  const calls: S3Call[] = [];
  if (!observed.secrets.has(master)) calls.push({ kind: "create-master", name: master });
  if (isEmpty && isNew) calls.push({ kind: "initialize", store: name });
  return {
    halt: circularBackup(store) ?? missingSecret(observed),
    restore: restorePhase(observed),
    isIndexLost: isEmpty && !isNew,
    calls: [...calls, ...indexCalls(observed)],
  };
}

/** What the index must be told, also while the spec is refused: revoked keys, and backups. */
export function indexCalls({ store, backup, report, revokedKeys }: ObservedStore): S3Call[] {
  if (report.kind !== "known" || report.value.index !== "Ready") return [];
  const { name } = store.metadata;
  const calls = revokedKeys.map((id): S3Call => ({ kind: "delete-key", store: name, id }));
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

function restorePhase(observed: ObservedStore): RestorePhase {
  const { store, restore, deployment, pods } = observed;
  if (store.spec.index?.restore === undefined) return "Idle";
  if (restore !== undefined) return hasEnded(restore) ? "Ended" : "Running";
  // Stopped gateways report nothing, so their count remembers that the index was empty.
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
