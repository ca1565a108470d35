// Tests an Mst collection that is driven only by its spec. Throughout, no pod or claim may be
// deleted while the committed generation still names its member, even as one that is handing over.
import { describe, expect, it } from "@jest/globals";

import { KINDS } from "#controllers/runtime/index.ts";

import { all } from "../world/look.ts";
import { PARTITIONS, runNotes, type Notes } from "../world/notes.ts";

const run = (seed: number, script: (notes: Notes) => Promise<void>): Promise<void> =>
  runNotes({ seed, shape: { shardType: "Mst", replicas: 2 } }, script);

describe("a collection of replicas that merge", () => {
  it("leaves nodes that are to go: what they have first, then the pod, then its claim", async () => {
    await run(1, async (notes) => {
      notes.apply({ nodes: 2 });
      await notes.pass(180_000);
      expect(notes.pods()).toHaveLength(2);
      expect(notes.claims()).toBe(2);
      expect(notes.told("Ready")).toBe("True Available");
      expect(notes.told("FullyReplicated")).toBe("True Available");
      expect(notes.holders()).toEqual([PARTITIONS, PARTITIONS]);
    });
  });

  it("keeps the pod of a member that cannot hand over, and says why", async () => {
    await run(2, async (notes) => {
      const { world } = notes;
      const pods = all(world.sim.server, KINDS.Pod);
      const last = pods.find(({ metadata }) => metadata.name.endsWith("-2"));
      const address = `${last?.status?.podIP ?? ""}:8082`;
      world.fleet.unreachable.add(address);
      world.fleet.changed(address);
      await notes.pass(5_000);
      notes.apply({ nodes: 2 });
      await notes.pass(60_000);
      expect(notes.pods()).toHaveLength(3);
      expect(notes.told("Reconciling")).toBe("True Draining");
      const text = JSON.stringify(notes.live.status?.conditions);
      expect(text).toMatch(
        /member 2 is being removed: it holds \d partitions, and does not answer/,
      );
      expect(text).toContain("oaas.io/accept-data-loss=inc-");
      world.fleet.unreachable.delete(address);
      world.fleet.changed(address);
      await notes.pass(180_000);
      expect(notes.pods()).toHaveLength(2);
      expect(notes.told("FullyReplicated")).toBe("True Available");
    });
  });

  it("takes replicas away and gives them back", async () => {
    await run(3, async (notes) => {
      notes.apply({ replicas: 1 });
      await notes.pass(60_000);
      expect(notes.told("FullyReplicated")).toBe("True Available");
      expect(notes.holders().reduce((sum, count) => sum + count)).toBe(PARTITIONS);
      notes.apply({ replicas: 3 });
      await notes.pass(60_000);
      expect(notes.holders()).toEqual([PARTITIONS, PARTITIONS, PARTITIONS]);
    });
  });
});
