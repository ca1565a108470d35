// Whether a storage target is down, according to the Ready condition of its OstTarget.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/volume-map.ts";

import type { MapStore } from "./maps.ts";

/** How long a target has not been ready. Undefined if it is ready or has no such condition. */
export function downForMs(maps: Pick<MapStore, "targets">, name: string): number | undefined {
  const target = maps.targets().find(({ metadata }) => metadata.name === name);
  const ready = target?.status?.conditions?.find(({ type }) => type === "Ready");
  if (ready === undefined || ready.status === "True") return undefined;
  return Date.now() - new Date(ready.lastTransitionTime).getTime();
}

/** The current replicas of a volume whose targets are not down. */
export function runningCopiesOf(
  maps: Pick<MapStore, "targets">,
  spec: RawstorMapSpec,
): readonly MapCopy[] {
  return copiesIn(spec, "Current").filter(({ target }) => downForMs(maps, target) === undefined);
}
