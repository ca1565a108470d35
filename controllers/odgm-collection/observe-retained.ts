// Finds the retained volumes of an earlier collection of the same name. They outlive a deleted
// namespace, while the claims and the identity record that lead to them do not. A PersistentVolume
// keeps the namespace and name of its last claim, and those follow from the collection's name.
// The data of the same class under another deployment is found by its stamp.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";

import { conditions } from "#api/meta/index.ts";
import { ODGM_COLLECTION, type OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames, podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";
import { stampsOf } from "#controllers/objects/index.ts";
import {
  defineKind,
  KINDS,
  type Live,
  type ObjectKey,
  type Reader,
} from "#controllers/runtime/index.ts";

import { observeStamp } from "./observe-stamps.ts";
import type { ObservedRetained, RetainedVolume } from "./plan/observed.ts";

const COLLECTIONS = defineKind(ODGM_COLLECTION);

/** Index over PersistentVolumes: by their claim's name without its ordinal, and by their class. */
export const CLAIM_SET_INDEX = "claim-set";

/** Index over collections, with the same keys. It finds those that a volume concerns. */
export const CLAIM_USERS_INDEX = "claim-set-users";

/** The keys of a collection in {@link CLAIM_USERS_INDEX}: its own, its grid's and its class. */
export function claimSetsOf(collection: Live<OdgmCollection>): readonly string[] {
  const { namespace = "", name: own } = collection.metadata;
  const names = new Set([own, podOwnerName(collection)]);
  const sets = [...names].map((name) => claimSetOf({ namespace, name }));
  return [...sets, classKey(namespace, collection.spec.collection)];
}

/** The keys of a volume in {@link CLAIM_SET_INDEX}. */
export function claimSetKeys(volume: PersistentVolume): readonly string[] {
  const { namespace, name } = volume.spec?.claimRef ?? {};
  if (namespace === undefined || name === undefined) return [];
  const [stamp] = stampsOf(volume);
  const ofClass = stamp?.deployment === undefined ? [] : [classKey(namespace, stamp.class)];
  return [`${namespace}/${name.replace(/-\d+$/, "")}`, ...ofClass];
}

function classKey(namespace: string, cls: string): string {
  return `${namespace} ${cls}`;
}

/** The key in {@link CLAIM_SET_INDEX} of the volumes of this collection. */
function claimSetOf({ namespace, name }: ObjectKey): string {
  return `${namespace}/data-${collectionNames(namespace, name).statefulSet}`;
}

/**
 * The volumes that were released before `record`, the collection's identity record, was created.
 * One that was released later is a replaced disk of the present data. Undefined if there is none.
 */
export function observeRetained(
  collection: Live<OdgmCollection>,
  record: Live | undefined,
  reader: Reader,
): ObservedRetained | undefined {
  const { metadata, status } = collection;
  const value = claimSetOf({ namespace: metadata.namespace ?? "", name: metadata.name });
  const recordedAtMs = Date.parse(record?.metadata.creationTimestamp ?? "");
  const isReported = status?.conditions?.some(({ type }) => type === conditions.RETAINED_DATA);
  const isEarlier = ({
    status: { phase, lastPhaseTransitionTime = "" } = {},
  }: PersistentVolume) => {
    // A restore first reserves the volume, which makes it Available, and then creates its claim.
    if (record === undefined && isReported === true) return true;
    const isReplacedDisk = Date.parse(lastPhaseTransitionTime) > recordedAtMs;
    return phase === "Released" && !isReplacedDisk;
  };
  const volumes = [
    ...keptVolumes(value, reader).filter(isEarlier).map(named),
    ...ofOtherDeployments(collection, reader),
  ];
  return volumes.length === 0 ? undefined : { volumes, hasRecord: record !== undefined };
}

/** The volumes that the class has left behind under the name of another deployment. */
function ofOtherDeployments(
  collection: Live<OdgmCollection>,
  reader: Reader,
): readonly RetainedVolume[] {
  const own = observeStamp(collection, reader);
  if (own?.deployment === undefined) return [];
  const { namespace = "" } = collection.metadata;
  return keptVolumes(classKey(namespace, own.class), reader).flatMap((volume) => {
    const { deployment, collection: name = "" } = stampsOf(volume)[0] ?? {};
    if (deployment === undefined || deployment === own.deployment) return [];
    const user = reader.get(COLLECTIONS, { namespace, name });
    const isUsed = user !== undefined && user.metadata.deletionTimestamp === undefined;
    return isUsed ? [] : [{ ...named(volume), deployment }];
  });
}

function keptVolumes(value: string, reader: Reader): readonly Live<PersistentVolume>[] {
  return reader
    .list(KINDS.PersistentVolume, { index: { name: CLAIM_SET_INDEX, value } })
    .filter(({ spec }) => spec?.persistentVolumeReclaimPolicy === "Retain")
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined);
}

function named({ metadata, spec }: Live<PersistentVolume>): RetainedVolume {
  return { name: metadata.name, claim: spec?.claimRef?.name ?? "" };
}
