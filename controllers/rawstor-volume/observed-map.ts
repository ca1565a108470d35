// Extracts the parts of a map that the plan of a volume reads.
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { isPaused } from "#api/workload/rawstor/volume/volume-pause.ts";
import type { Live } from "#controllers/runtime/index.ts";

import type { ObservedMap } from "./plan/plan.ts";

/** The map without its Kubernetes metadata. */
export function observedMapOf({ metadata, spec, status }: Live<RawstorMap>): ObservedMap {
  const adoptableBy = metadata.annotations?.[ANNOTATIONS.adoptableBy];
  return {
    spec,
    isGoing: metadata.deletionTimestamp !== undefined,
    ...(isPaused({ metadata }) ? { isPaused: true } : {}),
    ...(adoptableBy === undefined ? {} : { adoptableBy }),
    ...(status === undefined ? {} : { status }),
  };
}
