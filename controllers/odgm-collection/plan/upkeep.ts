// Keeps the data of a collection out of the garbage collector's reach, and stamps it for the one
// object that may erase it. These writes are also made while it is suspended or refused.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";

import { StoreState } from "#api/gen/oaas-admin_pb.ts";
import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import type { DataWrite, Stamp, Stored } from "#controllers/objects/index.ts";
import {
  finishWrites,
  isCondemned,
  keepWrites,
  metadataValues,
  patchWrite,
  releaseWrites,
  stampsOf,
  withStamps,
} from "#controllers/objects/index.ts";

import type { ObservedShared } from "./grid/observed.ts";
import { classStamps } from "./grid/stamps.ts";
import { gridSeen } from "./grid/view.ts";
import { identityRefusal, presentRecord } from "./lost-identity.ts";
import { metaSeen } from "./meta.ts";
import { withMove } from "./move.ts";
import { isEvacuated } from "./nodes.ts";
import type { MemberSeen, ObservedStores } from "./observed.ts";

/** The writes of the upkeep. The record is last, so that its stamps vouch for those of volumes. */
export function planUpkeep(observed: ObservedShared): readonly DataWrite[] {
  const { collection, stores, inGrid, stamped = [] } = observed;
  if (stores === undefined || inGrid !== undefined) return [];
  if (isCondemned(stores.record)) return stamped.flatMap(finishWrites);
  const stamps = wantedStamps(observed, stores);
  // Data in memory goes with its pods, and so does its record.
  const { inMemory } = effectiveOdgmCollection(collection.spec);
  const record = inMemory ? undefined : stores.record;
  const kept = keepWrites(record, collection.metadata.uid);
  // A pass that applies the StatefulSet or the record makes its patch conflict.
  const detached = [...detachWrites(stores), ...kept];
  return [
    ...detached.map((write): DataWrite => ({ ...write, isIndependent: true })),
    ...volumeWrites(observed, stores, stamps),
    ...(kept.length > 0 ? [] : stampWrites(record, stamps)),
  ];
}

/** The stamps of the stores; undefined while it is not certain whose data they hold. */
function wantedStamps(
  observed: ObservedShared,
  { record, stamp }: ObservedStores,
): readonly Stamp[] | undefined {
  const { collection, identity, classes } = observed;
  const isAdopted = record?.metadata?.labels?.[LABELS.oaasOwnerUid] === collection.metadata.uid;
  if (stamp === undefined || !isAdopted || identityRefusal(observed) !== undefined)
    return undefined;
  if (identity === undefined || "malformed" in identity) return undefined;
  const others = classes === undefined ? [] : classStamps(gridSeen(observed), classes);
  return others && [{ ...stamp, identity: identity.identity }, ...others];
}

/** Retains each volume, until its member is evacuated. */
function volumeWrites(
  observed: ObservedShared,
  { volumes }: ObservedStores,
  stamps: readonly Stamp[] | undefined,
): readonly DataWrite[] {
  const view = withMove(observed);
  const record = presentRecord(view);
  const partitions = metaSeen(view, record).committed?.partitions.length;
  const unmarked = stamps?.map(({ isMarked: _onlyOnTheRecord, ...stamp }) => stamp);
  return view.claims.flatMap((claim) => {
    const volume = volumes.find(({ metadata }) => metadata?.name === claim.volume?.name);
    // A claim that is being deleted may be one that an erasure has just released.
    if (volume === undefined || claim.deleting) return [];
    const isLeft = record !== undefined && isEvacuated(view, record, claim);
    if (isLeft) return releaseWrites(volume);
    const isOurs = holdsOurStore(volume, view.members.get(claim.ordinal), stamps?.[0]?.identity);
    const own = isOurs ? unmarked : undefined;
    const retained = retainVolume(volume, own);
    return retained.length > 0 || own === undefined ? retained : countWrites(volume, partitions);
  });
}

/** Notes the committed partitions, which a package needs when only the volumes are left. */
function countWrites(
  volume: PersistentVolume,
  partitions: number | undefined,
): readonly DataWrite[] {
  const { labels = {}, annotations = {} } = volume.metadata ?? {};
  const count = String(partitions);
  if (partitions === undefined || annotations[ANNOTATIONS.partitions] === count) return [];
  const noted = { labels, annotations: { ...annotations, [ANNOTATIONS.partitions]: count } };
  return [{ isIndependent: true, ...patchWrite(volume, metadataValues(noted)) }];
}

/** A restored volume may hold other data, whose stamps must stay. A reused one has been wiped. */
function holdsOurStore(
  volume: PersistentVolume,
  member: MemberSeen | undefined,
  identity: string | undefined,
): boolean {
  const [stamp] = stampsOf(volume);
  // An older operator retained volumes without a stamp.
  const isNew = volume.metadata?.annotations?.[ANNOTATIONS.originalReclaimPolicy] === undefined;
  if (stamp === undefined ? isNew : stamp.identity === identity) return true;
  if (member?.kind !== "known") return false;
  return member.status.storeState === StoreState.EMPTY || member.status.identity === identity;
}

function retainVolume(
  volume: PersistentVolume,
  stamps: readonly Stamp[] | undefined,
): readonly DataWrite[] {
  const { metadata = {}, spec } = volume;
  const policy = spec?.persistentVolumeReclaimPolicy ?? "Retain";
  if (policy === "Retain") return stampWrites(volume, stamps);
  const { labels = {}, annotations } = stamps ? withStamps(metadata, stamps) : metadata;
  const original = { [ANNOTATIONS.originalReclaimPolicy]: policy };
  const values = metadataValues({ labels, annotations: { ...original, ...annotations } });
  return [patchWrite(volume, { ...values, "/spec/persistentVolumeReclaimPolicy": "Retain" })];
}

function stampWrites(
  object: Stored | undefined,
  stamps: readonly Stamp[] | undefined,
): readonly DataWrite[] {
  if (object?.metadata === undefined || stamps === undefined) return [];
  const { labels = {}, annotations = {} } = object.metadata;
  const wanted = withStamps(object.metadata, stamps);
  const isCurrent =
    wanted.annotations[ANNOTATIONS.stamps] === annotations[ANNOTATIONS.stamps] &&
    Object.keys(wanted.labels).every((key) => key in labels);
  return isCurrent ? [] : [patchWrite(object, metadataValues(wanted))];
}

/**
 * An older operator let the claims go with their StatefulSet. Kubernetes takes its reference only
 * from claims that have a pod, so a changed policy is not enough.
 */
function detachWrites({ set, claims }: ObservedStores): readonly DataWrite[] {
  if (set === undefined) return [];
  const policy = { "/spec/persistentVolumeClaimRetentionPolicy/whenDeleted": "Retain" };
  const isDeleting = set.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === "Delete";
  const freed = claims.flatMap((claim) => {
    const { ownerReferences = [] } = claim.metadata ?? {};
    const others = ownerReferences.filter(({ uid }) => uid !== set.metadata?.uid);
    if (others.length === ownerReferences.length) return [];
    return [patchWrite(claim, { "/metadata/ownerReferences": others })];
  });
  return [...freed, ...(isDeleting ? [patchWrite(set, policy)] : [])];
}
