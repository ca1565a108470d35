// A Basic collection becomes Raft by one edit of its spec, while its pods are deleted or outdated.
import { expect, it } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { KINDS } from "#controllers/runtime/index.ts";
import { checkSpec, checkTransition } from "#workloads/core/grid/meta/index.ts";

import { PARTITIONS, runNotes } from "../world/notes.ts";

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
