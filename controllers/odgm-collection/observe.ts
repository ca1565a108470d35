// Reads everything that the plan needs, from the caches and from the members' last status.
import type { ConfigMap, PersistentVolumeClaim, Secret } from "kubernetes-types/core/v1.js";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { classAddressName, parseClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import { collectionNames, podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";
import { ODGM_ENV } from "#api/workload/oaas/programs/odgm.ts";
import { compareText, withExternalRoutes } from "#controllers/objects/index.ts";
import type { Kind, Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import { observeLocations, observeNode } from "./observe-nodes.ts";
import { observePodEdit } from "./observe-pod-edit.ts";
import { memberTarget, observePod, ordinalOf } from "./observe-pods.ts";
import { observeRetained } from "./observe-retained.ts";
import { observeGroup } from "./observe-site.ts";
import { observeStamp, observeStores, RUNTIME } from "./observe-stamps.ts";
import type { ObservedClass, ObservedShared } from "./plan/grid/observed.ts";
import { parseClassOwner, parseIdentity } from "./plan/identity.ts";
import type {
  MemberSeen,
  Observed,
  ObservedCertificate,
  ObservedClaim,
  ObservedSet,
  ObservedVolume,
} from "./plan/observed.ts";
import { openAccessOf } from "./plan/open-collections.ts";
import { wantedOrdinals } from "./plan/ordinals.ts";
import { collectionIdentity } from "./plan/san.ts";
import { CERTIFICATE_ANNOTATIONS, type CollectionPort } from "./port.ts";
import { podSelector, type CollectionDefaults } from "./render.ts";
import { parseAskedClaim } from "./render/claim-template.ts";
import { SiteMemory } from "./site-memory.ts";

/** The controller's own kind. */
export const COLLECTION: Kind<OdgmCollection> = defineKind<OdgmCollection>(ODGM_COLLECTION);

/** Reads the state that one reconcile pass needs; undefined if the collection is gone. */
export async function observe(
  key: ObjectKey,
  reader: Reader,
  port: CollectionPort,
  {
    systemNamespace,
    deferNewFormats,
    restrictFunctionUrls,
    requireCollectionRules,
    protectRetainedData,
    allowedPodSettings,
    storageClass: defaultClass,
  }: Pick<
    CollectionDefaults,
    | "systemNamespace"
    | "deferNewFormats"
    | "restrictFunctionUrls"
    | "requireCollectionRules"
    | "protectRetainedData"
    | "allowedPodSettings"
    | "storageClass"
  >,
  memory = new SiteMemory(),
): Promise<ObservedShared | undefined> {
  const found = reader.get(COLLECTION, key);
  if (found?.spec.group !== undefined) {
    memory.prune((other) => reader.get(COLLECTION, other)?.spec.group === undefined);
  }
  if (found === undefined) {
    port.forget(key);
    return undefined;
  }
  const { grid: name, gridOf } = found.spec;
  const marked = (one: Live<OdgmCollection>): Live<OdgmCollection> =>
    withExternalRoutes(one, { restrictFunctionUrls });
  const observed = {
    ...(await observeOwn(marked(found), reader, { port, memory })),
    deferNewFormats,
    needsRules: requireCollectionRules === true && needsRules(found, reader),
    protectRetainedData,
    allowedPodSettings,
    defaultClass,
    // In a grid, each class has an address of its own.
    isAddressElsewhere: gridOf === undefined && isAddressElsewhere(found, reader, systemNamespace),
  };
  const classOf = (one: Live<OdgmCollection>): ObservedClass =>
    observeClass(marked(one), reader, systemNamespace);
  if (name !== undefined) {
    const host = reader.get(COLLECTION, { ...key, name });
    const grid = host && {
      ...(await observeOwn(host, reader, { port, memory }, key)),
      deferNewFormats,
      protectRetainedData,
    };
    // The identity record of a grid's class names its owner, but no stores.
    const { identity: _record, ...own } = observed;
    return { ...own, inGrid: { self: classOf(found), grid } };
  }
  return gridOf === undefined
    ? observed
    : { ...observed, classes: classesIn(key, reader).map(classOf) };
}

function needsRules(collection: Live<OdgmCollection>, reader: Reader): boolean {
  const runtimes = reader
    .list(RUNTIME, { namespace: keyOf(collection).namespace })
    .filter(({ spec }) => spec.class === collection.spec.collection);
  return openAccessOf(collection, runtimes) === "refused";
}

/** The collections of the runtime's class in its namespace, and their grids. */
export function collectionsOfRuntime(
  { metadata, spec }: Live<ClassRuntime>,
  reader: Reader,
): readonly ObjectKey[] {
  return reader
    .list(COLLECTION, { namespace: metadata.namespace ?? "" })
    .filter((found) => found.spec.collection === spec.class)
    .flatMap((found) => [keyOf(found), { ...keyOf(found), name: podOwnerName(found) }]);
}

function keyOf({ metadata }: Live<OdgmCollection>): ObjectKey {
  return { namespace: metadata.namespace ?? "", name: metadata.name };
}

/** The collections that name this grid, oldest first. */
function classesIn(grid: ObjectKey, reader: Reader): readonly Live<OdgmCollection>[] {
  const age = ({ metadata }: Live<OdgmCollection>): string =>
    `${metadata.creationTimestamp ?? ""} ${metadata.name}`;
  return reader
    .list(COLLECTION, { namespace: grid.namespace })
    .filter(({ spec }) => spec.grid === grid.name)
    .sort((a, b) => compareText(age(a), age(b)));
}

function observeClass(
  found: Live<OdgmCollection>,
  reader: Reader,
  systemNamespace: string,
): ObservedClass {
  const { namespace, name } = keyOf(found);
  const record = { namespace, name: collectionNames(namespace, name).identity };
  const map = reader.get(KINDS.ConfigMap, record);
  const first = classesIn({ namespace, name: podOwnerName(found) }, reader).find(
    ({ spec }) => spec.collection === found.spec.collection,
  )?.metadata.name;
  const own = map === undefined || goesWithAnother(map, found) ? undefined : map;
  return {
    collection: { ...found, metadata: { ...found.metadata, namespace } },
    stamp: observeStamp(found, reader),
    owner: parseClassOwner(own?.data),
    isAddressElsewhere: isAddressElsewhere(found, reader, systemNamespace),
    ...(first === undefined || first === name ? {} : { rival: first }),
  };
}

/**
 * For a grid, returns its classes. For a class, returns its grid and the other collections of the
 * class in that grid.
 */
export function collectionsOfGrid(
  changed: Live<OdgmCollection>,
  reader: Reader,
): readonly ObjectKey[] {
  const { grid, gridOf, collection } = changed.spec;
  const key = keyOf(changed);
  if (grid === undefined) return gridOf === undefined ? [] : classesIn(key, reader).map(keyOf);
  const host = { ...key, name: grid };
  const rivals = classesIn(host, reader).filter(
    ({ metadata, spec }) => spec.collection === collection && metadata.name !== key.name,
  );
  return [host, ...rivals.map(keyOf)];
}

/**
 * Observes the children and members of one collection. `forClass` is set if a class reads its grid.
 */
async function observeOwn(
  found: Live<OdgmCollection>,
  reader: Reader,
  { port, memory }: { readonly port: CollectionPort; readonly memory: SiteMemory },
  forClass?: ObjectKey,
): Promise<Observed> {
  const key = keyOf(found);
  const collection = { ...found, metadata: { ...found.metadata, namespace: key.namespace } };
  const names = collectionNames(key.namespace, key.name);
  const filter = { namespace: key.namespace, labels: podSelector(key.name) };
  const pods = reader.list(KINDS.Pod, filter);
  const claims = reader.list(KINDS.PersistentVolumeClaim, filter);
  const trust = port.trust();
  const identity = trust && collectionIdentity(trust.clusterUid, key);
  const own = identity === undefined ? [] : pods.flatMap((pod) => memberTarget(pod, identity));
  const isSite = found.spec.group !== undefined;
  const stored = reader.get(KINDS.ConfigMap, { ...key, name: names.identity });
  const record = stored === undefined || goesWithAnother(stored, collection) ? undefined : stored;
  const secret = reader.get(KINDS.Secret, { ...key, name: names.tlsSecret });
  const set = reader.get(KINDS.StatefulSet, { ...key, name: names.statefulSet });
  const ownSet = set && goesWithAnother(set, collection) ? undefined : set;
  const certificate = secret === undefined ? undefined : observeCertificate(secret);
  const client =
    collection.spec.private === true
      ? reader.get(KINDS.Secret, { ...key, name: names.clientSecret })
      : undefined;
  const clientCertificate = client && observeCertificate(client);
  const isShort = set !== undefined && pods.length < (set.spec?.replicas ?? 1);
  // Read refused pods from Events: unlike a Deployment, a StatefulSet has no condition for them.
  const refusal = isShort
    ? await port.podRefusal({ ...key, uid: set.metadata.uid }, reader.signal)
    : undefined;
  const heard =
    isSite && trust !== undefined
      ? await observeGroup(found, own, { reader, port, memory, clusterUid: trust.clusterUid })
      : {
          members: await port.members(key, own, forClass),
          targets: new Map(own.map((target) => [target.ordinal, target])),
        };
  return {
    collection,
    ...(set === undefined ? {} : { set: observeSet(set, collection) }),
    pods: pods.map(observePod).sort((a, b) => a.ordinal - b.ordinal),
    locations: observeLocations(pods, claims, reader),
    clusterNodes: () => reader.list(KINDS.Node).map(observeNode),
    ...(refusal === undefined ? {} : { refusal }),
    podEdit: await observePodEdit(collection, { set, claims }, reader, port),
    claims: claims.map((claim) => observeClaim(claim, reader)),
    stores: observeStores(found, { record, set: ownSet, claims }, reader),
    keepsData: keepsData(set, [stored, ...claims]),
    retained: observeRetained(found, record, reader),
    ...(record === undefined ? {} : { identity: parseIdentity(record.data) }),
    ...(certificate === undefined ? {} : { certificate }),
    ...(clientCertificate === undefined ? {} : { clientCertificate }),
    ...(trust === undefined ? {} : { trust }),
    ...heard,
    members: withAbsent(heard.members, wantedOrdinals({ collection })),
  };
}

/**
 * True if another collection owns the class's address. The address record decides; without one, the
 * oldest collection of the class owns it.
 */
function isAddressElsewhere(
  collection: Live<OdgmCollection>,
  reader: Reader,
  namespace: string,
): boolean {
  const { metadata, spec } = collection;
  if (spec.zenohRouters === undefined) return false;
  const key = { namespace, name: classAddressName(spec.collection) };
  const record = parseClassAddress(reader.get(KINDS.ConfigMap, key)?.data);
  if (record !== undefined) return record.owner !== metadata.namespace;
  const age = (found: OdgmCollection): string =>
    `${found.metadata.creationTimestamp ?? ""} ${found.metadata.namespace ?? ""}`;
  const own = age(collection);
  return reader
    .list(COLLECTION)
    .some((other) => other.spec.collection === spec.collection && age(other) < own);
}

/** The collections whose Zenoh keys depend on this record. */
export function collectionsOfRecord(record: Live<ConfigMap>, reader: Reader): readonly ObjectKey[] {
  const cls = parseClassAddress(record.data)?.cls;
  return reader
    .list(COLLECTION)
    .filter(({ spec }) => spec.collection === cls && spec.zenohRouters !== undefined)
    .map((found) => ({ ...keyOf(found), name: podOwnerName(found) }));
}

function keepsData(set: StatefulSet | undefined, kept: readonly (Live | undefined)[]): boolean {
  const isOwned = kept.some((one) => (one?.metadata.ownerReferences ?? []).length > 0);
  return !isOwned && set?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted !== "Delete";
}

function withAbsent(
  views: ReadonlyMap<number, MemberSeen>,
  ordinals: readonly number[],
): ReadonlyMap<number, MemberSeen> {
  const members = new Map<number, MemberSeen>(views);
  for (const ordinal of ordinals) {
    if (!members.has(ordinal)) members.set(ordinal, { kind: "absent" });
  }
  return members;
}

/** True if the child belongs to an earlier collection of this name and will be deleted with it. */
function goesWithAnother(child: Live, collection: Live<OdgmCollection>): boolean {
  const owners = child.metadata.ownerReferences ?? [];
  return owners.length > 0 && owners.every((owner) => owner.uid !== collection.metadata.uid);
}

function observeSet(set: Live<StatefulSet>, collection: Live<OdgmCollection>): ObservedSet {
  const seen = set.status?.observedGeneration === set.metadata.generation;
  const revision = seen ? set.status?.updateRevision : undefined;
  const [template] = set.spec?.volumeClaimTemplates ?? [];
  const claimSize = template?.spec?.resources?.requests?.["storage"];
  const claimClass = template?.spec?.storageClassName;
  const isSpreadRelaxed = set.metadata.annotations?.[ANNOTATIONS.spreadRelaxed] === "true";
  const firstOrdinal = set.spec?.ordinals?.start;
  const env = set.spec?.template.spec?.containers.flatMap((one) => one.env ?? []) ?? [];
  const { [ANNOTATIONS.spareMember]: spare, [ANNOTATIONS.replacedClaim]: replacedClaim } =
    set.metadata.annotations ?? {};
  return {
    uid: set.metadata.uid,
    createdAt: set.metadata.creationTimestamp,
    ...parseAskedClaim(set.metadata.annotations),
    replicas: set.spec?.replicas ?? 1,
    ...(firstOrdinal === undefined ? {} : { firstOrdinal }),
    ...(claimSize === undefined ? {} : { claimSize }),
    ...(claimClass === undefined ? {} : { claimClass }),
    ...(env.some(({ name }) => name === ODGM_ENV.stopWaitSeconds) ? { waitsToStop: true } : {}),
    ...(isSpreadRelaxed ? { isSpreadRelaxed } : {}),
    ...(revision === undefined ? {} : { updateRevision: revision }),
    ...(goesWithAnother(set, collection) ? { isPredecessors: true } : {}),
    ...(spare === undefined ? {} : { move: { spare: Number(spare), replacedClaim } }),
  };
}

function observeClaim(claim: Live<PersistentVolumeClaim>, reader: Reader): ObservedClaim {
  const volume = observeVolume(claim.spec?.volumeName ?? "", reader);
  const storageClass = claim.spec?.storageClassName ?? "";
  const capacity = claim.status?.capacity?.["storage"];
  const resizing = claim.status?.conditions?.find(
    ({ type, status, message = "" }) =>
      RESIZE_CONDITIONS.has(type) && status === "True" && message !== "",
  )?.message;
  return {
    name: claim.metadata.name,
    uid: claim.metadata.uid,
    ordinal: ordinalOf(claim.metadata.name),
    size: claim.spec?.resources?.requests?.["storage"] ?? "",
    ...(capacity === undefined ? {} : { capacity }),
    storageClass,
    ...observeProvisioning(claim, reader),
    ...(resizing === undefined ? {} : { resizing }),
    ...((claim.spec?.dataSourceRef ?? claim.spec?.dataSource ?? claim.spec?.selector)
      ? { hasSource: true }
      : {}),
    deleting: claim.metadata.deletionTimestamp !== undefined,
    ...(claim.metadata.annotations?.[ANNOTATIONS.move] === "true" ? { isToMove: true } : {}),
    ...(volume === undefined ? {} : { volume }),
  };
}

/** Conditions of a claim that say why it has not grown yet. */
const RESIZE_CONDITIONS: ReadonlySet<string> = new Set([
  "ControllerResizeError",
  "FileSystemResizePending",
  "NodeResizeError",
]);

function observeProvisioning(
  { metadata, spec }: Live<PersistentVolumeClaim>,
  reader: Reader,
): Pick<ObservedClaim, "expandable" | "hasDefaultClass" | "lacksClass" | "unbound"> {
  const { storageClassName: name = "", volumeName = "" } = spec ?? {};
  const found = name === "" ? undefined : reader.get(KINDS.StorageClass, { namespace: "", name });
  const { resourceVersion, creationTimestamp: createdAt = "" } = metadata;
  const isDefault = found?.metadata.annotations?.["storageclass.kubernetes.io/is-default-class"];
  return {
    expandable: found?.allowVolumeExpansion ?? false,
    ...(isDefault === "true" ? { hasDefaultClass: true } : {}),
    ...(name !== "" && found === undefined ? { lacksClass: true } : {}),
    ...(volumeName === "" ? { unbound: { resourceVersion, createdAt } } : {}),
  };
}

function observeVolume(name: string, reader: Reader): ObservedVolume | undefined {
  if (name === "") return undefined;
  const volume = reader.get(KINDS.PersistentVolume, { namespace: "", name });
  if (volume === undefined) return undefined;
  const original = volume.metadata.annotations?.[ANNOTATIONS.originalReclaimPolicy];
  return {
    name,
    reclaimPolicy: volume.spec?.persistentVolumeReclaimPolicy ?? "Retain",
    ...(original === undefined ? {} : { originalReclaimPolicy: original }),
  };
}

function observeCertificate(secret: Live<Secret>): ObservedCertificate | undefined {
  const annotations = secret.metadata.annotations ?? {};
  const renewAt = Date.parse(annotations[CERTIFICATE_ANNOTATIONS.renewAt] ?? "");
  const notAfter = Date.parse(annotations[ANNOTATIONS.certificateExpiry] ?? "");
  if (Number.isNaN(renewAt) || Number.isNaN(notAfter)) return undefined;
  return {
    renewAtMs: renewAt,
    bundle: annotations[CERTIFICATE_ANNOTATIONS.bundle] ?? "",
    issuer: annotations[CERTIFICATE_ANNOTATIONS.issuer] ?? "",
  };
}

/** The collections that use a data pod or claim, by its labels: a grid and its classes, too. */
export function collectionsOf(
  object: { readonly metadata: { readonly namespace?: string; readonly labels?: object } },
  reader: Reader,
): readonly ObjectKey[] {
  const labels = (object.metadata.labels ?? {}) as Readonly<Record<string, string>>;
  const instance = labels[LABELS.instance];
  const namespace = object.metadata.namespace ?? "";
  return reader
    .list(COLLECTION, { namespace })
    .filter((found) =>
      [found.metadata.name, podOwnerName(found)].some(
        (name) => podSelector(name)[LABELS.instance] === instance,
      ),
    )
    .map((found) => ({ namespace, name: found.metadata.name }));
}
