// Finds the retained volumes of an earlier collection of the same name. They outlive a deleted
// namespace, while the claims and the identity record that lead to them do not. A PersistentVolume
// keeps the namespace and name of its last claim, and those follow from the collection's name.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";

import { conditions } from "#api/meta/index.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames, podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";
import { KINDS, type Live, type ObjectKey, type Reader } from "#controllers/runtime/index.ts";

import type { ObservedRetained } from "./plan/observed.ts";

/** Index over PersistentVolumes: the namespace and name of their claim, without its ordinal. */
export const CLAIM_SET_INDEX = "claim-set";

/** Index over collections, with the same keys. It finds those that a volume concerns. */
export const CLAIM_USERS_INDEX = "claim-set-users";

/** The keys of a collection in {@link CLAIM_USERS_INDEX}: its own, and that of its grid. */
export function claimSetsOf(collection: Live<OdgmCollection>): readonly string[] {
  const { namespace = "", name: own } = collection.metadata;
  const names = new Set([own, podOwnerName(collection)]);
  return [...names].map((name) => claimSetOf({ namespace, name }));
}

/** The keys of a volume in {@link CLAIM_SET_INDEX}. */
export function claimSetKeys({ spec }: PersistentVolume): readonly string[] {
  const { namespace, name } = spec?.claimRef ?? {};
  if (namespace === undefined || name === undefined) return [];
  return [`${namespace}/${name.replace(/-\d+$/, "")}`];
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
  { metadata, status }: Live<OdgmCollection>,
  record: Live | undefined,
  reader: Reader,
): ObservedRetained | undefined {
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
  const volumes = reader
    .list(KINDS.PersistentVolume, { index: { name: CLAIM_SET_INDEX, value } })
    .filter(({ spec }) => spec?.persistentVolumeReclaimPolicy === "Retain")
    .filter((volume) => volume.metadata.deletionTimestamp === undefined && isEarlier(volume))
    .map((volume) => ({ name: volume.metadata.name, claim: volume.spec?.claimRef?.name ?? "" }));
  return volumes.length === 0 ? undefined : { volumes, hasRecord: record !== undefined };
}
