// What a package says about a storage mistake, and that the simulation detects deliberate bugs.
import { describe, expect, it } from "@jest/globals";

import type { Storage } from "#api/oaas/v1alpha1/index.ts";
import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { all } from "../world/look.ts";
import { told } from "../world/shop.ts";
import type { World } from "../world/world.ts";
import { CORRECTION_BUGS } from "./bugs.ts";
import { commit, correctionSimulation, provision } from "./simulation.ts";

const GOOD = { size: "128Mi", class: "fast" };
const CLAIMS = KINDS.PersistentVolumeClaim;
const SEEDS_MAX = 30;

type Put = (typo?: Storage) => Promise<void>;

describe.each([{}, { grid: "main" }])("a deployment with %j", (place) => {
  async function run(expands: boolean, script: (world: World, put: Put) => Promise<void>) {
    const members = [{ id: 1, environment: "default", template: "Edge" as const }];
    const deployments = [{ name: "note", class: "Note", partitions: 2, members, ...place }];
    const { violations } = await simulate(
      oaasSimulation({
        seed: 1,
        script(world) {
          provision(world, expands);
          return script(world, (typo) => {
            const classes = [{ name: "Note", storage: { ...GOOD, ...typo } }];
            commit(world, { classes, deployments });
            return world.sim.clock.advance(40_000);
          });
        },
      }),
    );
    expect(violations).toEqual([]);
  }

  const claims = ({ sim }: World) => all(sim.server, CLAIMS);
  const sizes = (world: World) =>
    claims(world).map(({ spec }) => spec?.resources?.requests?.["storage"]);

  it("names a missing StorageClass, and starts once it is corrected", () =>
    run(false, async (world, put) => {
      await put({ class: "fats" });
      expect(told(world, "Ready")).toMatch(/^False .*StorageClass fats does not exist/);
      await put();
      expect(told(world, "Ready")).toMatch(/^True/);
    }));

  it("refuses another StorageClass for bound claims, and accepts the revert", () =>
    run(false, async (world, put) => {
      await put();
      const before = claims(world);
      await put({ class: "slow" });
      expect(told(world, "Stalled")).toMatch(/spec.classes\[0\].storage.* cannot move to slow/);
      await put();
      expect(told(world, "Ready")).toMatch(/^True/);
      expect(claims(world)).toEqual(before);
    }));

  it("keeps the one large claim that was bound, and replaces the other", () =>
    run(false, async (world, put) => {
      world.cluster.provisions = ({ resources }) =>
        resources?.requests?.["storage"] !== "128Gi" || claims(world).length === 0;
      await put({ size: "128Gi" });
      const [pod] = all(world.sim.server, KINDS.Pod);
      expect(told(world, "Ready")).toMatch(/^False/);
      await put();
      expect(told(world, "Ready")).toMatch(/^True/);
      expect(sizes(world)).toEqual(["128Gi", "128Mi"]);
      expect(all(world.sim.server, KINDS.Pod)[0]?.metadata.uid).toBe(pod?.metadata.uid);
      expect(told(world, "StorageOversized")).toMatch(/^True NoEffect .* keeps 128Gi/);
    }));

  it("refuses growth without expansion, and accepts the revert", () =>
    run(false, async (world, put) => {
      await put();
      await put({ size: "128Gi" });
      expect(told(world, "Stalled")).toMatch(/spec.classes\[0\].storage.* cannot grow/);
      await put();
      expect(told(world, "Ready")).toMatch(/^True/);
    }));

  it("shows pending growth, and lowers the request after the revert", () =>
    run(true, async (world, put) => {
      await put();
      const status = { capacity: { storage: "256Mi" } };
      for (const claim of claims(world)) {
        world.sim.server.userPatch(CLAIMS, keyOf(claim), { status }, "status");
      }
      await put({ size: "128Gi" });
      expect(told(world, "StorageGrowing")).toMatch(/^True Progressing .* has 256Mi of 128Gi/);
      await put();
      expect(told(world, "StorageGrowing")).toMatch(/^absent/);
      expect(sizes(world)).toEqual(["257Mi", "257Mi"]);
    }));
});

it("mistakes are corrected, and halted objects trust a renewed CA", async () => {
  for (let seed = 1; seed <= 8; seed += 1) {
    const { violations } = await simulate(correctionSimulation({ seed }));
    expect({ seed, violations }).toEqual({ seed, violations: [] });
  }
}, 120_000);

it.each(CORRECTION_BUGS)(
  "a bug that $name is caught by $caughtBy",
  async ({ caughtBy, saying = "", sabotage }) => {
    let isCaught = false;
    for (let seed = 1; seed <= SEEDS_MAX && !isCaught; seed += 1) {
      const { violations } = await simulate(correctionSimulation({ seed, sabotage }));
      isCaught = violations.some((one) => one.startsWith(`${caughtBy}: `) && one.includes(saying));
    }
    expect(isCaught).toBe(true);
  },
  120_000,
);
