import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { gridClassOf } from "#api/workload/oaas/programs/grid.ts";
import type { Invariant } from "#controllers/runtime/testing/index.ts";

import type { World } from "../world/world.ts";

/**
 * No generation of a grid drops or moves a class whose deletionPolicy is Retain. A grid of which no
 * store is left begins anew.
 */
export const gridPositions: Invariant<World> = {
  name: "grid-positions",
  source: "a removed class keeps its data and position unless its deletionPolicy is Delete",
  begin(world, violated) {
    const last = new Map<string, CollectionSpec>();
    world.fleet.witness((deed) => {
      if (deed.kind !== "committed" || world.fleet.begunAnew.has(deed.format.identity)) return;
      const before = last.get(deed.format.identity)?.grid?.classes ?? [];
      last.set(deed.format.identity, deed.spec);
      for (const { spec, position, deletedWithOwner } of before) {
        const name = spec?.collection ?? "";
        const now = gridClassOf(deed.spec, name)?.position;
        if (deletedWithOwner || now === position) continue;
        violated(`class ${name} went from position ${position} to ${now ?? "none"}`);
      }
    });
    return undefined;
  },
};
