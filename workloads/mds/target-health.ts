// Whether a storage target is down or has lost its disk, according to the status of its OstTarget.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { servingConditionOf } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";

import type { MapStore } from "./maps.ts";

/** How long a target has not served. Undefined if it serves or has no status. */
export function downForMs(maps: Pick<MapStore, "targets">, name: string): number | undefined {
  const target = maps.targets().find(({ metadata }) => metadata.name === name);
  const ready = target && servingConditionOf(target);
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

/**
 * Whether the target of a current replica serves another disk now. The operator marks that replica
 * as out only while the volume has no lease.
 */
export function hasLostDisk(maps: Pick<MapStore, "targets">, spec: RawstorMapSpec): boolean {
  return copiesIn(spec, "Current").some(({ target: name, disk }) => {
    const target = maps.targets().find(({ metadata }) => metadata.name === name);
    return disk !== undefined && disk !== (target?.status?.incarnation ?? disk);
  });
}

/** A repair does not try to connect to a target that has not been ready for this long. */
const SKIP_TARGET_AFTER_MS = 20_000;

/**
 * Whether a repair goes on without this target: it is down or its OstTarget was deleted, and
 * another current replica is up.
 */
export function isSkipped(
  maps: Pick<MapStore, "targets">,
  name: string,
  copies: readonly Pick<MapCopy, "target" | "state">[],
): boolean {
  const exists = (target: string): boolean =>
    maps.targets().some(({ metadata }) => metadata.name === target);
  const sources = copies.filter(
    ({ target, state }) => state === "Current" && downForMs(maps, target) === undefined,
  );
  if (!exists(name)) return sources.some(({ target }) => exists(target));
  return (downForMs(maps, name) ?? 0) >= SKIP_TARGET_AFTER_MS && sources.length > 0;
}
