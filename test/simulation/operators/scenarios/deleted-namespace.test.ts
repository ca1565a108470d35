// A package is applied beside the retained volume of its grid, as after its namespace was deleted.
import { expect, it } from "@jest/globals";

import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { gridName } from "#controllers/opackage/plan/grids.ts";
import { KINDS, type KubeObject } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { COLLECTIONS } from "../world/kinds.ts";
import { applyShop, SHOP, told } from "../world/shop.ts";

const { namespace } = SHOP;
const OWNER = {
  apiVersion: "oaas.io/v1alpha1",
  kind: "OPackage",
  metadata: SHOP,
  spec: {},
} as const;
const GRID = gridName(OWNER, "main", "default") ?? "";

it("every object up to the package names the volume once, until the grid is annotated", async () => {
  const { violations } = await simulate(
    oaasSimulation({
      seed: 1,
      async script(world) {
        const { clock, server } = world.sim;
        const claimRef = {
          namespace,
          name: `data-${collectionNames(namespace, GRID).statefulSet}-0`,
        };
        server.userApply(KINDS.PersistentVolume, {
          apiVersion: "v1",
          kind: "PersistentVolume",
          metadata: { name: "pv-old" },
          spec: { claimRef, persistentVolumeReclaimPolicy: "Retain" },
        } as KubeObject);
        const status = { phase: "Released" };
        server.userPatch(
          KINDS.PersistentVolume,
          { namespace: "", name: "pv-old" },
          { status },
          "status",
        );
        applyShop(world, { A: {}, B: {} });
        await clock.advance(60_000);
        expect(told(world, "RetainedData")).toMatch(
          /^True RetainedData .* pv-old .*restore-after-namespace-deletion/,
        );
        expect(told(world, "RetainedData")).toBe(told(world, "RetainedData", "grid"));
        const warned = server
          .readAll(KINDS.Event)
          .filter(({ reason, note }) => reason === "RetainedData" && note?.includes("pv-old"))
          .map(({ regarding }) => regarding?.kind);
        expect(new Set(warned)).toEqual(new Set(["OdgmCollection", "ClassRuntime", "OPackage"]));

        const annotations = { "oaas.io/ignore-retained-volumes": "true" };
        server.userPatch(COLLECTIONS, { namespace, name: GRID }, { metadata: { annotations } });
        await clock.advance(60_000);
        expect(told(world, "RetainedData")).toMatch(/^absent/);
        expect(told(world, "FullyReplicated")).toMatch(/^True/);
      },
    }),
  );
  expect(violations).toEqual([]);
});
