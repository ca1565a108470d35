import type { ConfigMap } from "kubernetes-types/core/v1.js";

import type { Invariant } from "#controllers/runtime/testing/index.ts";
import type { World } from "../world/world.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { keyOf, KINDS, keyText, type Live } from "#controllers/runtime/index.ts";

import { COLLECTIONS } from "../world/kinds.ts";
import { all, one } from "../world/look.ts";

/**
 * A store is formatted only when the stored record intends it: never before the intent is durable,
 * and never when an incarnation is on record. Otherwise an empty or foreign disk could be mistaken
 * for the real one.
 */
export const formatByRecord: Invariant<World> = {
  name: "format-by-record",
  source: "a store is formatted only as its record intends",
  begin(world, violated) {
    // A user may delete the record while a call that it authorized is in transit.
    const deleted = new Map<string, Live<ConfigMap>>();
    world.sim.server.storage.subscribe(({ type, kind, stored }) => {
      if (type !== "DELETED" || kind.kind !== "ConfigMap") return;
      const object = stored.object as unknown as Live<ConfigMap>;
      deleted.set(keyText(keyOf(object)), object);
    });
    world.fleet.witness((deed) => {
      // A restore may have removed the record that existed when the call was made.
      if (deed.kind !== "formatted" || world.sim.isJustRestored) return;
      const { namespace, name: pod, ordinal } = deed.pod;
      const set = pod.slice(0, pod.lastIndexOf("-"));
      const collection = all(world.sim.server, COLLECTIONS).find(
        (one) => collectionNames(namespace, one.metadata.name).statefulSet === set,
      );
      // The collection was deleted while the call was in flight, so there is no record to check.
      if (collection === undefined) return;
      const { name } = keyOf(collection);
      const key = { namespace, name: collectionNames(namespace, name).identity };
      const record = one(world.sim.server, KINDS.ConfigMap, key) ?? deleted.get(keyText(key));
      const recorded = record?.data?.[`member-${ordinal}`];
      if (recorded === "intent") return;
      violated(`${pod} was formatted while the record says ${recorded ?? "nothing"}`);
    });
    return undefined;
  },
};
