// Which claim uses which map, read from the PersistentVolumes of the CSI driver.
import type { PersistentVolume } from "kubernetes-types/core/v1.js";

import { MAP_ATTRIBUTE } from "#api/workload/claim-volume.ts";
import { CSI_DRIVER_NAME } from "#api/workload/csi.ts";
import type { InformerRequest, Live, Reader } from "#controllers/runtime/index.ts";
import { KINDS } from "#controllers/runtime/index.ts";

const PROVISIONED_BY = "pv.kubernetes.io/provisioned-by";

/** Caches all PersistentVolumes, and of other drivers only the metadata. */
export const PERSISTENT_VOLUMES: InformerRequest = {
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
  /** False once the claim is gone. */
  readonly isBound: boolean;
  /** False if it was written by hand. */
  readonly isProvisioned: boolean;
}

/** All bindings. */
export function bindingsOf(reader: Reader): readonly Binding[] {
  return reader.list(KINDS.PersistentVolume).flatMap(({ metadata, spec, status }) => {
    const mapId = spec?.csi?.volumeAttributes?.[MAP_ATTRIBUTE];
    const { namespace, name } = spec?.claimRef ?? {};
    if (mapId === undefined || namespace === undefined || name === undefined) return [];
    return {
      mapId,
      handle: spec?.csi?.volumeHandle ?? "",
      claim: { namespace, name },
      isBound: status?.phase === "Bound",
      isProvisioned: metadata.annotations?.[PROVISIONED_BY] === CSI_DRIVER_NAME,
    };
  });
}
