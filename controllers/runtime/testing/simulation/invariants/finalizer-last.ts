import { stampNames } from "../../../apply/stamp.ts";
import { labelPrefixOf, type AnyController } from "../../../controller/types.ts";
import { kindId } from "../../../kinds/kind.ts";
import type { Stored } from "../../fake-storage.ts";
import type { Invariant } from "../types.ts";
import type { SimWorld } from "../world.ts";

function isReferred(child: Stored, uid: string): boolean {
  return child.object.metadata.ownerReferences?.some((one) => one.uid === uid) ?? false;
}

/** Children of a deleted object that only its controller could have deleted. */
function leftBehind(
  world: SimWorld,
  controller: AnyController,
  { object }: Stored,
): readonly string[] {
  const names = stampNames(labelPrefixOf(controller));
  const { uid } = object.metadata;
  return controller.children.flatMap((child) =>
    world.server.storage.list(child.kind).flatMap((left) => {
      const { name, labels, annotations } = left.object.metadata;
      if (labels?.[names.ownerUid] !== uid || annotations?.[names.owner] === undefined) return [];
      if (annotations[names.prune] === "Keep" || isReferred(left, uid)) return [];
      return [`${child.kind.kind} ${name}`];
    }),
  );
}

/**
 * A finalizer is removed last: when a process releases a deleted object, no prunable child is left
 * that the garbage collector would not delete.
 */
export const finalizerLast: Invariant<SimWorld> = {
  name: "finalizer-last",
  source: "finalizer removed last",
  begin(world, violated) {
    // An orphaning deletion keeps the children, also once its own finalizer is removed.
    const orphaning = new Set<string>();
    world.server.storage.subscribe(({ kind, stored, previous, actor }) => {
      const { uid, finalizers = [], name, annotations } = stored.object.metadata;
      if (finalizers.includes("orphan")) orphaning.add(uid);
      if (orphaning.has(uid)) return;
      const before = previous?.object.metadata;
      if (actor !== "client" || before?.deletionTimestamp === undefined) return;
      // Children that came back with a backup are not in every cache yet.
      if (world.isJustRestored) return;
      for (const controller of world.controllers) {
        const { finalizer } = controller.spec;
        if (kindId(controller.kind) !== kindId(kind) || finalizer === undefined) continue;
        const wasThere = before.finalizers?.includes(finalizer.name) ?? false;
        if (!wasThere || finalizers.includes(finalizer.name)) continue;
        if (annotations?.[finalizer.escapeAnnotation] === "true") continue;
        for (const left of leftBehind(world, controller, stored)) {
          violated(`${kind.kind} ${name} went before ${left}`);
        }
      }
    });
    return undefined;
  },
};
