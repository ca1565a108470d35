// Tests collections that keep their data in pod memory. After the loss of any pods, the collection
// serves again without manual action.
import { describe, expect, it } from "@jest/globals";

import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { KINDS, keyOf } from "#controllers/runtime/index.ts";

import { all } from "../world/look.ts";
import { runNotes } from "../world/notes.ts";

const BASIC: Partial<OdgmCollectionSpec> = {
  resolvedClass: { persistent: false },
  storage: { provider: "Memory" },
};
const MST: Partial<OdgmCollectionSpec> = { ...BASIC, shardType: "Mst", replicas: 2 };

describe.each([
  ["Basic", BASIC],
  ["Mst", MST],
])("%s data in memory", (_name, shape) => {
  it.each([[[0]], [[2]], [[0, 1]], [[1, 2]], [[0, 1, 2]]])(
    "serves again by itself when the pods %p go",
    async (gone) => {
      await runNotes({ seed: 1, shape }, async (notes) => {
        const { sim, cluster } = notes.world;
        expect(notes.claims()).toBe(0);
        for (const pod of all(sim.server, KINDS.Pod)) {
          if (gone.some((ordinal) => pod.metadata.name.endsWith(`-${ordinal}`))) {
            cluster.killPod(keyOf(pod));
          }
        }
        const said: string[] = [];
        for (let look = 0; look < 120; look += 1) {
          await notes.pass(500);
          said.push(JSON.stringify(notes.live.status?.conditions));
        }
        expect(said.join()).toContain("in memory they begin empty");
        expect(said.join()).not.toContain("Stalled");
        expect(notes.told("Ready")).toBe("True Available");
        expect(notes.told("FullyReplicated")).toBe("True Available");
      });
    },
  );

  it("comes back from rest with fewer nodes", async () => {
    await runNotes({ seed: 2, shape }, async (notes) => {
      notes.apply({ nodes: 0 });
      await notes.pass(30_000);
      expect(notes.pods()).toEqual([]);
      notes.apply({ nodes: 2 });
      await notes.pass(60_000);
      expect(notes.pods()).toHaveLength(2);
      expect(notes.told("FullyReplicated")).toBe("True Available");
    });
  });
});

it("a member that was to hand over and began empty instead goes all the same", async () => {
  await runNotes({ seed: 3, shape: MST }, async (notes) => {
    const { sim, cluster } = notes.world;
    notes.apply({ nodes: 2 });
    const last = all(sim.server, KINDS.Pod).find(({ metadata }) => metadata.name.endsWith("-2"));
    if (last === undefined) throw new Error("there is no member 2");
    cluster.killPod(keyOf(last));
    await notes.pass(120_000);
    expect(notes.pods()).toHaveLength(2);
    expect(notes.told("FullyReplicated")).toBe("True Available");
  });
});
