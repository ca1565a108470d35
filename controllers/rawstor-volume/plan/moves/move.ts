// The one way in which a copy moves, whatever the reason. This file adds the new copy and records
// in it which copy it replaces. A client rebuilds it at the volume's healing rate, and only then
// does plan/copies.ts retire the old one. So a move never lowers the number of current copies, and
// one that fails leaves the volume as it was. Pure.
import type { MapCopy, MoveReason } from "#api/rawstor/v1alpha1/index.ts";
import { isImmutable } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";
import { isInPlace, type WantedChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { movedBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";
import { sizeText } from "#controllers/objects/index.ts";

import type { Copies } from "../copies-plan.ts";
import { withoutOvercommitted } from "../immutable.ts";
import { isUp } from "../kept-copies.ts";
import { domainOf, place, type Place } from "../placement.ts";

/** The wish to move the copy of one map off one target. */
export interface Wish {
  readonly reason: MoveReason;
  readonly map: Copies;
  readonly from: string;
  /** Whether the wish allows this destination. Default: it allows all. */
  readonly allows?: (to: Place) => boolean;
  /** The room that a refused snapshot needs on a destination. Default: none. */
  readonly snapshotBytesOn?: (to: Place) => number;
}

/** The change that begins a move, or why it cannot begin. */
export type Move =
  | { readonly kind: "begins"; readonly change: Extract<WantedChange, { kind: "add" }> }
  | { readonly kind: "blocked"; readonly message: string };

/** The copies of a map that are not retiring. */
export function activeCopies({ spec }: Pick<Copies, "spec">): readonly MapCopy[] {
  return spec.copies.filter(({ retiring }) => retiring !== true);
}

/** Finds a destination outside the failure domains of the map's other copies. */
export function planMove(wish: Wish, all: readonly Place[]): Move {
  const { reason, map, from, allows = () => true } = wish;
  const { id: volumeId, spec, selector, snapshots, avoid } = map;
  const active = activeCopies(map);
  if (!isInPlace(spec) || !active.every((copy) => isUp(copy, all))) {
    return { kind: "blocked", message: "a copy moves only while all copies are current" };
  }
  const { failureDomain } = spec.policy;
  const taken = active.map(({ target }) => target).filter((target) => target !== from);
  const holders = all.filter(({ target }) => taken.includes(target));
  const candidates = (isImmutable(spec) ? withoutOvercommitted(all) : all)
    .filter((one) => !active.some(({ target }) => target === one.target) && allows(one))
    .map((one): Place => {
      const closed = obstacleOf(wish, one, holders);
      return closed === undefined ? one : { closed, ...one };
    });
  const sizeBytes = movedBytesOf(spec, snapshots);
  const wanted = { volumeId, sizeBytes, count: 1, failureDomain, selector, avoid, taken };
  const found = place(wanted, [...holders, ...candidates]);
  const [to] = found.kind === "placed" ? found.places : [];
  if (to === undefined) {
    const isShort = found.kind === "short" && candidates.length > 0;
    const held = holders.filter(allows).map(({ target }) => `${target} has a copy already`);
    const full = ["there is no other target that it may use", ...held].join("; ");
    return { kind: "blocked", message: isShort ? found.message : full };
  }
  const copy = { target: to.target, address: to.address ?? "" };
  return { kind: "begins", change: { kind: "add", copy, move: { from, reason } } };
}

/**
 * The room that a move of the operator's own choice leaves for a volume that has had snapshots and
 * has none now. Otherwise each backup would move the copy away, and its end would move it back.
 */
function nextBackupBytesOf({ reason, map: { spec } }: Wish): number {
  const isOptional = reason === "Rebalancing" || reason === "Locality";
  const hasLayers = spec.snapshots?.some(({ layer }) => layer !== undefined) === true;
  return isOptional && usesFeature(spec, "snapshots") && !hasLayers ? spec.sizeBytes : 0;
}

/** What keeps a move off a target, besides what keeps any new copy off it. */
function obstacleOf(wish: Wish, to: Place, holders: readonly Place[]): string | undefined {
  const { spec, snapshots } = wish.map;
  if (spec.copies.some(({ target }) => target === to.target)) return "has a retiring copy";
  const { failureDomain } = spec.policy;
  const domain = domainOf(to, failureDomain);
  const rival = holders.find((one) => domainOf(one, failureDomain) === domain);
  if (domain !== undefined && rival !== undefined) {
    return `shares its ${failureDomain.toLowerCase()} with the copy on ${rival.target}`;
  }
  const bytes = movedBytesOf(
    spec,
    snapshots,
    wish.snapshotBytesOn?.(to) ?? nextBackupBytesOf(wish),
  );
  if (to.freeBytes < bytes) return `has ${sizeText(to.freeBytes)} left, not ${sizeText(bytes)}`;
  // On an overcommitted disk the copy would fill the disk, be retired, and be added again.
  if ((to.diskFreeBytes ?? Infinity) < bytes) return `has less than ${sizeText(bytes)} on its disk`;
  return undefined;
}
