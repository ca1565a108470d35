// Declaration of the OdgmCollection controller for the framework.
import type {
  ConfigMap,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
} from "kubernetes-types/core/v1.js";
import type { StorageClass } from "kubernetes-types/storage/v1.js";

import { assertNever } from "#api/base/index.ts";
import { FIELD_MANAGERS, LABELS } from "#api/meta/index.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_ADDRESS_SELECTOR } from "#api/workload/class-address.ts";
import { collectionNames } from "#api/workload/odgm-names.ts";
import type { AnyController, Live, Reader } from "#controllers/runtime/index.ts";
import { defineController, KINDS, watch } from "#controllers/runtime/index.ts";

import { served, unserved } from "./fields.ts";
import { COLLECTION, collectionsOf, collectionsOfRecord, observe } from "./observe.ts";
import { permissions } from "./permissions.ts";
import type { CollectionCall } from "./plan/calls.ts";
import type { Observed, ObservedCollection } from "./plan/observed.ts";
import type { CollectionPlan } from "./plan/plan.ts";
import { plan } from "./plan/plan.ts";
import type { CollectionPort } from "./port.ts";
import type { CollectionDefaults } from "./render.ts";
import { COMPONENT, render } from "./render.ts";
import type { CollectionFields } from "./status.ts";
import { computeStatus } from "./status.ts";

/** A call with the collection that it is for. */
export interface CollectionCallFor {
  readonly collection: ObservedCollection;
  readonly call: CollectionCall;
}

type PlanFor = CollectionPlan & { readonly collection: ObservedCollection };

async function make(entry: CollectionCallFor, port: CollectionPort): Promise<void> {
  const { call, collection } = entry;
  const { namespace, name, uid } = collection.metadata;
  switch (call.kind) {
    case "issue-certificate": {
      const { apiVersion, kind } = collection;
      const owner = { apiVersion, kind, name, uid };
      const labels = { [LABELS.certificate]: "true", [LABELS.managedBy]: "oaas-operator" };
      const { secretName, identity } = call;
      return await port.issueCertificate({ namespace, secretName, identity, labels, owner });
    }
    case "set-reclaim-policy":
      return await port.setReclaimPolicy(call.volume, call.policy, call.original);
    case "format":
      return await port.format(call.target, call.collection, call.identity);
    case "propose":
      return await port.propose(call.target, call.expected, call.spec);
    case "apply":
      return await port.apply(call.target, call.spec);
    case "adopt-generation":
      return await port.adoptGeneration(call.from, call.to);
    case "resign":
      return await port.resign(call.target, call.seconds);
    case "delete-claim":
      return await port.deleteClaim({ namespace, name: call.name, uid: call.uid });
    case "grow-claim": {
      const { name: claim, uid: exactly, size } = call;
      return await port.growClaim({ namespace, name: claim, uid: exactly, size });
    }
    case "restart-pod":
      return await port.restartPod({ namespace, name: call.name, uid: call.uid });
    default:
      return assertNever(call);
  }
}

/** Collections whose claim is bound to this volume. */
function ofVolume(volume: PersistentVolume, reader: Reader): ReturnType<typeof collectionsOf> {
  const claim = volume.spec?.claimRef;
  if (claim?.namespace === undefined || claim.name === undefined) return [];
  const found = reader.get(KINDS.PersistentVolumeClaim, {
    namespace: claim.namespace,
    name: claim.name,
  });
  return found === undefined ? [] : collectionsOf(found, reader);
}

/** Collections with claims of this class: it may let them grow now. */
function ofStorageClass(
  { metadata }: Live<StorageClass>,
  reader: Reader,
): ReturnType<typeof collectionsOf> {
  return reader
    .list(KINDS.PersistentVolumeClaim)
    .filter(({ spec }) => spec?.storageClassName === metadata.name)
    .flatMap((claim) => collectionsOf(claim, reader));
}

/** Collections whose certificate this Secret holds. */
function ofSecret(secret: Secret, reader: Reader): ReturnType<typeof collectionsOf> {
  const namespace = secret.metadata?.namespace ?? "";
  return reader
    .list(COLLECTION, { namespace })
    .map((found) => ({ namespace, name: found.metadata.name }))
    .filter((key) => collectionNames(namespace, key.name).tlsSecret === secret.metadata?.name);
}

/** The controller. `port` reaches members and the CA. */
export function odgmCollectionController(
  defaults: CollectionDefaults,
  port: CollectionPort,
): AnyController {
  const pods = `${LABELS.component}=${COMPONENT}`;
  return defineController<
    OdgmCollection,
    Observed,
    PlanFor,
    CollectionFields,
    CollectionCallFor,
    CollectionPort,
    CollectionDefaults
  >({
    name: "odgm-collection",
    kind: COLLECTION,
    fieldManager: FIELD_MANAGERS.odgmCollection,
    children: [
      { kind: KINDS.ConfigMap },
      { kind: KINDS.NetworkPolicy },
      { kind: KINDS.PodDisruptionBudget },
      { kind: KINDS.Service },
      { kind: KINDS.ServiceAccount },
      { kind: KINDS.StatefulSet },
    ],
    watches: [
      watch<Pod>({ kind: KINDS.Pod, labelSelector: pods, wakes: collectionsOf }),
      watch<PersistentVolumeClaim>({
        kind: KINDS.PersistentVolumeClaim,
        labelSelector: pods,
        wakes: collectionsOf,
      }),
      watch<PersistentVolume>({ kind: KINDS.PersistentVolume, wakes: ofVolume }),
      watch<StorageClass>({ kind: KINDS.StorageClass, wakes: ofStorageClass }),
      watch<Secret>({
        kind: KINDS.Secret,
        labelSelector: `${LABELS.certificate}=true`,
        metadataOnly: true,
        wakes: ofSecret,
      }),
      watch<ConfigMap>({
        kind: KINDS.ConfigMap,
        namespaces: [defaults.systemNamespace],
        labelSelector: CLASS_ADDRESS_SELECTOR,
        wakes: collectionsOfRecord,
      }),
    ],
    sources: [{ start: (wake) => port.start(wake) }],
    permissions,
    served,
    unserved,
    port,
    defaults,
    observe: (key, reader, at) => observe(key, reader, at, defaults),
    plan: (observed, now) => ({ ...plan(observed, now), collection: observed.collection }),
    render,
    calls: ({ calls, collection }) => calls.map((call) => ({ collection, call })),
    act: async (calls, at) => {
      for (const call of calls) await make(call, at);
    },
    computeStatus,
    requeueAfterMs: (_observed, { wakeAtMs }, now) =>
      wakeAtMs === undefined ? undefined : Math.max(0, wakeAtMs - now.getTime()),
  });
}
