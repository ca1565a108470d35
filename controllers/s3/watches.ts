// The watches of the three S3 controllers on other kinds, and the objects that each change wakes.
import type {
  ConfigMap,
  Node,
  PersistentVolumeClaim,
  Pod,
  Secret,
} from "kubernetes-types/core/v1.js";

import { conditions, LABELS } from "#api/meta/index.ts";
import type {
  RawstorMap,
  RawstorVolume,
  S3Bucket,
  S3Key,
  S3Store,
} from "#api/rawstor/v1alpha1/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import type { Kind, Live, ObjectKey, WatchedKind } from "#controllers/runtime/index.ts";
import { keyOf, KINDS, watch } from "#controllers/runtime/index.ts";

import { BUCKETS, KEYS, MAPS, segmentState, STORES, VOLUMES } from "./observe.ts";
import { TARGETS } from "./observe-disks.ts";
import { conditionOf } from "./plan/model.ts";
import { DELETION_COMPONENT } from "./render/deletion.ts";

const namespaces = [S3_NAMESPACE];

/** The watches of the S3Store controller. */
export const STORE_WATCHES: readonly WatchedKind<never>[] = [
  watch<Pod>({ kind: KINDS.Pod, namespaces, wakes: labelledStore }),
  watch<Node>({ kind: KINDS.Node }),
  watch<Secret>({
    kind: KINDS.Secret,
    namespaces,
    metadataOnly: true,
    wakes: (_secret, reader) => reader.list(STORES).map(keyOf),
    matters: () => false,
  }),
  watch<PersistentVolumeClaim>({
    kind: KINDS.PersistentVolumeClaim,
    namespaces,
    metadataOnly: true,
    wakes: (_claim, reader) => reader.list(STORES).map(keyOf),
    matters: () => false,
  }),
  // A store that waits for the targets polls them.
  watch({ kind: TARGETS }),
  watch<RawstorMap>({
    kind: MAPS,
    wakes: labelledStore,
    matters: (now, before) => now.spec.volume?.uid !== before.spec.volume?.uid,
  }),
  watch<RawstorVolume>({
    kind: VOLUMES,
    namespaces,
    labelSelector: LABELS.s3Store,
    wakes: labelledStore,
    matters: (now, before) => segmentState(now) !== segmentState(before),
  }),
  // The store withdraws the public prefixes of a deleted S3Bucket.
  watch<S3Bucket>({
    kind: BUCKETS,
    wakes: ({ spec }) => [{ namespace: "", name: spec.store }],
    matters: () => false,
  }),
  // The store revokes the key of a deleted S3Key.
  watch<S3Key>({
    kind: KEYS,
    wakes: ({ spec }) => [{ namespace: "", name: spec.store }],
    matters: ({ metadata }) => metadata.deletionTimestamp !== undefined,
  }),
];

/** The watches of the S3Bucket controller. */
export const BUCKET_WATCHES: readonly WatchedKind<never>[] = [storeWatch(BUCKETS)];

/** The watches of the S3Key controller; `ownNamespace` is the operator's. */
export function keyWatches(ownNamespace: string): readonly WatchedKind<never>[] {
  const deletions = watch<ConfigMap>({
    kind: KINDS.ConfigMap,
    namespaces: [ownNamespace],
    labelSelector: `${LABELS.component}=${DELETION_COMPONENT}`,
  });
  return [
    storeWatch(KEYS),
    deletions,
    watch<S3Bucket>({
      kind: BUCKETS,
      wakes: ({ metadata: { namespace = "", name } }, reader) =>
        reader
          .list(KEYS, { namespace })
          .filter(({ spec }) => spec.buckets.some((bucket) => bucket.name === name))
          .map(keyOf),
      matters: (now, before) =>
        now.status?.id !== before.status?.id || now.metadata.deletionTimestamp !== undefined,
    }),
  ];
}

function storeWatch<T extends S3Bucket | S3Key>(kind: Kind<T>): WatchedKind<never> {
  // Ready also matters to keys: a new master Secret changes them all, and the gateways roll for it.
  const types = [conditions.DATA_READY, conditions.READY, conditions.REDUNDANT];
  const stateOf = (store: S3Store): string =>
    [store.status?.damagedObjects, ...types.map((type) => conditionOf(store, type)?.reason)].join();
  return watch<S3Store>({
    kind: STORES,
    wakes: ({ metadata }, reader) =>
      reader
        .list(kind)
        .filter(({ spec }) => spec.store === metadata.name)
        .map(keyOf),
    matters: (now, before) =>
      now.metadata.generation !== before.metadata.generation || stateOf(now) !== stateOf(before),
  });
}

function labelledStore({ metadata }: Live): readonly ObjectKey[] {
  const name = metadata.labels?.[LABELS.s3Store];
  return name === undefined ? [] : [{ namespace: "", name }];
}
