// Reads from the maps of volumes which of them depend on a target.
import { RAWSTOR_MAP, type RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn, lastCopyTargets } from "#api/workload/rawstor/volume/volume-map.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import type { Index, Live, Reader, Tally } from "#controllers/runtime/index.ts";
import { defineKind, watch } from "#controllers/runtime/index.ts";

const MAP = defineKind<RawstorMap>(RAWSTOR_MAP);

/** Above this number, volumes are counted in steps of this size instead of being named. */
const NAMED_MAX = 100;

/** Maps by the targets that hold their last copies. The controller must declare this index. */
export const MAPS_BY_LAST_COPY: Index<RawstorMap> = {
  kind: MAP,
  name: "last-copy",
  values: (map) => (isReleasing(map) ? [] : lastCopyTargets(map.spec)),
};

/** Maps by the targets that hold any of their copies. The controller must declare this index. */
export const MAPS_BY_COPY: Index<RawstorMap> = {
  kind: MAP,
  name: "copy",
  values: ({ spec }) => spec.copies.map(({ target }) => target),
};

const COPIES = countByTarget("copies", MAPS_BY_COPY.values);
const LAST_COPIES = countByTarget("last-copies", MAPS_BY_LAST_COPY.values);
const NEEDED_COPIES = countByTarget("needed-copies", neededTargets);
const DELETED_COPIES = countByTarget("deleted-copies", (map) =>
  isReleasing(map) ? map.spec.copies.map(({ target }) => target) : [],
);

function countByTarget(name: string, targetsOf: Index<RawstorMap>["values"]): Tally<RawstorMap> {
  return { kind: MAP, name, amounts: (map) => targetsOf(map).map((target) => [target, 1]) };
}

/** Degraded volumes that would stop without the target, in the form of {@link volumesOn}. */
export function lastCopyOf(target: string, reader: Reader): readonly string[] {
  return namesOf(target, reader, MAPS_BY_LAST_COPY, LAST_COPIES);
}

/**
 * The volumes with a copy on the target, sorted: NAMESPACE/NAME, or the id if retained. If there
 * are very many, a single entry gives their approximate number.
 */
export function volumesOn(target: string, reader: Reader): readonly string[] {
  return namesOf(target, reader, MAPS_BY_COPY, COPIES);
}

function namesOf(
  target: string,
  reader: Reader,
  index: Index<RawstorMap>,
  tally: Tally<RawstorMap>,
): readonly string[] {
  const count = reader.sums(tally).get(target) ?? 0;
  if (count > NAMED_MAX) return [`at least ${count - (count % NAMED_MAX)} volumes`];
  const names = reader
    .list(MAP, { index: { name: index.name, value: target } })
    .map(({ metadata, spec: { volume } }) =>
      volume === undefined ? metadata.name : `${volume.namespace}/${volume.name}`,
    );
  // The stripes of a volume have the same name.
  return [...new Set(names)].sort();
}

/** Whether some volume lacks redundancy without the target. */
export function isNeeded(target: string, reader: Reader): boolean {
  return reader.sums(NEEDED_COPIES).has(target);
}

/** How many deleted volumes wait for the release of their copy on the target. */
export function deletionsWaitingFor(target: string, reader: Reader): number {
  return reader.sums(DELETED_COPIES).get(target) ?? 0;
}

/**
 * The targets without which the volume lacks redundancy. A volume with a single copy has none,
 * because stopping other targets does it no further harm.
 */
function neededTargets(map: Live<RawstorMap>): readonly string[] {
  const { copies, policy } = map.spec;
  if (isReleasing(map) || policy.copies === 1) return [];
  const current = copiesIn(map.spec, "Current");
  return copies
    .map(({ target }) => target)
    .filter((target) => current.filter((one) => one.target !== target).length < policy.copies);
}

function essenceOf(map: Live<RawstorMap>): string {
  const { spec } = map;
  return JSON.stringify([
    spec.volume?.uid,
    spec.snapshots?.length,
    isReleasing(map),
    MAPS_BY_COPY.values(map),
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
