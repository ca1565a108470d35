// Declarations of the S3Store, S3Bucket and S3Key controllers for the framework.
import { ANNOTATIONS, FIELD_MANAGERS, FINALIZERS } from "#api/meta/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { renderHalt } from "#controllers/objects/index.ts";
import { defineController, KINDS, type AnyController } from "#controllers/runtime/index.ts";

import { BUCKET_SERVED, KEY_SERVED, STORE_SERVED } from "./fields.ts";
import type { Surroundings } from "./observe.ts";
import {
  BUCKETS,
  INDEX_KINDS,
  KEYS,
  observeBucket,
  observeKey,
  observeStore,
  STORES,
} from "./observe.ts";
import { keyPermissions, storePermissions } from "./permissions.ts";
import {
  finalizeBucket,
  pendingDeletions,
  planBucket,
  type BucketPlan,
  type ObservedBucket,
} from "./plan/bucket.ts";
import { finalizeKey, planKey, type KeyPlan, type ObservedKey } from "./plan/key.ts";
import { READ_BACK_MS, type S3Call } from "./plan/model.ts";
import type { ObservedStore, StoreDefaults, StorePlan } from "./plan/store.ts";
import { planStore, upkeepCalls } from "./plan/store.ts";
import { act, type S3Port } from "./port.ts";
import { renderStore } from "./render/store.ts";
import { explainRefusal } from "./status/refusal.ts";
import { storeStatus } from "./status/store.ts";
import { bucketStatus, keyStatus } from "./status/tenant.ts";
import { BUCKET_WATCHES, keyWatches, STORE_WATCHES } from "./watches.ts";

/**
 * Polling intervals of the index, which cannot be watched: for healthy objects, and for failing
 * ones.
 */
const LOOK_MS = { store: 10_000, tenant: 60_000, troubled: 3_000, troubledTenant: 10_000 } as const;
const DELETION_TIMEOUT_MS = 300_000;

const callsOf = ({ calls }: { readonly calls: readonly S3Call[] }): readonly S3Call[] => calls;

/** The controllers of S3Store, S3Bucket and S3Key. */
export function s3Controllers(defaults: StoreDefaults, port: S3Port): readonly AnyController[] {
  const around = { port, ownNamespace: defaults.namespace };
  return [storeController(defaults, around), bucketController(around), keyController(around)];
}

function storeController(defaults: StoreDefaults, around: Surroundings): AnyController {
  const namespaces = [S3_NAMESPACE];
  const plain = [KINDS.NetworkPolicy, KINDS.PodDisruptionBudget, KINDS.Service, KINDS.Deployment];
  return defineController({
    name: "s3-store",
    kind: STORES,
    fieldManager: FIELD_MANAGERS.s3Store,
    children: [
      { kind: KINDS.ConfigMap, namespaces: [defaults.namespace] },
      ...plain.map((kind) => ({ kind, namespaces })),
      ...Object.values(INDEX_KINDS).map((kind) => ({ kind, namespaces, dryRun: true })),
    ],
    watches: STORE_WATCHES,
    permissions: storePermissions,
    served: STORE_SERVED,
    unserved: [],
    port: around.port,
    defaults,
    observe: (key, reader) => observeStore(key, reader, around),
    plan: planStore,
    render: renderStore,
    calls: callsOf,
    urgentCalls: upkeepCalls,
    keepsReady: true,
    act,
    explain: (_observed, _plan, refusal) => explainRefusal(refusal),
    computeStatus: storeStatus,
    requeueAfterMs: ({ report }: ObservedStore, { calls }: StorePlan) => {
      if (calls.some(({ kind }) => kind !== "recover")) return READ_BACK_MS;
      const isWell = report.kind === "known" && report.value.index === "Ready";
      return isWell ? LOOK_MS.store : LOOK_MS.troubled;
    },
  });
}

function bucketController(around: Surroundings): AnyController {
  return defineController({
    name: "s3-bucket",
    kind: BUCKETS,
    fieldManager: FIELD_MANAGERS.s3Bucket,
    children: [{ kind: KINDS.ConfigMap, namespaces: [around.ownNamespace] }],
    watches: BUCKET_WATCHES,
    permissions: [],
    served: BUCKET_SERVED,
    unserved: [],
    port: around.port,
    defaults: undefined,
    observe: (key, reader) => observeBucket(key, reader, around),
    plan: planBucket,
    render: (_observed, { halt }: BucketPlan) => (halt === undefined ? [] : renderHalt(halt)),
    calls: callsOf,
    urgentCalls: (observed: ObservedBucket) => {
      const { halt, calls } = planBucket(observed);
      return halt === undefined ? [] : calls;
    },
    keepsReady: true,
    act,
    computeStatus: bucketStatus,
    requeueAfterMs: (_observed: ObservedBucket, { halt, calls }: BucketPlan) => {
      if (calls.length > 0) return READ_BACK_MS;
      return halt === undefined ? LOOK_MS.tenant : LOOK_MS.troubledTenant;
    },
    finalizer: {
      name: FINALIZERS.s3Bucket,
      needed: (observed) =>
        observed.bucket.spec.deletionPolicy === "Delete" || pendingDeletions(observed).length > 0,
      finalize: (observed) => finalizeBucket(observed, around.ownNamespace),
      timeoutMs: DELETION_TIMEOUT_MS,
      escapeAnnotation: ANNOTATIONS.abandonRawstor,
    },
  });
}

function keyController(around: Surroundings): AnyController {
  return defineController({
    name: "s3-key",
    kind: KEYS,
    fieldManager: FIELD_MANAGERS.s3Key,
    children: [],
    watches: keyWatches(around.ownNamespace),
    permissions: keyPermissions,
    served: KEY_SERVED,
    unserved: [],
    port: around.port,
    defaults: undefined,
    observe: (key, reader) => observeKey(key, reader, around),
    plan: planKey,
    render: () => [],
    calls: callsOf,
    keepsReady: true,
    act,
    computeStatus: keyStatus,
    requeueAfterMs: (_observed: ObservedKey, { trouble, calls }: KeyPlan) => {
      if (calls.length > 0) return READ_BACK_MS;
      return trouble === undefined ? LOOK_MS.tenant : LOOK_MS.troubledTenant;
    },
    finalizer: {
      name: FINALIZERS.s3Key,
      finalize: finalizeKey,
      timeoutMs: DELETION_TIMEOUT_MS,
      escapeAnnotation: ANNOTATIONS.abandonRawstor,
    },
  });
}
