// Declaration of the OdgmCollection controller for the framework.
import type {
  ConfigMap,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
} from "kubernetes-types/core/v1.js";
import type { StorageClass } from "kubernetes-types/storage/v1.js";

import { assertNever } from "#api/base/index.ts";
import { FIELD_MANAGERS, FINALIZERS, LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_ADDRESS_SELECTOR } from "#api/workload/oaas/classes/class-address.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { erasingFinalizer } from "#controllers/erasure/finalizer.ts";
import {
  ERASURE_PERMISSIONS,
  KEEPS_ALL_DATA,
  type ErasurePort,
} from "#controllers/erasure/port.ts";
import { withTelemetry } from "#controllers/objects/classes/telemetry.ts";
import { parentOf, type DataWrite } from "#controllers/objects/index.ts";
import type { AnyController, Live, Reader, WatchedKind } from "#controllers/runtime/index.ts";
import { defineController, index, KINDS, watch } from "#controllers/runtime/index.ts";

import { served, unserved } from "./fields.ts";
import {
  COLLECTION,
  collectionsOf,
  collectionsOfGrid,
  collectionsOfRecord,
  collectionsOfRuntime,
  observe,
} from "./observe.ts";
import { isNodeChanged, POD_NODE_INDEX, podNodeKeys, podsOfNode } from "./observe-nodes.ts";
import {
  CLAIM_SET_INDEX,
  CLAIM_USERS_INDEX,
  claimSetKeys,
  claimSetsOf,
} from "./observe-retained.ts";
import { sitesBeside } from "./observe-site.ts";
import { observeErasure, RUNTIME } from "./observe-stamps.ts";
import { permissions } from "./permissions.ts";
import type { CollectionCall } from "./plan/calls.ts";
import { planTrustUpdate, trustUpdateAfterMs } from "./plan/certificates.ts";
import type { ObservedShared } from "./plan/grid/observed.ts";
import { planShared, type SharedPlan } from "./plan/grid/choose-plan.ts";
import type { ObservedCollection } from "./plan/observed.ts";
import { planUpkeep } from "./plan/upkeep.ts";
import type { CollectionPort } from "./port.ts";
import { COMPONENT, renderShared, type CollectionDefaults } from "./render.ts";
import { SiteMemory } from "./site-memory.ts";
import type { CollectionFields } from "./status.ts";
import { electionGraceMs } from "./status/elections.ts";
import { computeSharedStatus } from "./status/grid.ts";
import { retainedEvents } from "./status/retained.ts";

/** A call together with the collection that it belongs to. */
export interface CollectionCallFor {
  readonly collection: ObservedCollection;
  readonly call: CollectionCall;
}

type PlanFor = SharedPlan & { readonly collection: ObservedCollection };

async function make(
  entry: CollectionCallFor & { readonly call: Exclude<CollectionCall, DataWrite> },
  port: CollectionPort,
  memory: SiteMemory,
): Promise<void> {
  const { call, collection } = entry;
  const { namespace, name, uid } = collection.metadata;
  switch (call.kind) {
    case "issue-certificate": {
      const { apiVersion, kind } = collection;
      const owner = { apiVersion, kind, name, uid };
      const labels = { [LABELS.certificate]: "true", [LABELS.managedBy]: "oaas-operator" };
      const { secretName, identity, extra } = call;
      const request = { namespace, secretName, identity, labels, owner };
      return await port.issueCertificate(extra === undefined ? request : { ...request, extra });
    }
    case "format":
      return await port.format(call.target, call.collection, call.identity);
    case "propose":
      return await port.propose(call.target, call.expected, call.spec);
    case "apply":
      return await port.apply(call.target, call.spec, call.votersLost);
    case "adopt-generation":
      return await port.adoptGeneration(call.from, call.to);
    case "resign":
      return await port.resign(call.target, call.seconds);
    case "ask-turn":
      return await memory.askTurn({ namespace, name }, call, port);
    case "end-turn":
      return memory.endTurn({ namespace, name }, call.untilMs);
    case "delete-claim":
      return await port.deleteClaim({ ...call, namespace });
    case "delete-set":
      return await port.deleteSet({ ...call, namespace });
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

/** The collections of this pod, and the other sites of its group in this cluster. */
function ofPod(pod: Live<Pod>, reader: Reader): ReturnType<typeof collectionsOf> {
  const { namespace = "" } = pod.metadata;
  const beside = sitesBeside(pod, reader.list(COLLECTION, { namespace }));
  const keys = beside.map(({ metadata: { name } }) => ({ namespace, name }));
  return [...collectionsOf(pod, reader), ...keys];
}

/** The collections with a pod whose location may depend on this node. */
function ofNode(node: Live<Node>, reader: Reader): ReturnType<typeof collectionsOf> {
  return podsOfNode(node, reader).flatMap((pod) => collectionsOf(pod, reader));
}

/** Collections whose claim has or had this volume: a grid and its classes, too. */
function ofVolume(volume: PersistentVolume, reader: Reader): ReturnType<typeof collectionsOf> {
  return claimSetKeys(volume)
    .flatMap((value) => reader.list(COLLECTION, { index: { name: CLAIM_USERS_INDEX, value } }))
    .map(({ metadata: { namespace = "", name } }) => ({ namespace, name }));
}

/** The collections with claims of this StorageClass, which may now allow them to grow. */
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
    .filter((key) => {
      const { tlsSecret, clientSecret } = collectionNames(namespace, key.name);
      return [tlsSecret, clientSecret].includes(secret.metadata?.name ?? "");
    });
}

/** Adds the data to erase. Returns undefined if the collection has gone during its observation. */
async function withErasure(
  observed: ObservedShared | undefined,
  reader: Reader,
  erasure: ErasurePort,
): Promise<ObservedShared | undefined> {
  // Members may answer late, and by then an erasure may have released the volumes.
  const uid = observed && reader.get(COLLECTION, observed.collection.metadata)?.metadata.uid;
  if (observed === undefined || observed.collection.metadata.uid !== uid) return undefined;
  return { ...observed, stamped: await observeErasure(observed, reader, erasure) };
}

/** The delay until the upkeep is tried again, in case that no event follows its writes. */
const UPKEEP_RETRY_MS = 1_000;

/** The plan of a pass. No store is formatted unless the upkeep has retained its volume. */
function planPass(observed: ObservedShared, now: Date): PlanFor {
  const planned = planShared(observed, now);
  const upkeep = planUpkeep(observed);
  const wake = upkeep.length === 0 ? {} : { wakeAtMs: now.getTime() + UPKEEP_RETRY_MS };
  const calls = [
    ...planned.calls.filter(({ kind }) => kind !== "format"),
    ...upkeep,
    ...planned.calls.filter(({ kind }) => kind === "format"),
  ];
  return { ...planned, ...wake, calls, collection: observed.collection };
}

function watchesOf(defaults: CollectionDefaults): readonly WatchedKind<never>[] {
  const pods = `${LABELS.component}=${COMPONENT}`;
  return [
    watch({ kind: COLLECTION, wakes: collectionsOfGrid }),
    watch<ClassRuntime>({
      kind: RUNTIME,
      wakes: collectionsOfRuntime,
      // A stamp follows the runtime's owner.
      matters: (runtime, before) =>
        defaults.requireCollectionRules === true ||
        parentOf(runtime)?.uid !== parentOf(before)?.uid,
    }),
    watch<Pod>({ kind: KINDS.Pod, labelSelector: pods, wakes: ofPod }),
    watch<Node>({ kind: KINDS.Node, wakes: ofNode, matters: isNodeChanged }),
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
  ];
}

/** The controller of OdgmCollection. `port` reaches the members and the CA. */
export function odgmCollectionController(
  defaults: CollectionDefaults,
  port: CollectionPort,
  erasure: ErasurePort = KEEPS_ALL_DATA,
): AnyController {
  const memory = new SiteMemory();
  return defineController<
    OdgmCollection,
    ObservedShared,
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
    watches: watchesOf(defaults),
    indexes: [
      index({ kind: KINDS.Pod, name: POD_NODE_INDEX, values: podNodeKeys }),
      index({ kind: KINDS.PersistentVolume, name: CLAIM_SET_INDEX, values: claimSetKeys }),
      index({ kind: COLLECTION, name: CLAIM_USERS_INDEX, values: claimSetsOf }),
    ],
    sources: [{ start: (wake) => port.start(wake) }],
    permissions: [...permissions, ...ERASURE_PERMISSIONS],
    served,
    unserved,
    statusRecords: ["classes", "site"],
    port,
    defaults,
    observe: async (key, reader, at) =>
      withErasure(await observe(key, reader, at, defaults, memory), reader, erasure),
    plan: planPass,
    render: renderShared,
    calls: ({ calls, collection }) => calls.map((call) => ({ collection, call })),
    urgentCalls: (observed, now) =>
      [...planTrustUpdate(observed, now), ...planUpkeep(observed)].map((call) => ({
        collection: observed.collection,
        call,
      })),
    urgentAfterMs: trustUpdateAfterMs,
    keepsReady: true,
    async act(calls, at, signal) {
      for (const { call, collection } of calls) {
        if (call.kind !== "data-write") await make({ call, collection }, at, memory);
        else if (!(await erasure.write([call], signal)) && !call.isIndependent) return;
      }
    },
    events: ({ classes }, plan) => (classes === undefined ? retainedEvents(plan.view, plan) : []),
    computeStatus: statusWith(defaults),
    statusGraceMs: ({ collection }, { groups, view }) =>
      electionGraceMs(collection.status, groups, view.members),
    finalizer: erasingFinalizer<ObservedShared, CollectionCallFor>(
      FINALIZERS.odgmCollection,
      ({ collection }) => collection,
      (call, { collection }) => ({ collection, call }),
    ),
    requeueAfterMs: (_observed, { wakeAtMs }, now) =>
      wakeAtMs === undefined ? undefined : Math.max(0, wakeAtMs - now.getTime()),
  });
}

/** Adds TelemetryConfigured, except for a class of a grid, which has no pods of its own. */
function statusWith({ collector }: CollectionDefaults): typeof computeSharedStatus {
  return (observed, ...rest) => {
    const { grid, telemetry } = observed.collection.spec;
    const status = computeSharedStatus(observed, ...rest);
    return grid === undefined ? withTelemetry(status, telemetry, collector) : status;
  };
}
