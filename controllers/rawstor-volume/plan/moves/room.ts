// Wishes to move a copy off a target that has refused a growth or a snapshot for lack of room. The
// refusal is the trigger, and not the target's report, which may be old and does not show which
// copies have grown already. Pure.
import { parseSnapshotFailure } from "#api/workload/older-texts.ts";
import { copyCountOn, growthBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";

import { hasRefused, type Copies } from "../copies.ts";
import type { Place } from "../placement.ts";
import { activeCopies, type Wish } from "./move.ts";

/** The wishes for the stripes of one volume. A target that has found room since keeps its copy. */
export function roomWishes(maps: readonly Copies[], places: readonly Place[]): readonly Wish[] {
  const lacks = (name: string, bytes: number): boolean =>
    places.some(({ target, availableBytes = 0 }) => target === name && availableBytes < bytes);
  const ofGrowth = maps.flatMap((map) =>
    activeCopies(map)
      .filter(({ target }) => hasRefused(map.work, target))
      .filter(({ target }) => lacks(target, growthBytesOf(map.spec)))
      .map(({ target }): Wish => ({ reason: "Growth", map, from: target })),
  );
  const specs = maps.map(({ spec }) => spec);
  const ofSnapshots = (specs[0]?.snapshots ?? []).flatMap(({ state, failure }) => {
    const { shortage } = parseSnapshotFailure(failure);
    if (state !== "Pending" || shortage === undefined) return [];
    // The refusal is that of one stripe. The others on a target are taken to need as much.
    const { target: from, neededBytes } = shortage;
    if (!lacks(from, neededBytes * copyCountOn(specs, from))) return [];
    const snapshotBytesOn = (to: Place): number =>
      neededBytes * (1 + copyCountOn(specs, to.target));
    return maps
      .filter((map) => activeCopies(map).some(({ target }) => target === from))
      .map((map): Wish => ({ reason: "Snapshot", map, from, snapshotBytesOn }));
  });
  return [...ofGrowth, ...ofSnapshots];
}

/** Whether a growth or a snapshot is under way, which other moves could take the room from. */
export function needsRoom(maps: readonly Copies[]): boolean {
  return maps.some(
    ({ spec }) =>
      spec.growToBytes !== undefined ||
      spec.snapshots?.some(({ state, failure }) => state === "Pending" && failure !== undefined),
  );
}
