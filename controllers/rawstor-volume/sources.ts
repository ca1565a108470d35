// Finds the source of a clone, and the clones of a source, in the caches.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { stripeIdsOf, volumeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { keyOf, type Live, type ObjectKey, type Reader } from "#controllers/runtime/index.ts";

import { lookUp, MAP, MAPS_BY_SNAPSHOT, VOLUME, VOLUMES_BY_SOURCE } from "./indexes.ts";
import { observedMapOf } from "./observed-map.ts";
import { provisionedVolumeOf } from "./persistent-volumes.ts";
import { volumeIdOf, type ObservedSource, type ObservedVolume } from "./plan/plan.ts";
import { mayRead, snapshotIdOf } from "./plan/source.ts";

/**
 * The source of a volume that is yet to be made or filled. Undefined if there is none that the
 * volume's namespace may read.
 */
export function observeSource(
  volume: ObservedVolume,
  own: Live<RawstorMap> | undefined,
  reader: Reader,
): ObservedSource | undefined {
  const found =
    own === undefined ? findSource(volume, reader) : mapOf(own.spec.source?.volumeId, reader);
  if (found === undefined) return undefined;
  const id = found.metadata.name;
  const sizes = stripeIdsOf(id, found.spec).map((one) => mapOf(one, reader)?.spec.sizeBytes ?? 0);
  return { id, map: observedMapOf(found), volumeBytes: volumeBytesOf(found.spec.stripe, sizes) };
}

/** The volumes that wait for this map or for one of its snapshots. */
export function clonesOfMap({ spec }: Live<RawstorMap>, reader: Reader): readonly ObjectKey[] {
  const { volume, snapshots = [] } = spec;
  const owners = volume === undefined ? [] : [`${volume.namespace}/${volume.name}`];
  return [...owners, ...snapshots.map(({ id }) => id)]
    .flatMap((source) => lookUp(reader, VOLUMES_BY_SOURCE, source))
    .map(keyOf);
}

function findSource(volume: ObservedVolume, reader: Reader): Live<RawstorMap> | undefined {
  const { source } = volume.spec;
  if (source === undefined) return undefined;
  const { namespace = "", uid } = volume.metadata;
  const snapshotId = snapshotIdOf(volume);
  const listing = lookUp(reader, MAPS_BY_SNAPSHOT, snapshotId).find((map) => {
    const snapshot = snapshotOf(map.spec, snapshotId);
    if (snapshot === undefined) return false;
    if (snapshot.readers?.includes(uid) === true) return true;
    if (source.volume !== undefined) return false;
    const provisioned = provisionedVolumeOf(map.metadata.name, reader);
    return mayRead(namespace, observedMapOf(map), snapshot, provisioned);
  });
  if (listing !== undefined || source.volume === undefined) return listing;
  const original = reader.get(VOLUME, { namespace, name: source.volume });
  const map = original && mapOf(volumeIdOf(original), reader);
  // A RawstorVolume can name any map in `volumeId`; only the map says whose it is.
  if (map === undefined || map.spec.volume?.uid !== original?.metadata.uid) return undefined;
  const home = provisionedVolumeOf(map.metadata.name, reader)?.namespace ?? namespace;
  return home === namespace ? map : undefined;
}

function mapOf(name: string | undefined, reader: Reader): Live<RawstorMap> | undefined {
  return name === undefined ? undefined : reader.get(MAP, { namespace: "", name });
}
