import { LABELS } from "#api/meta/index.ts";
import type { Invariant } from "#controllers/runtime/testing/index.ts";

import { PACKAGES, RUNTIMES } from "../world/kinds.ts";
import { all } from "../world/look.ts";
import type { World } from "../world/world.ts";

/**
 * While a package exists, its workloads keep running, even if its spec is refused. No operator
 * deletes the ClassRuntime of a deployment that every spec of its package has had.
 */
export const refusedUntouched: Invariant<World> = {
  name: "refused-untouched",
  source: "prune only if the whole desired set was rendered without error",
  begin({ sim: { server } }, violated) {
    /** The deployments that each package has never been without, by the package's uid. */
    const lasting = new Map<string, readonly string[]>();
    server.storage.subscribe(({ kind, type, stored, previous, actor }) => {
      if (kind.plural === PACKAGES.plural) {
        for (const { metadata, spec } of all(server, PACKAGES)) {
          const { uid, deletionTimestamp } = metadata;
          const names = (deletionTimestamp ? [] : (spec.deployments ?? [])).map(
            ({ name, environments: [environment = "default"] = [] }) => `${name} ${environment}`,
          );
          const kept = (lasting.get(uid) ?? names).filter((name) => names.includes(name));
          lasting.set(uid, kept);
        }
      }
      if (kind.plural !== RUNTIMES.plural || type !== "DELETED" || actor !== "client") return;
      // The operator only ends a deletion that has begun.
      if (previous?.object.metadata.deletionTimestamp !== undefined) return;
      const { name, labels, ownerReferences = [] } = stored.object.metadata;
      for (const owner of ownerReferences.filter(({ uid }) => server.storage.has(uid))) {
        const own = `${labels?.[LABELS.instance] ?? ""} ${labels?.[LABELS.environment] ?? ""}`;
        if (lasting.get(owner.uid)?.includes(own) !== true) continue;
        violated(`ClassRuntime ${name} was deleted while package ${owner.name} is there`);
      }
    });
    return undefined;
  },
};
