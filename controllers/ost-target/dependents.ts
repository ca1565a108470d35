// Reads from the maps of volumes which of them depend on a target.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { RAWSTOR_MAP } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn, lastCopyTargets } from "#api/workload/volume-map.ts";
import type { Live, Reader } from "#controllers/runtime/index.ts";
import { defineKind, watch } from "#controllers/runtime/index.ts";

const MAP = defineKind<RawstorMap>(RAWSTOR_MAP);

/** Degraded volumes that would stop without the target: NAMESPACE/NAME, or the id if retained. */
export function lastCopyOf(target: string, reader: Reader): readonly string[] {
  return reader
    .list(MAP)
    .filter((map) => !isDeleted(map) && lastCopyTargets(map.spec).includes(target))
    .map(({ metadata, spec: { volume } }) =>
      volume === undefined ? metadata.name : `${volume.namespace}/${volume.name}`,
    )
    .sort();
}

/** Whether some volume lacks redundancy without the target. */
export function isNeeded(target: string, reader: Reader): boolean {
  return reader.list(MAP).some((map) => neededTargets(map).includes(target));
}

/** How many deleted volumes wait for the release of their copy on the target. */
export function deletionsWaitingFor(target: string, reader: Reader): number {
  return reader
    .list(MAP)
    .filter((map) => isDeleted(map) && map.spec.copies.some((copy) => copy.target === target))
    .length;
}

/** A volume with a single copy needs none: stopping other targets does it no further harm. */
function neededTargets(map: Live<RawstorMap>): readonly string[] {
  const { copies, policy } = map.spec;
  if (isDeleted(map) || policy.copies === 1) return [];
  const current = copiesIn(map.spec, "Current");
  return copies
    .map(({ target }) => target)
    .filter((target) => current.filter((one) => one.target !== target).length < policy.copies);
}

function isDeleted({ metadata }: Live<RawstorMap>): boolean {
  return metadata.deletionTimestamp !== undefined;
}

function essenceOf(map: Live<RawstorMap>): string {
  const { spec } = map;
  return JSON.stringify([
    spec.volume?.uid,
    isDeleted(map),
    lastCopyTargets(spec),
    neededTargets(map),
  ]);
}

/** Wakes the targets of a volume when its dependence on them changes. */
export const dependentsWatch = watch<RawstorMap>({
  kind: MAP,
  wakes: ({ spec }) => spec.copies.map(({ target }) => ({ namespace: "", name: target })),
  matters: (map, before) => essenceOf(map) !== essenceOf(before),
});
