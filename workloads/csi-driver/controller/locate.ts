// Finds the objects behind a CSI volume id. The PersistentVolume names the RawstorMap. The id names
// a RawstorVolume, which may have been deleted, or replaced by one with other data.
import type { RawstorMap, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { MAP_ATTRIBUTE, parseVolumeHandle } from "#api/workload/rawstor/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { DEFAULT_FILE_SYSTEM } from "../refusals.ts";
import { answered, mapPath, orMissing, volumePath, type Stored } from "./kube-objects.ts";

const PERSISTENT_VOLUMES = "/api/v1/persistentvolumes";

/** The fields of a PersistentVolume that the controller reads. */
export interface PersistentVolume {
  readonly spec: {
    readonly volumeMode?: string;
    readonly claimRef?: { readonly uid?: string };
    readonly csi?: {
      readonly driver: string;
      readonly fsType?: string;
      readonly volumeHandle: string;
      readonly volumeAttributes?: Readonly<Record<string, string>>;
    };
  };
}

/** The result of a lookup. Volume and map are undefined if the volume does not exist. */
export interface Located {
  /** The RawstorVolume that the id names, if it belongs to this map; otherwise the map's owner. */
  readonly volume: Stored<RawstorVolume> | undefined;
  readonly map: Stored<RawstorMap> | undefined;
  /** The file system of its PersistentVolume; undefined for a raw block volume or without one. */
  readonly fileSystem: string | undefined;
}

/** The RawstorVolume that the id names. Rejects with GrpcFailure. */
export async function findVolume(
  kube: KubeClient,
  volumeId: string,
): Promise<Stored<RawstorVolume> | undefined> {
  const key = parseVolumeHandle(volumeId);
  if (key === undefined) return undefined;
  const found = await orMissing(kube({ method: "GET", path: volumePath(key) }));
  return found as Stored<RawstorVolume> | undefined;
}

/** The RawstorVolume and the map of an id. Rejects with GrpcFailure. */
export async function locate(kube: KubeClient, volumeId: string): Promise<Located> {
  const namesake = await findVolume(kube, volumeId);
  const namesakeId = namesake?.spec.volumeId ?? namesake?.metadata.uid;
  const { spec } = (await findPersistentVolume(kube, volumeId)) ?? {};
  const id = spec?.csi?.volumeAttributes?.[MAP_ATTRIBUTE] ?? namesakeId;
  const isMounted = spec !== undefined && spec.volumeMode !== "Block";
  const fileSystem = isMounted ? spec.csi?.fsType || DEFAULT_FILE_SYSTEM : undefined;
  if (id === undefined) return { volume: undefined, map: undefined, fileSystem };
  const named = id === namesakeId ? namesake : undefined;
  const found = await orMissing(kube({ method: "GET", path: mapPath(id) }));
  const map = found as Stored<RawstorMap> | undefined;
  const owner = map?.spec.volume;
  if (named !== undefined || owner === undefined) return { volume: named, map, fileSystem };
  return { volume: await findVolume(kube, `${owner.namespace}/${owner.name}`), map, fileSystem };
}

/** The PersistentVolume with this id as its handle. Rejects with GrpcFailure. */
export async function findPersistentVolume(
  kube: KubeClient,
  volumeId: string,
): Promise<PersistentVolume | undefined> {
  const key = parseVolumeHandle(volumeId);
  if (key === undefined) return undefined;
  const matches = (one: PersistentVolume | undefined): boolean =>
    one?.spec.csi?.driver === CSI_DRIVER_NAME && one.spec.csi.volumeHandle === volumeId;
  // A provisioned PersistentVolume has the name of its RawstorVolume, so the list is rarely needed.
  const path = `${PERSISTENT_VOLUMES}/${key.name}`;
  let found = (await orMissing(kube({ method: "GET", path }))) as PersistentVolume | undefined;
  if (!matches(found)) {
    const all = await answered(kube({ method: "GET", path: PERSISTENT_VOLUMES }));
    found = (all as { readonly items: readonly PersistentVolume[] }).items.find(matches);
  }
  return found;
}
