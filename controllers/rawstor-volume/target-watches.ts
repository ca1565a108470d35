// Decides which volumes are requeued when a target changes. Targets report their space every few
// seconds while volumes heal, so each kind of change wakes only the affected volumes.
import type { OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { servingConditionOf } from "#api/rawstor/v1alpha1/index.ts";
import { OST_DAMAGE_LISTED_MAX } from "#api/workload/rawstor/ost.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import type { Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { keyOf, watch } from "#controllers/runtime/index.ts";

import { lookUp, MAP, MAPS_BY_TARGET, TARGET, VOLUMES_BY_LACK } from "./indexes.ts";
import { volumesOfMap } from "./observe.ts";
import { isFull, lacksItsDisk } from "./places.ts";
import { diskFreeText } from "./plan/full-disks.ts";

type Target = Live<OstTarget>;

/** The controller's watches on targets. */
export const targetWatches = [
  watch<OstTarget>({
    kind: TARGET,
    matters: differsIn(stateOf),
    wakes: (target, reader) => [
      ...volumesOn(target, reader),
      ...lacking("copies", reader),
      ...lacking("place", reader),
    ],
  }),
  // A degraded volume that finds no place for a replacement is requeued by a timer.
  watch<OstTarget>({
    kind: TARGET,
    matters: (target, before) => availableBytesOf(target) > availableBytesOf(before),
    wakes: (_target, reader) => lacking("place", reader),
  }),
  watch<OstTarget>({
    kind: TARGET,
    matters: differsIn((target) =>
      [availableBytesOf(target), target.status?.capacity?.diskFreeBytes ?? 0].map(diskFreeText),
    ),
    wakes: volumesOn,
  }),
  watch<OstTarget>({
    kind: TARGET,
    matters: differsIn(({ status }) => status?.damage),
    wakes: damagedVolumes,
  }),
  // A full list may leave out any volume of the target.
  watch<OstTarget>({
    kind: TARGET,
    matters: differsIn(({ status }) => status?.damage?.length === OST_DAMAGE_LISTED_MAX),
    wakes: volumesOn,
  }),
];

function differsIn(part: (target: Target) => unknown): (target: Target, before: Target) => boolean {
  return (target, before) => JSON.stringify(part(target)) !== JSON.stringify(part(before));
}

/** The properties of a target on which placement depends, apart from free space. */
function stateOf(target: Target): unknown {
  const { metadata, spec, status } = target;
  return [
    metadata.labels,
    metadata.deletionTimestamp,
    spec,
    status?.address,
    status?.incarnation,
    status?.topology,
    servingConditionOf(target)?.status,
    lacksItsDisk(target),
    isFull(target),
  ];
}

function availableBytesOf({ status }: Target): number {
  return status?.capacity?.availableBytes ?? 0;
}

/** Volumes with a copy on the target. Those with the fewest current copies choose a place first. */
function volumesOn({ metadata }: Target, reader: Reader): readonly ObjectKey[] {
  const currentOf = ({ spec }: RawstorMap): number => copiesIn(spec, "Current").length;
  return [...lookUp(reader, MAPS_BY_TARGET, metadata.name)]
    .sort((a, b) => currentOf(a) - currentOf(b))
    .flatMap((map) => volumesOfMap(map, reader));
}

function lacking(what: "copies" | "place", reader: Reader): readonly ObjectKey[] {
  return lookUp(reader, VOLUMES_BY_LACK, what).map(keyOf);
}

function damagedVolumes({ status }: Target, reader: Reader): readonly ObjectKey[] {
  return (status?.damage ?? []).flatMap(({ id }) => {
    const map = reader.get(MAP, { namespace: "", name: id });
    return map === undefined ? [] : volumesOfMap(map, reader);
  });
}
