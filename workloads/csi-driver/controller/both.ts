// Combines two implementations of `Volumes`. The parameters or the volume id of a call select the
// one that handles it.
import { csiParameters } from "#api/workload/rawstor/csi.ts";

import { invalid } from "../refusals.ts";
import { parseTargetObject } from "../source.ts";
import type { Volumes } from "./volumes.ts";

/** `cluster` is undefined if the driver runs outside a Kubernetes cluster. */
export function bothVolumes(published: Volumes, cluster: Volumes | undefined): Volumes {
  const byParameters = (parameters: Readonly<Record<string, string>>): Volumes => {
    if (csiParameters.location in parameters) return published;
    if (cluster !== undefined) return cluster;
    throw invalid(`parameters.${csiParameters.location} is missing: required outside a cluster`);
  };
  const byId = (volumeId: string): Volumes =>
    parseTargetObject(volumeId) === undefined ? (cluster ?? published) : published;
  return {
    canGrow: cluster !== undefined,
    snapshots: cluster?.snapshots,
    create: (wanted) => byParameters(wanted.parameters).create(wanted),
    remove: (volumeId) => byId(volumeId).remove(volumeId),
    get: (volumeId) => byId(volumeId).get(volumeId),
    grow: (volumeId, sizeBytes) => byId(volumeId).grow(volumeId, sizeBytes),
    list: () => (cluster ?? published).list(),
    capacity: (parameters) =>
      (csiParameters.location in parameters ? published : (cluster ?? published)).capacity(
        parameters,
      ),
  };
}
