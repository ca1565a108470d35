// A Basic collection becomes Raft by one edit of its spec, while its pods are deleted or outdated.
import { expect, it } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { KINDS } from "#controllers/runtime/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";
import { checkSpec, checkTransition } from "#workloads/core/grid/meta/index.ts";

import { INVARIANTS } from "../invariants/index.ts";
import { oaasSimulation } from "../oaas.ts";
import { PARTITIONS, runNotes } from "../world/notes.ts";
import { applyShop, collectionOf, served, told, type Classes } from "../world/shop.ts";

it.each([1, 2, 3, 4])("converts every partition and adds replicas, seed %d", async (seed) => {
  await runNotes({ seed, shape: { nodes: 1 } }, async (notes) => {
    const { fleet, sim, users } = notes.world;
    let current: CollectionSpec | undefined = [...fleet.stores.values()][0]?.served;
    const refusals: unknown[] = [];
    fleet.witness((deed) => {
      if (deed.kind !== "committed") return;
      refusals.push(checkSpec(deed.spec) ?? (current && checkTransition(current, deed.spec)));
      current = deed.spec;
    });
    const image = seed % 2 === 0 ? { image: "example.com/odgm:2" } : {};
    notes.apply({ shardType: "Raft", replicas: 3, nodes: 3, ...image });
    const marks = (): number =>
      current?.partitions.filter(({ founders }) => founders.length > 0).length ?? 0;
    for (let passedMs = 0; marks() < seed && passedMs < 300_000; passedMs += 100) {
      await sim.clock.advance(100);
    }
    expect(current?.shardType).toBe("Basic");
    expect(notes.told("Converting")).toBe("True Converting");
    expect(notes.told("FullyReplicated")).toBe("False Converting");
    users.killPod();

    await notes.pass(240_000);
    expect(refusals.filter((refusal) => refusal !== undefined)).toEqual([]);
    expect(notes.told("Converting")).toBe("absent ");
    expect(notes.told("FullyReplicated")).toBe("True Available");
    expect(notes.holders()).toEqual([PARTITIONS, PARTITIONS, PARTITIONS]);
    const reasons = sim.server.readAll(KINDS.Event).map(({ reason }) => reason);
    expect(reasons).toEqual(expect.arrayContaining(["Converting", "Converted"]));
  });
});

const BASIC: Classes = { A: { partitions: 3 }, B: {} };

it.each<[string, Classes, RegExp]>([
  ["removed", BASIC, /^absent/],
  ["replaced by Basic", { A: { shardType: "Basic" }, B: {} }, /^True Invalid .*set Raft/],
])(
  "converts all classes of a grid although the edit is %s midway",
  async (_, reverted, stalled) => {
    const { violations } = await simulate(
      oaasSimulation({
        seed: 1,
        // The children of a refused package go on changing here.
        invariants: INVARIANTS.filter(({ name }) => name !== "refused-untouched"),
        async script(world) {
          const { clock } = world.sim;
          const classes = () => served(world)?.grid?.classes.map(({ spec }) => spec) ?? [];
          const isMarked = (): boolean => classes()[0]?.partitions[0]?.founders.length === 1;
          applyShop(world, BASIC);
          await clock.advance(60_000);
          applyShop(world, { ...BASIC, B: { shardType: "Raft", replicas: 3 } });
          for (let passedMs = 0; !isMarked() && passedMs < 120_000; passedMs += 100) {
            await clock.advance(100);
          }
          await clock.advance(1_000);
          expect(told(world, "Converting", "A")).toMatch(/^True Converting 0 of 3/);
          expect(told(world, "Reconciling", "grid")).toMatch(/^True Converting class shop/);

          applyShop(world, reverted);
          await clock.advance(120_000);
          expect(told(world, "Stalled")).toMatch(stalled);
          expect(classes().map((spec) => spec?.shardType)).toEqual(["Raft", "Raft"]);
          for (const name of ["A", "B"]) {
            expect(collectionOf(world, name)?.status?.copies).toBe("3/3");
          }
          applyShop(world, { ...BASIC, B: { shardType: "Raft" } });
          await clock.advance(60_000);
          expect(told(world, "Ready")).toMatch(/^True/);
        },
      }),
    );
    expect(violations).toEqual([]);
  },
);
