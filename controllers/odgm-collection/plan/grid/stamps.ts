// The stamps of a grid's classes. They list every class whose data may be in the stores, also a
// resting one, and list a class before the grid admits it. So the volumes go only if the root of
// each class has condemned it, and a root can mark a class while the grid is not running.
import type { GridClass } from "#api/gen/oaas-admin_pb.ts";
import { gridClassOf } from "#api/workload/oaas/programs/grid.ts";
import { compareText, stampsOf, type Stamp } from "#controllers/objects/index.ts";

import { hasAcceptedSpec, ownerOf, type ObservedClass } from "./observed.ts";
import type { GridSeen } from "./view.ts";

/** Beyond this many classes, resting ones lose their root, so that the annotation stays small. */
const STAMPS_MAX = 256;

function storedStamps({ observed }: GridSeen): readonly Stamp[] {
  return stampsOf(observed.stores?.record).slice(1);
}

/** Whether the root of this entry's class has decided to erase it. */
export function isMarked(grid: GridSeen, { spec, owner }: GridClass): boolean {
  return storedStamps(grid).some(
    (stamp) => stamp.isMarked === true && stamp.class === spec?.collection && stamp.uid === owner,
  );
}

/** Whether the grid's record lists this class for its present OdgmCollection. */
export function isListed(grid: GridSeen, self: ObservedClass): boolean {
  return storedStamps(grid).some((stamp) => stamp.isMarked !== true && stamp.uid === ownerOf(self));
}

/** The wanted stamps of the classes; undefined while it is unknown which ones the stores hold. */
export function classStamps(
  grid: GridSeen,
  classes: readonly ObservedClass[],
): readonly Stamp[] | undefined {
  const { observed, meta } = grid;
  const { committed } = meta;
  const isKnown = committed !== undefined || meta.isNew || isBlank(grid);
  if (!isKnown && stampsOf(observed.stores?.record).length === 0) return undefined;
  const ownerOfEntry = (cls: string): string | undefined => gridClassOf(committed, cls)?.owner;
  const held = isKnown
    ? (committed?.grid?.classes ?? []).map(({ spec }) => spec?.collection ?? "")
    : (observed.collection.status?.classes ?? []).map(({ collection }) => collection);
  const byClass = new Map(held.map((cls): [string, Stamp] => [cls, { class: cls }]));
  const stored = storedStamps(grid);
  for (const stamp of stored) {
    // A mark ends once its entry is dropped. A lagging generation never unlists any other class.
    if (stamp.isMarked === true && isKnown && ownerOfEntry(stamp.class) !== stamp.uid) continue;
    const isCut = stored.length > STAMPS_MAX && stamp.isMarked !== true;
    byClass.set(stamp.class, isCut ? { class: stamp.class } : stamp);
  }
  for (const self of classes) {
    const { stamp, rival } = self;
    if (stamp === undefined || rival !== undefined || byClass.get(stamp.class)?.isMarked) continue;
    if (!hasAcceptedSpec(self) && ownerOfEntry(stamp.class) !== ownerOf(self)) continue;
    byClass.set(stamp.class, { ...stamp, uid: ownerOf(self) });
  }
  return [...byClass.values()].sort((a, b) => compareText(a.class, b.class));
}

/** True if no store of the grid is formatted. */
function isBlank({ observed: { identity } }: GridSeen): boolean {
  if (identity === undefined || "malformed" in identity) return false;
  return [...identity.members.values()].every(({ kind }) => kind !== "formatted");
}
