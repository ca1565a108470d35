// Reads everything that the plan needs, from caches.
import type { Node, PersistentVolume } from "kubernetes-types/core/v1.js";

import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { keyOf, KINDS } from "#controllers/runtime/index.ts";

import {
  lookUp,
  MAP,
  MAPS_BY_NODE,
  MAPS_BY_OWNER,
  TARGET,
  VOLUME,
  VOLUMES_BY_ID,
} from "./indexes.ts";
import { isMdsAway } from "./mds.ts";
import { observedMapOf } from "./observed-map.ts";
import {
  mapIdOf,
  persistentVolumeOf,
  provisionedVolumeOf,
  stageSecretsOf,
} from "./persistent-volumes.ts";
import { placesOf } from "./places.ts";
import { nodeStateOf } from "./plan/handover.ts";
import { volumeIdOf, type Observed, type ObservedVolume } from "./plan/plan.ts";
import { observeSource } from "./sources.ts";

export { MAP, placesOf, TARGET, VOLUME };

/** Reads the state that one reconcile pass needs; undefined if the volume is gone. */
export function observe(key: ObjectKey, reader: Reader): Observed | undefined {
  const volume = reader.get(VOLUME, key);
  if (volume === undefined) return undefined;
  const map = reader.get(MAP, { namespace: "", name: volumeIdOf(volume) });
  const laterStripes = (
    map?.spec.stripe?.index === 0 ? stripeIdsOf(map.metadata.name, map.spec) : []
  )
    .slice(1)
    .map((id) => reader.get(MAP, { namespace: "", name: id }))
    .map((one) => one && observedMapOf(one));
  const name = map && attachmentOf(map.spec)?.node;
  const provisioned = map && provisionedVolumeOf(map.metadata.name, reader);
  const stageSecrets = map === undefined ? [] : stageSecretsOf(map.metadata.name, reader);
  const source = observeSource(volume, map, reader);
  const neededBy = neededByOf(volume, reader);
  return {
    volume,
    places: placesOf(reader),
    isMdsAway: isMdsAway(reader),
    namesakes: namesakesOf(volume, reader),
    ...(neededBy === undefined ? {} : { neededBy }),
    ...(provisioned === undefined ? {} : { provisioned }),
    ...(stageSecrets.length === 0 ? {} : { stageSecrets }),
    ...(map === undefined ? {} : { map: observedMapOf(map) }),
    ...(source === undefined ? {} : { source }),
    ...(laterStripes.length === 0 ? {} : { laterStripes }),
    ...(name === undefined
      ? {}
      : { node: nodeStateOf(reader.get(KINDS.Node, { namespace: "", name })) }),
  };
}

function namesakesOf(volume: ObservedVolume, reader: Reader): NonNullable<Observed["namesakes"]> {
  const { namespace = "", name } = volume.metadata;
  return lookUp(reader, MAPS_BY_OWNER, `${namespace}/${name}`)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .filter(({ metadata }) => metadata.name !== volumeIdOf(volume))
    .map(({ metadata, spec: { volume: owner } }) => {
      const user = owner && reader.get(VOLUME, { namespace, name: owner.name })?.metadata;
      const isInUse = user?.uid === owner?.uid && user?.deletionTimestamp === undefined;
      const renamedTo = isInUse && user?.name !== name ? user?.name : undefined;
      return { id: metadata.name, ownerUid: owner?.uid, renamedTo };
    });
}

function neededByOf(volume: ObservedVolume, reader: Reader): string | undefined {
  const { namespace, deletionTimestamp } = volume.metadata;
  if (deletionTimestamp === undefined) return undefined;
  const id = volumeIdOf(volume);
  const persistent = persistentVolumeOf(id, reader);
  if (persistent !== undefined) return `PersistentVolume ${persistent}`;
  const heir = lookUp(reader, VOLUMES_BY_ID, id).find(
    ({ metadata }) => metadata.namespace === namespace && metadata.deletionTimestamp === undefined,
  );
  return heir && `RawstorVolume ${heir.metadata.name}`;
}

/** The volume that a map belongs to, or that would adopt it. */
export function volumesOfMap(map: Live<RawstorMap>, reader: Reader): readonly ObjectKey[] {
  const { volume } = map.spec;
  if (volume !== undefined) return [{ namespace: volume.namespace, name: volume.name }];
  return lookUp(reader, VOLUMES_BY_ID, map.spec.stripe?.volumeId ?? map.metadata.name).map(keyOf);
}

/** The volume that owns the map of a PersistentVolume, or those that would adopt it. */
export function volumesOfPersistentVolume(
  volume: Live<PersistentVolume>,
  reader: Reader,
): readonly ObjectKey[] {
  const map = reader.get(MAP, { namespace: "", name: mapIdOf(volume) ?? "" });
  return map === undefined ? [] : volumesOfMap(map, reader);
}

/** Volumes that are attached to the node. */
export function volumesOfNode(node: Live<Node>, reader: Reader): readonly ObjectKey[] {
  return lookUp(reader, MAPS_BY_NODE, node.metadata.name).flatMap((map) =>
    volumesOfMap(map, reader),
  );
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
