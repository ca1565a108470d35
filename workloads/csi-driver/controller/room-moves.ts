// Predicts whether the operator can make room for a growth or a snapshot by moving copies, so that
// the driver refuses only what cannot succeed. The operator decides in
// controllers/rawstor-volume/plan/moves, and also counts the room that is promised to other copies.
import type { LabelSelector } from "#api/meta/index.ts";
import type { OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { selects } from "#api/workload/rawstor/target-selector.ts";
import { domainOf, takesVolumes } from "#api/workload/rawstor/target-space.ts";
import { copiesIn, isInPlace } from "#api/workload/rawstor/volume/volume-map.ts";
import { copyCountOn, movedBytesOf } from "#api/workload/rawstor/volume/volume-space.ts";
import { STRIPE_BYTES_MAX, stripeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import { sizeText } from "./quantity.ts";

/** The maps of a volume's stripes, its selector, and all targets. */
export interface Moving {
  readonly maps: readonly RawstorMap[];
  readonly selector: LabelSelector | undefined;
  readonly targets: readonly OstTarget[];
}

/** Why moves cannot give every copy the room to grow to this size; undefined if they can. */
export function growthObstacleOf(given: Moving, sizeBytes: number): string | undefined {
  const rooms = new Map(given.targets.map((one) => [nameOf(one), availableBytesOf(one)]));
  const roomOf = (name: string): number => rooms.get(name) ?? 0;
  for (const map of given.maps) {
    const { spec, status } = map;
    const growToBytes = stripeBytesOf(spec.stripe, sizeBytes, spec.stripe?.index ?? 0);
    if (growToBytes > STRIPE_BYTES_MAX) return "no move changes that";
    if (!isInPlace(spec)) return "a copy moves only while all copies are current";
    const neededBytes = movedBytesOf({ ...spec, growToBytes }, status?.snapshots);
    const holders = copiesIn(spec, "Current").map(({ target }) => target);
    for (const [at, from] of holders.entries()) {
      const leftBytes = roomOf(from) - (growToBytes - spec.sizeBytes);
      rooms.set(from, leftBytes >= 0 ? leftBytes : roomOf(from) + spec.sizeBytes);
      if (leftBytes >= 0) continue;
      const [to] = destinationsOf(given, map, holders.toSpliced(at, 1))
        .filter((one) => Math.min(roomOf(nameOf(one)), diskFreeBytesOf(one)) >= neededBytes)
        .map(nameOf)
        .sort((a, b) => roomOf(b) - roomOf(a));
      if (to === undefined)
        return `no target can take the copy of ${from}, with ${sizeText(neededBytes)}`;
      rooms.set(to, roomOf(to) - neededBytes);
      holders[at] = to;
    }
  }
  return undefined;
}

/** Whether a snapshot that a target has refused gets its room: a copy moves, can, or has moved. */
export function getsSnapshotRoom(
  given: Moving,
  { target: from, neededBytes }: { readonly target: string; readonly neededBytes: number },
): boolean {
  const specs = given.maps.map(({ spec }) => spec);
  if (specs.some(({ copies }) => copies.some(({ move }) => move !== undefined))) return true;
  const count = copyCountOn(specs, from);
  const refusing = given.targets.find((one) => nameOf(one) === from);
  // The target of a whole volume is believed, because its report may be older than its refusal.
  const hasRoom = specs.length > 1 && availableBytesOf(refusing) >= neededBytes * count;
  if (count === 0 || hasRoom) return true;
  return given.maps.some((map) => {
    const holders = copiesIn(map.spec, "Current").map(({ target }) => target);
    if (!isInPlace(map.spec) || !holders.includes(from)) return false;
    const others = holders.filter((name) => name !== from);
    return destinationsOf(given, map, others).some((one) => {
      const snapshotBytes = neededBytes * (1 + copyCountOn(specs, nameOf(one)));
      const bytes = movedBytesOf(map.spec, map.status?.snapshots, snapshotBytes);
      return Math.min(availableBytesOf(one), diskFreeBytesOf(one)) >= bytes;
    });
  });
}

/** The targets that may take a copy of the map beside those on `others`, whatever their room. */
function destinationsOf(
  { selector, targets }: Moving,
  { spec }: RawstorMap,
  others: readonly string[],
): readonly OstTarget[] {
  const domain = (one: OstTarget): string | undefined => domainOf(one, spec.policy.failureDomain);
  const taken = [undefined, ...targets.filter((one) => others.includes(nameOf(one))).map(domain)];
  return targets
    .filter((one) => takesVolumes(one) && selects(selector, one.metadata.labels))
    .filter((one) => !taken.includes(domain(one)))
    .filter((one) => !spec.copies.some(({ target }) => target === nameOf(one)));
}

function nameOf({ metadata }: OstTarget): string {
  return metadata.name ?? "";
}

function availableBytesOf(target: OstTarget | undefined): number {
  return target?.status?.capacity?.availableBytes ?? 0;
}

function diskFreeBytesOf({ status }: OstTarget): number {
  return status?.capacity?.diskFreeBytes ?? Infinity;
}
