import { describe, expect, it } from "@jest/globals";

import { ANNOTATIONS } from "#api/meta/index.ts";

import { GoalsWorld } from "../../testing/goals-world.ts";
import { DATA_NAME, encodeRecord } from "./raised.ts";

function worldOf(partitions: number, planned?: string): GoalsWorld {
  const world = new GoalsWorld({
    functions: [{ name: "work", provision: { deployment: { image: "work:1" } } }],
    addons: ["Odgm"],
    templateHint: "Cloud",
    requirements: { throughputRps: 3_000 },
    collection: { partitions },
  });
  const annotations = planned === undefined ? {} : { [ANNOTATIONS.plannedPartitions]: planned };
  world.runtime = { ...world.runtime, metadata: { ...world.runtime.metadata, annotations } };
  return world;
}

describe("the data pods of planned partitions, without a reserve", () => {
  it("stay the same when the record restores the partitions", () => {
    const world = worldOf(1);
    const entry = { name: DATA_NAME, dimension: "Partitions", target: 8 } as const;
    world.seen = { goalsRecord: encodeRecord([entry]) };
    expect(world.run(2, "idle").collection?.spec).toMatchObject({ partitions: 8, nodes: 1 });
  });

  it.each([
    ["true", 1],
    [undefined, 3],
  ])("stay the same when the goal is removed (planned: %s)", (planned, nodes) => {
    const world = worldOf(8, planned).run(2, "idle");
    world.edit({ requirements: { latencyMs: 500 } });
    expect(world.run(1, "idle").collection?.spec).toMatchObject({ partitions: 8, nodes });
  });

  it("are not lowered for a running deployment", () => {
    const world = worldOf(8).run(2, "idle");
    const annotations = { [ANNOTATIONS.plannedPartitions]: "true" };
    world.runtime = { ...world.runtime, metadata: { ...world.runtime.metadata, annotations } };
    world.edit({ requirements: { latencyMs: 500 } });
    expect(world.run(1, "idle").collection?.spec.nodes).toBe(3);
  });
});
