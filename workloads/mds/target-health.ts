// Whether a storage target is down, according to the Ready condition of its OstTarget.
import type { MapStore } from "./maps.ts";

/** How long a target has not been ready. Undefined if it is ready or has no such condition. */
export function downForMs(maps: Pick<MapStore, "targets">, name: string): number | undefined {
  const target = maps.targets().find(({ metadata }) => metadata.name === name);
  const ready = target?.status?.conditions?.find(({ type }) => type === "Ready");
  if (ready === undefined || ready.status === "True") return undefined;
  return Date.now() - new Date(ready.lastTransitionTime).getTime();
}
