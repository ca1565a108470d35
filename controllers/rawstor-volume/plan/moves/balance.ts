// Wishes to move copies from fuller targets to emptier ones. Pure.
//
// A target's fill is the size of the copies that the maps give it, over its size times its weight.
// A move counts from its first moment, and volumes decide one at a time, so each decision sees all
// earlier ones. A copy moves only if its destination ends up emptier than its source was. Each move
// thus lowers the list of all fills, sorted from the fullest, in lexicographic order. No placement
// can recur, and so rebalancing ends.
//
// The targets' reports may be old, and include snapshots, which come and go with every backup. They
// can therefore only forbid a move.
import { isImmutable, isSealed } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { movedBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";

import type { Copies } from "../copies-plan.ts";
import type { Place } from "../placement.ts";
import { activeCopies, type Wish } from "./move.ts";

/** Targets whose fills differ by no more than this are even. */
const GAP = 0.1;
/** The destination must stay this much emptier than the source was, so that a move pays. */
const GAIN = 0.05;
/** A target with this much work takes part in no further move: one large copy, or eight small. */
const BUSY_BYTES_MAX = 2 ** 30;

/** The wishes of one volume, for the fullest target first. */
export interface Balance {
  readonly wishes: readonly Wish[];
  /** True if a copy may move once other moves or rebuilds have ended. */
  readonly waits: boolean;
}

/** Plans the rebalancing of one volume's stripes. */
export function planBalance(maps: readonly Copies[], places: readonly Place[]): Balance {
  const weighted = places.filter((one) => sizeOf(one) > 0);
  const open = weighted.filter(({ closed }) => closed === undefined);
  const uneven = maps
    // An open segment is soon sealed, and may have lost the writer that would rebuild it.
    .filter(({ spec }) => !isImmutable(spec) || isSealed(spec))
    .flatMap((map) => sourcesOf(map, weighted).map((from) => ({ map, from })))
    .filter(({ map, from }) => open.some((to) => evens(from, to, map.spec.sizeBytes)))
    .sort((a, b) => fillOf(b.from) - fillOf(a.from));
  const wishes = uneven
    .filter(({ from }) => !isBusy(from))
    .map(({ map, from }): Wish => {
      const bytes = movedBytesOf(map.spec, map.snapshots);
      const allows = (to: Place): boolean =>
        evens(from, to, map.spec.sizeBytes) &&
        !isBusy(to) &&
        reportedFillOf(to, bytes) < reportedFillOf(from);
      return { reason: "Rebalancing", map, from: from.target, allows };
    });
  return { wishes, waits: uneven.length > 0 && places.some(({ busyBytes = 0 }) => busyBytes > 0) };
}

/** The targets of the map's copies, without the one that locality would bring back. */
function sourcesOf(map: Copies, places: readonly Place[]): readonly Place[] {
  const node = map.spec.policy.locality === "Preferred" ? attachmentOf(map.spec)?.node : undefined;
  const names = activeCopies(map).map(({ target }) => target);
  return places.filter(({ target, host }) => names.includes(target) && host !== node);
}

function evens(from: Place, to: Place, bytes: number): boolean {
  if (sizeOf(to) === 0) return false;
  return fillOf(from) - fillOf(to) > GAP && fillOf(from) - fillOf(to, bytes) >= GAIN;
}

function isBusy({ busyBytes = 0 }: Place): boolean {
  return busyBytes >= BUSY_BYTES_MAX;
}

function sizeOf({ totalBytes, limitBytes = totalBytes, weight }: Place): number {
  return (limitBytes * weight) / 100;
}

function fillOf(one: Place, moreBytes = 0): number {
  return ((one.loadBytes ?? 0) + moreBytes) / sizeOf(one);
}

/** The fill by the target's report, which includes data that no map knows of. */
function reportedFillOf(one: Place, moreBytes = 0): number {
  return ((one.limitBytes ?? one.totalBytes) - one.freeBytes + moreBytes) / sizeOf(one);
}
