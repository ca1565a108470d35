// Classes that share the data pods of a grid, driven by their package.
import { describe, expect, it } from "@jest/globals";

import { parseIdentity } from "#controllers/odgm-collection/plan/identity.ts";
import { KINDS, keyOf } from "#controllers/runtime/index.ts";
import { simulate, type Action } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { COLLECTIONS, PACKAGES } from "../world/kinds.ts";
import { all, one } from "../world/look.ts";
import type { Classes } from "../world/shop.ts";
import {
  applyShop,
  collectionOf,
  drawClasses,
  placeOf,
  podUids,
  served,
  SHOP,
  told,
} from "../world/shop.ts";
import type { World } from "../world/world.ts";

const DELETE = { deletionPolicy: "Delete" } as const;
const RAFT = { shardType: "Raft" } as const;

type Put = (classes: Classes) => Promise<void>;

/** `put` applies the package and expects it to become ready. */
async function run(script: (world: World, put: Put) => Promise<void>): Promise<void> {
  const { violations } = await simulate(
    oaasSimulation({
      seed: 1,
      script: (world) =>
        script(world, async (classes) => {
          applyShop(world, classes);
          await world.sim.clock.advance(60_000);
          expect(told(world, "Ready")).toMatch(/^True/);
        }),
    }),
  );
  expect(violations).toEqual([]);
}

async function deleteShop({ sim }: World): Promise<void> {
  sim.server.userDelete(PACKAGES, SHOP);
  await sim.clock.advance(60_000);
  expect(all(sim.server, COLLECTIONS)).toEqual([]);
}

const claims = ({ sim }: World): number => all(sim.server, KINDS.PersistentVolumeClaim).length;

describe("a grid", () => {
  it("adds, removes and returns classes without restarting a pod", async () => {
    await run(async (world, put) => {
      await put({ A: RAFT });
      const pods = podUids(world);
      expect(pods).toHaveLength(3);
      await put({ A: RAFT, B: { partitions: 2 } });
      await put({ A: RAFT, B: { partitions: 2 }, C: DELETE });
      expect(collectionOf(world, "B")?.status).toMatchObject({
        copies: "3/3",
        partitions: { total: 2, serving: 2 },
        service: collectionOf(world, "grid")?.status?.service,
      });
      await put({ A: RAFT });
      expect(["A", "B", "C"].map((name) => placeOf(world, name))).toEqual([
        "0",
        "1 resting",
        undefined,
      ]);
      expect(collectionOf(world, "grid")?.status?.classes?.[1]).toEqual({
        collection: "shop.B",
        position: 1,
        state: "Resting",
        deletionPolicy: "Retain",
      });
      await put({ A: RAFT, B: { partitions: 2 }, C: DELETE });
      expect(["A", "B", "C"].map((name) => placeOf(world, name))).toEqual(["0", "1", "3"]);
      expect(podUids(world)).toEqual(pods);
      expect(claims(world)).toBe(3);
    });
  });

  it("rests a disabled class, and stops its pods with the last one", async () => {
    await run(async (world, put) => {
      const off = { state: "Disabled" } as const;
      await put({ A: {} });
      await put({ A: {}, B: {} });
      await put({ A: off, B: {} });
      expect([placeOf(world, "A"), placeOf(world, "B")]).toEqual(["0 resting", "1"]);
      expect(told(world, "Reconciling", "A")).toMatch(/^absent/);
      await put({ A: off, B: off });
      expect(podUids(world)).toEqual([]);
      await put({ A: {}, B: off });
      expect([placeOf(world, "A"), placeOf(world, "B")]).toEqual(["0", "1 resting"]);
    });
  });

  it("returns retained classes after the package was deleted, and no others", async () => {
    await run(async (world, put) => {
      await put({ A: {} });
      await put({ A: {}, C: DELETE });
      await deleteShop(world);
      expect(claims(world)).toBe(1);
      await put({ A: {}, C: DELETE });
      expect([placeOf(world, "A"), placeOf(world, "C")]).toEqual(["0", "2"]);
    });
  });

  it("deletes its claims with the package only if it holds no retained class", async () => {
    await run(async (world, put) => {
      await put({ A: {}, C: DELETE });
      await put({ C: DELETE });
      await deleteShop(world);
      expect(claims(world)).toBe(1);
      await put({ A: DELETE, C: DELETE });
      await deleteShop(world);
      expect(claims(world)).toBe(0);
    });
  });

  it("keeps the data of a class under Delete whose object is deleted with orphans", async () => {
    await run(async (world, put) => {
      await put({ A: DELETE });
      const before = collectionOf(world, "A");
      if (before === undefined) throw new Error("the class has no OdgmCollection");
      world.sim.server.userDelete(COLLECTIONS, keyOf(before), "Orphan");
      await put({ A: DELETE });
      expect(collectionOf(world, "A")?.metadata.uid).not.toBe(before.metadata.uid);
      expect(placeOf(world, "A")).toBe("0");
    });
  });

  it("starts no empty pods for a class that has lost its grid field", async () => {
    await run(async (world, put) => {
      await put({ A: {} });
      const name = `${collectionOf(world, "A")?.metadata.name}-identity`;
      const record = one(world.sim.server, KINDS.ConfigMap, { ...SHOP, name });
      // Every release refuses a collection whose record has an unknown key.
      expect(record?.data).toMatchObject({ grid: collectionOf(world, "grid")?.metadata.name });
      expect(parseIdentity(record?.data)).toHaveProperty("malformed");
    });
  });

  it("refuses a class whose own claims were retained", async () => {
    await run(async (world, put) => {
      await put({ A: { hasOwnPods: true } });
      expect(claims(world)).toBe(1);
      await deleteShop(world);
      applyShop(world, { A: {} });
      await world.sim.clock.advance(60_000);
      expect(told(world, "Stalled")).toMatch(
        /spec.deployments\[0\].grid: claim .* outside the grid/,
      );
      expect(placeOf(world, "A")).toBeUndefined();
      for (const claim of all(world.sim.server, KINDS.PersistentVolumeClaim)) {
        if (!claim.metadata.name.includes("shop-a-")) continue;
        world.sim.server.userDelete(KINDS.PersistentVolumeClaim, keyOf(claim));
      }
      await put({ A: {} });
    });
  });

  it("replaces a lost Raft store for resting classes, too", async () => {
    await run(async (world, put) => {
      await put({ A: RAFT, B: {} });
      await put({ A: RAFT });
      const pod = all(world.sim.server, KINDS.Pod).at(-1);
      if (pod === undefined) throw new Error("there is no pod");
      const before = served(world)?.members.map(({ incarnation }) => incarnation);
      world.users.replaceDisk(keyOf(pod));
      await put({ A: RAFT });
      const { members = [], grid } = served(world) ?? {};
      const now = members.map(({ incarnation }) => incarnation);
      expect(now).not.toEqual(before);
      const named = grid?.classes.map(({ spec }) => spec?.members.map((one) => one.incarnation));
      expect(named).toEqual([now, now]);
      expect(told(world, "Ready", "grid")).toMatch(/^True Available 2 of 2 partitions/);
    });
  });

  it("converts all its classes to Raft by one edit, and a removed one when it returns", async () => {
    await run(async (world, put) => {
      const copies = (name: string): unknown => collectionOf(world, name)?.status?.copies;
      await put({ A: {}, B: {}, C: {} });
      await put({ A: {}, B: {} });
      await put({ A: RAFT, B: {} });
      expect([copies("A"), copies("B")]).toEqual(["3/3", "3/3"]);
      await put({ A: RAFT, B: {}, C: {} });
      expect([copies("C"), placeOf(world, "C")]).toEqual(["3/3", "2"]);
    });
  });

  it("serves the other classes while one is refused", async () => {
    await run(async (world, put) => {
      await put({ A: { partitions: 2 } });
      applyShop(world, { A: { partitions: 1 }, B: {} });
      await world.sim.clock.advance(60_000);
      expect(told(world, "Stalled")).toContain("spec.deployments[0].partitions");
      expect(told(world, "Ready", "B")).toMatch(/^True/);
      expect(placeOf(world, "A")).toBe("0");
      await put({ A: { partitions: 2 }, B: {} });
    });
  });
});

describe.each(["Basic", "Raft"] as const)("a grid of %s under faults", (shardType) => {
  const seeds = Array.from({ length: 6 }, (_, at) => at + 1);

  it.each(seeds)("settles and keeps every retained class, seed %d", async (seed) => {
    const usual = oaasSimulation({ seed });
    const edit: Action<World> = {
      name: "package",
      weight: 50,
      run(world, dice) {
        const classes = drawClasses(dice, shardType);
        applyShop(world, classes);
        return JSON.stringify(classes);
      },
    };
    const remove: Action<World> = {
      name: "delete package",
      weight: 10,
      run({ sim }, dice) {
        const how = dice.pick(["Background", "Foreground"] as const);
        if (one(sim.server, PACKAGES, SHOP) !== undefined)
          sim.server.userDelete(PACKAGES, SHOP, how);
        return how;
      },
    };
    const others = usual.actions.filter(({ name }) => !name.includes("package"));
    const actions = [edit, remove, ...others];
    const { violations } = await simulate({ ...usual, actions, steps: 8 });
    expect(violations).toEqual([]);
  });
});
