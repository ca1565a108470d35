// Reads the targets as places for copies. The free space of a place is what its target reports,
// less the copies that maps have promised to it and that the report does not include yet.
import { conditions, REASONS } from "#api/meta/index.ts";
import type { MapCopy, OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { effectiveOstTarget, servingConditionOf } from "#api/rawstor/v1alpha1/index.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { copyBytesOf, growthBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";
import type { Live, Reader, Tally } from "#controllers/runtime/index.ts";

import { MAP, TARGET } from "./indexes.ts";
import { NOT_READY, type Place } from "./plan/placement.ts";

/**
 * The sizes of the volumes that each target holds or will hold, without retired copies. A deleted
 * map does not count: it stays while one of its targets is down, but the others free its room.
 */
const ALL_BYTES: Tally<RawstorMap> = {
  kind: MAP,
  name: "copy-bytes",
  amounts: (map) =>
    (isReleasing(map) ? [] : map.spec.copies)
      .filter(({ state, retiring }) => state !== "Out" || retiring !== true)
      .map(({ target }) => [target, map.spec.sizeBytes]),
};

/** The bytes that planned copies have not allocated yet. */
const UNALLOCATED_BYTES: Tally<RawstorMap> = {
  kind: MAP,
  name: "unallocated-bytes",
  amounts: (map) => activeCopies(map).map((copy) => [copy.target, unallocatedBytes(map, copy)]),
};

/** A rebuild allocates the volume when it begins, and the layers of its snapshots later. */
function unallocatedBytes({ spec, status }: RawstorMap, { state, disk }: MapCopy): number {
  const bytes = copyBytesOf(spec, status?.snapshots) + growthBytesOf(spec);
  if (spec.epoch === 0 || (state === "Out" && disk === undefined)) return bytes;
  return state === "Syncing" ? bytes - spec.sizeBytes : 0;
}

/** The size of every copy that stays. A move counts as complete from its first moment. */
const LOAD_BYTES: Tally<RawstorMap> = {
  kind: MAP,
  name: "load-bytes",
  amounts: (map) => {
    const active = isReleasing(map) ? [] : activeCopies(map);
    return active
      .filter(({ target }) => !active.some(({ move }) => move?.from === target))
      .map(({ target }) => [target, map.spec.sizeBytes]);
  },
};

/** A small copy counts as this much work, because it mostly waits for mds. */
const BUSY_BYTES_MIN = 128 * 2 ** 20;

/** The moves from and to each target, and the rebuilds on it. */
const BUSY_BYTES: Tally<RawstorMap> = {
  kind: MAP,
  name: "busy-bytes",
  amounts: (map) =>
    activeCopies(map)
      .flatMap(({ target, state, move }) => {
        if (move !== undefined) return [target, move.from];
        return state === "Syncing" ? [target] : [];
      })
      .map((target) => [target, Math.max(BUSY_BYTES_MIN, map.spec.sizeBytes)]),
};

function activeCopies({ spec }: RawstorMap): readonly MapCopy[] {
  return spec.copies.filter(({ retiring }) => retiring !== true);
}

/** The sums of the tallies, by target. */
interface Promised {
  readonly load: ReadonlyMap<string, number>;
  readonly busy: ReadonlyMap<string, number>;
  readonly all: ReadonlyMap<string, number>;
  readonly unallocated: ReadonlyMap<string, number>;
}

/** Every target as a place for data. The cost does not depend on the number of maps. */
export function placesOf(reader: Reader): readonly Place[] {
  const promised = {
    all: reader.sums(ALL_BYTES),
    unallocated: reader.sums(UNALLOCATED_BYTES),
    load: reader.sums(LOAD_BYTES),
    busy: reader.sums(BUSY_BYTES),
  };
  return reader.list(TARGET).map((target) => placeOf(target, promised));
}

function placeOf(target: Live<OstTarget>, promised: Promised): Place {
  const { metadata, spec, status } = target;
  const { weight, maintenance } = effectiveOstTarget(spec);
  const { totalBytes = 0, usedBytes = 0, availableBytes = 0 } = status?.capacity ?? {};
  const isGoing = metadata.deletionTimestamp !== undefined;
  const ready = servingConditionOf(target);
  const isDown = ready?.status !== "True";
  const closed = closedBy(maintenance, { isGoing, isDown });
  // The second term covers copies that were allocated after the target's last report.
  const comingBytes = Math.max(
    promised.unallocated.get(metadata.name) ?? 0,
    (promised.all.get(metadata.name) ?? 0) - usedBytes,
  );
  return {
    target: metadata.name,
    address: status?.address,
    disk: status?.incarnation,
    ...(status?.damage === undefined ? {} : { damage: status.damage }),
    labels: metadata.labels ?? {},
    host: spec.nodeName,
    rack: status?.topology?.rack,
    zone: status?.topology?.zone,
    weight,
    totalBytes,
    limitBytes: (totalBytes * (spec.overcommitPercent ?? 100)) / 100,
    loadBytes: promised.load.get(metadata.name) ?? 0,
    busyBytes: promised.busy.get(metadata.name) ?? 0,
    freeBytes: Math.max(0, availableBytes - comingBytes),
    availableBytes,
    diskFreeBytes: status?.capacity?.diskFreeBytes,
    isFull: isFull(target),
    ...(lacksItsDisk(target) ? { lacksItsDisk: true } : {}),
    ...((spec.overcommitPercent ?? 100) > 100 ? { isOvercommitted: true } : {}),
    ...(closed === undefined ? {} : { closed }),
    isLeaving: isGoing || maintenance === "Drain",
    ...(isDown && ready !== undefined ? { downSinceMs: Date.parse(ready.lastTransitionTime) } : {}),
  };
}

/** Whether the target reports that its file system has no room for writes. */
export function isFull({ status }: Live<OstTarget>): boolean {
  return status?.conditions?.some(({ type }) => type === conditions.DISK_FULL) ?? false;
}

/** Whether the target has found a blank or foreign disk in place of its own. */
export function lacksItsDisk(target: Live<OstTarget>): boolean {
  const reason = servingConditionOf(target)?.reason;
  return reason === REASONS.EmptyDisk || reason === REASONS.WrongDisk;
}

function closedBy(
  maintenance: "None" | "Cordon" | "Drain",
  { isGoing, isDown }: { readonly isGoing: boolean; readonly isDown: boolean },
): string | undefined {
  if (isGoing) return "is being deleted";
  if (maintenance !== "None") return maintenance === "Drain" ? "is set to Drain" : "is cordoned";
  return isDown ? NOT_READY : undefined;
}
