// A package whose classes share one grid, and the users' actions on it.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollection, OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import { gridClassOf } from "#api/workload/oaas/programs/grid.ts";
import { KINDS, type Live } from "#controllers/runtime/index.ts";
import { conditionsOf, type Dice } from "#controllers/runtime/testing/index.ts";

import { COLLECTIONS, NAMESPACE, PACKAGES } from "./kinds.ts";
import { all, one } from "./look.ts";
import type { World } from "./world.ts";

/** Key of the package. */
export const SHOP = { namespace: NAMESPACE, name: "shop" };

/** The deployments, by the name of their class. */
export type Classes = Readonly<
  Record<
    string,
    Partial<OPackageDeployment> & { readonly state?: "Disabled"; readonly hasOwnPods?: true }
  >
>;

/** Creates or changes the package. */
export function applyShop({ sim }: World, classes: Classes): void {
  const entries = Object.entries(classes);
  const spec = {
    classes: entries.map(([name, { state }]) => ({ name, ...(state && { state }) })),
    deployments: entries.map(([name, { state: _state, hasOwnPods, ...deployment }]) => ({
      name: name.toLowerCase(),
      class: name,
      ...(hasOwnPods ? {} : { grid: "main" }),
      ...deployment,
    })),
  };
  const object = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata: SHOP, spec };
  sim.server.userApply(PACKAGES, object);
}

/** Draws a subset of three classes. Only class C ever has the policy Delete. */
export function drawClasses(dice: Dice, shardType: "Basic" | "Raft"): Classes {
  const names = ["A", "B", "C"].filter(() => dice.chance(0.7));
  return Object.fromEntries(
    (names.length === 0 ? ["A"] : names).map((name) => [
      name,
      {
        shardType,
        partitions: 2,
        deletionPolicy: name === "C" ? "Delete" : "Retain",
        ...(dice.chance(0.15) ? { state: "Disabled" as const } : {}),
      },
    ]),
  );
}

/** The OdgmCollection of a class, or of the grid. */
export function collectionOf({ sim }: World, name: string): Live<OdgmCollection> | undefined {
  const wanted = name === "grid" ? "shop._grid.main" : `shop.${name}`;
  return all(sim.server, COLLECTIONS).find(({ spec }) => spec.collection === wanted);
}

/** Status, reason and message of a condition of the package, or of one of its collections. */
export function told(world: World, type: string, name?: string): string {
  const object =
    name === undefined ? one(world.sim.server, PACKAGES, SHOP) : collectionOf(world, name);
  const found = object && conditionsOf(object).find((condition) => condition.type === type);
  return `${found?.status ?? "absent"} ${found?.reason ?? ""} ${found?.message ?? ""}`;
}

/** The generation that the member of ordinal 0 serves. */
export function served(world: World): CollectionSpec | undefined {
  const claimed = world.claimedVolumes();
  const stores = [...world.fleet.stores.values()];
  return stores.find(({ format, volume }) => format?.ordinal === 0 && claimed.has(volume))?.served;
}

/** The position of a class in that generation, followed by "resting" if it rests. */
export function placeOf(world: World, name: string): string | undefined {
  const entry = gridClassOf(served(world), `shop.${name}`);
  return entry && `${entry.position}${entry.spec?.resting === true ? " resting" : ""}`;
}

/** The uids of the data pods. */
export function podUids({ sim }: World): readonly string[] {
  return all(sim.server, KINDS.Pod).map(({ metadata }) => metadata.uid);
}
