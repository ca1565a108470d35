// Reads everything that the plan needs, from caches.
import type { Node, PersistentVolume } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, conditions } from "#api/meta/index.ts";
import type { OstTarget, RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import {
  effectiveOstTarget,
  OST_TARGET,
  RAWSTOR_MAP,
  RAWSTOR_VOLUME,
} from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/volume-attachment.ts";
import type { Kind, Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { defineKind, keyOf, KINDS } from "#controllers/runtime/index.ts";

import { isMdsAway } from "./mds.ts";
import { mapIdOf, provisionedVolumeOf } from "./persistent-volumes.ts";
import { diskFreeText } from "./plan/full-disks.ts";
import { nodeStateOf } from "./plan/handover.ts";
import type { Place } from "./plan/placement.ts";
import type { Observed } from "./plan/plan.ts";
import { volumeIdOf } from "./plan/plan.ts";

/** The controller's own kind. */
export const VOLUME: Kind<RawstorVolume> = defineKind<RawstorVolume>(RAWSTOR_VOLUME);
/** Maps of volumes. */
export const MAP: Kind<RawstorMap> = defineKind<RawstorMap>(RAWSTOR_MAP);
/** Targets. */
export const TARGET: Kind<OstTarget> = defineKind<OstTarget>(OST_TARGET);

/** All reads of one pass; undefined if the volume is gone. */
export function observe(key: ObjectKey, reader: Reader): Observed | undefined {
  const volume = reader.get(VOLUME, key);
  if (volume === undefined) return undefined;
  const map = reader.get(MAP, { namespace: "", name: volumeIdOf(volume) });
  const adoptableBy = map?.metadata.annotations?.[ANNOTATIONS.adoptableBy];
  const seen =
    map === undefined
      ? undefined
      : {
          spec: map.spec,
          isGoing: map.metadata.deletionTimestamp !== undefined,
          ...(adoptableBy === undefined ? {} : { adoptableBy }),
          ...(map.status === undefined ? {} : { status: map.status }),
        };
  const name = map && attachmentOf(map.spec)?.node;
  const isSettled =
    map?.spec.volume !== undefined && volume.metadata.deletionTimestamp === undefined;
  const provisioned =
    map === undefined || isSettled ? undefined : provisionedVolumeOf(map.metadata.name, reader);
  return {
    volume,
    places: placesOf(reader),
    isMdsAway: isMdsAway(reader),
    ...(provisioned === undefined ? {} : { provisioned }),
    ...(seen === undefined ? {} : { map: seen }),
    ...(name === undefined
      ? {}
      : { node: nodeStateOf(reader.get(KINDS.Node, { namespace: "", name })) }),
  };
}

/** Every target as a place for data. */
export function placesOf(reader: Reader): readonly Place[] {
  const promised = new Map<string, number>();
  for (const { spec } of reader.list(MAP)) {
    if (spec.epoch !== 0) continue;
    for (const { target } of spec.copies) {
      promised.set(target, (promised.get(target) ?? 0) + spec.sizeBytes);
    }
  }
  return reader.list(TARGET).map((target) => placeOf(target, promised));
}

function placeOf(target: Live<OstTarget>, promised: ReadonlyMap<string, number>): Place {
  const { metadata, spec, status } = target;
  const { weight, maintenance } = effectiveOstTarget(spec);
  const { totalBytes = 0, availableBytes = 0 } = status?.capacity ?? {};
  const isGoing = metadata.deletionTimestamp !== undefined;
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  const isDown = ready?.status !== "True";
  const closed = closedBy(maintenance, { isGoing, isDown });
  return {
    target: metadata.name,
    address: status?.address,
    disk: status?.incarnation,
    ...(status?.damage === undefined ? {} : { damage: status.damage }),
    labels: metadata.labels ?? {},
    host: spec.nodeName,
    rack: status?.topology?.rack,
    zone: status?.topology?.zone,
    weight,
    totalBytes,
    freeBytes: Math.max(0, availableBytes - (promised.get(metadata.name) ?? 0)),
    diskFreeBytes: status?.capacity?.diskFreeBytes,
    isFull: isFull(target),
    ...(closed === undefined ? {} : { closed }),
    isLeaving: isGoing || maintenance === "Drain",
    ...(isDown && ready !== undefined ? { downSinceMs: Date.parse(ready.lastTransitionTime) } : {}),
  };
}

function isFull({ status }: Live<OstTarget>): boolean {
  return status?.conditions?.some(({ type }) => type === conditions.DISK_FULL) ?? false;
}

function closedBy(
  maintenance: "None" | "Cordon" | "Drain",
  { isGoing, isDown }: { readonly isGoing: boolean; readonly isDown: boolean },
): string | undefined {
  if (isGoing) return "is being deleted";
  if (maintenance !== "None") return maintenance === "Drain" ? "is drained" : "is cordoned";
  return isDown ? "is not ready" : undefined;
}

/** The volume that a map belongs to, or that would adopt it. */
export function volumesOfMap(map: Live<RawstorMap>, reader: Reader): readonly ObjectKey[] {
  const { volume } = map.spec;
  if (volume !== undefined) return [{ namespace: volume.namespace, name: volume.name }];
  return reader
    .list(VOLUME)
    .filter((one) => volumeIdOf(one) === map.metadata.name)
    .map(keyOf);
}

/** Volumes that would adopt the retained map of a PersistentVolume. */
export function adoptersOf(volume: Live<PersistentVolume>, reader: Reader): readonly ObjectKey[] {
  const map = reader.get(MAP, { namespace: "", name: mapIdOf(volume) ?? "" });
  return map === undefined || map.spec.volume !== undefined ? [] : volumesOfMap(map, reader);
}

/** Volumes that are attached to the node. */
export function volumesOfNode(node: Live<Node>, reader: Reader): readonly ObjectKey[] {
  return reader
    .list(MAP)
    .filter(({ spec }) => attachmentOf(spec)?.node === node.metadata.name)
    .flatMap((map) => volumesOfMap(map, reader));
}

/** Volumes that are attached to any node. */
export function attachedVolumes(reader: Reader): readonly ObjectKey[] {
  return reader
    .list(MAP)
    .filter(({ spec }) => attachmentOf(spec) !== undefined)
    .flatMap((map) => volumesOfMap(map, reader));
}

/** Volumes need to know only whether their node is lost. */
export function nodeMatters(node: Live<Node>, before: Live<Node>): boolean {
  return nodeStateOf(node).kind !== nodeStateOf(before).kind;
}

/** Volumes with a copy on the target, and those that may wait for a place. */
export function volumesOfTarget(target: Live<OstTarget>, reader: Reader): readonly ObjectKey[] {
  const { name } = target.metadata;
  return reader
    .list(VOLUME)
    .filter((volume) => {
      const map = reader.get(MAP, { namespace: "", name: volumeIdOf(volume) });
      const redundant = volume.status?.conditions?.find(
        ({ type }) => type === conditions.REDUNDANT,
      );
      return (
        map === undefined ||
        redundant?.status !== "True" ||
        map.spec.copies.some((copy) => copy.target === name)
      );
    })
    .map(keyOf);
}

/** Whether volumes have to know: free space changes with every write, and they show it rounded. */
export function targetMatters(target: Live<OstTarget>, before: Live<OstTarget>): boolean {
  const essence = (one: Live<OstTarget>): string => {
    const { metadata, spec, status } = one;
    const ready = status?.conditions?.find(({ type }) => type === "Ready")?.status;
    const { labels, deletionTimestamp } = metadata;
    return JSON.stringify([
      labels,
      deletionTimestamp,
      spec,
      status?.address,
      status?.incarnation,
      status?.topology,
      status?.damage,
      ready,
      isFull(one),
      diskFreeText(status?.capacity?.diskFreeBytes ?? 0),
    ]);
  };
  const room = (one: Live<OstTarget>): number => one.status?.capacity?.availableBytes ?? 0;
  return room(target) > room(before) || essence(target) !== essence(before);
}
