import { stampNames } from "../../../apply/stamp.ts";
import { labelPrefixOf } from "../../../controller/types.ts";
import { FOREGROUND, ORPHAN, type StoredMeta } from "../../fake-storage.ts";
import type { Invariant } from "../types.ts";
import type { SimWorld } from "../world.ts";

/** Whether a controller's finalizer holds it; those of the garbage collector do not count. */
function isHeld({ finalizers = [] }: Pick<StoredMeta, "finalizers">): boolean {
  return finalizers.some((one) => one !== FOREGROUND && one !== ORPHAN);
}

/**
 * Once everything has settled, no object carries the inventory label of a deleted owner, except
 * children that were rendered to be kept or were orphaned on purpose.
 */
export const noLeak: Invariant<SimWorld> = {
  name: "no-leak",
  source: "no child leaked after owner gone",
  begin(world, violated) {
    const orphans = new Set<string>();
    /**
     * Owners whose children may leak because of a restore. These are owners that the backup lacks
     * or holds without their finalizer, and owners that were released before every cache showed
     * which of their children had come back.
     */
    const undone = new Set<string>();
    world.server.storage.subscribe(({ type, stored, previous, actor }) => {
      const { uid: owner } = stored.object.metadata;
      const isHeldNow = isHeld(stored.object.metadata);
      const isLetGo = isHeld(previous?.object.metadata ?? {}) && !isHeldNow;
      const isUndone = actor === "restore" && (type === "DELETED" || isLetGo);
      if (isUndone || (isLetGo && world.isJustRestored)) undone.add(owner);
      else if (type === "MODIFIED" && isHeldNow) undone.delete(owner);
      if (type !== "MODIFIED" || actor !== "garbage-collector") return;
      const { ownerReferences: before = [] } = previous?.object.metadata ?? {};
      const { uid, ownerReferences: now = [] } = stored.object.metadata;
      if (before.length > 0 && now.length === 0) orphans.add(uid);
    });
    return () => {
      const isOrphaned = ({ uid: own, ownerReferences = [] }: StoredMeta): boolean =>
        orphans.has(own) && ownerReferences.length === 0;
      const prefixes = new Set(world.controllers.map(labelPrefixOf));
      const stamps = [...prefixes].map(stampNames);
      for (const { kind, stored } of world.server.storage.all()) {
        const { name, labels, annotations } = stored.object.metadata;
        for (const { ownerUid, prune } of stamps) {
          const uid = labels?.[ownerUid];
          if (uid === undefined || undone.has(uid) || world.server.storage.has(uid)) continue;
          if (annotations?.[prune] === "Keep" || isOrphaned(stored.object.metadata)) continue;
          violated(`${kind} ${name} outlived its owner ${uid}`);
        }
      }
    };
  },
};
