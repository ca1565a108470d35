// Which claim uses which map, read from the PersistentVolumes of the CSI driver.
import type { PersistentVolume, SecretReference } from "kubernetes-types/core/v1.js";

import { MAP_ATTRIBUTE, parseVolumeHandle } from "#api/workload/rawstor/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";
import type { Index, Kind, Live, Reader } from "#controllers/runtime/index.ts";
import { KINDS } from "#controllers/runtime/index.ts";

import type { ProvisionedVolume } from "./plan/plan.ts";

const PROVISIONED_BY = "pv.kubernetes.io/provisioned-by";

/** Caches all PersistentVolumes, and of other drivers only the metadata. */
export const PERSISTENT_VOLUMES: {
  readonly kind: Kind<PersistentVolume>;
  readonly transform: (object: Live) => Live;
} = {
  kind: KINDS.PersistentVolume,
  transform: (object) => {
    const { apiVersion, kind, metadata, spec } = object as Live<PersistentVolume>;
    return spec?.csi?.driver === CSI_DRIVER_NAME ? object : { apiVersion, kind, metadata };
  },
};

/** A PersistentVolume that names a map and has, or had, a claim. */
export interface Binding {
  readonly mapId: string;
  readonly handle: string;
  readonly claim: { readonly namespace: string; readonly name: string };
  /** Whether the volume is bound; false once its claim is gone. */
  readonly isBound: boolean;
  /** False if the PersistentVolume was written by hand. */
  readonly isProvisioned: boolean;
}

/** The map that a PersistentVolume of the driver names. */
export function mapIdOf({ spec }: PersistentVolume): string | undefined {
  return spec?.csi?.volumeAttributes?.[MAP_ATTRIBUTE];
}

function isProvisioned({ metadata }: PersistentVolume): boolean {
  return metadata?.annotations?.[PROVISIONED_BY] === CSI_DRIVER_NAME;
}

/** PersistentVolumes by the map that they name. */
export const VOLUMES_BY_MAP: Index<PersistentVolume> = {
  kind: KINDS.PersistentVolume,
  name: "map",
  values: (volume) => {
    const mapId = mapIdOf(volume);
    return mapId === undefined ? [] : [mapId];
  },
};

/** The provisioned PersistentVolume that names the map, in any phase. */
export function provisionedVolumeOf(mapId: string, reader: Reader): ProvisionedVolume | undefined {
  const index = { name: VOLUMES_BY_MAP.name, value: mapId };
  const found = reader.list(KINDS.PersistentVolume, { index }).find(isProvisioned);
  if (found === undefined) return undefined;
  const { claimRef, csi } = found.spec ?? {};
  const namespace = claimRef?.namespace ?? parseVolumeHandle(csi?.volumeHandle ?? "")?.namespace;
  return { name: found.metadata.name, namespace };
}

/** The name of a PersistentVolume that names the map, also of a hand-written one. */
export function persistentVolumeOf(mapId: string, reader: Reader): string | undefined {
  const index = { name: VOLUMES_BY_MAP.name, value: mapId };
  return reader.list(KINDS.PersistentVolume, { index })[0]?.metadata.name;
}

/** The node-stage Secrets of the PersistentVolumes that name the map, also of hand-written ones. */
export function stageSecretsOf(mapId: string, reader: Reader): readonly SecretReference[] {
  const index = { name: VOLUMES_BY_MAP.name, value: mapId };
  const volumes = reader.list(KINDS.PersistentVolume, { index });
  return volumes.flatMap(({ spec }) => spec?.csi?.nodeStageSecretRef ?? []);
}

/** The bindings of all cached PersistentVolumes that name a map and a claim. */
export function bindingsOf(reader: Reader): readonly Binding[] {
  return reader.list(KINDS.PersistentVolume).flatMap((volume) => {
    const { spec, status } = volume;
    const mapId = mapIdOf(volume);
    const { namespace, name } = spec?.claimRef ?? {};
    if (mapId === undefined || namespace === undefined || name === undefined) return [];
    return {
      mapId,
      handle: spec?.csi?.volumeHandle ?? "",
      claim: { namespace, name },
      isBound: status?.phase === "Bound",
      isProvisioned: isProvisioned(volume),
    };
  });
}
