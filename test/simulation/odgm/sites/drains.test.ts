// All sites evict their member at about the same time, while clients write.
import { describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { Grid, type GridStage } from "../grid/grid.ts";
import type { Machine } from "../grid/machine.ts";
import { tuningOf } from "../grid/run.ts";
import { Recorder } from "../recorder.ts";
import { expectWrites } from "./outage.ts";
import { SiteMap } from "./site-map.ts";

const TIMEOUT_MS = 120_000;
const WAIT_MS = 60_000;
/** Longer than writes may pause, so that two absent members of three would show. */
const AWAY_MS = 6_000;

async function evict(stage: GridStage, machine: Machine, ends: string[]): Promise<void> {
  const host = machine.process?.host;
  const end = await host?.departure.wait(WAIT_MS, () => host.resign(WAIT_MS));
  machine.keepDown(true);
  machine.end("kill");
  stage.world.after(AWAY_MS, () => {
    machine.keepDown(false);
    ends.push(end ?? "not running");
  });
}

async function drainAll(stage: GridStage, map: SiteMap, ends: string[]): Promise<void> {
  const { world, rng } = stage;
  await expectWrites(stage, map);
  for (const machine of stage.machines()) {
    world.after(rng.next() * map.roundTripMs, () => void evict(stage, machine, ends));
  }
  const endMs = world.nowMs + WAIT_MS;
  while (ends.length < map.count && world.nowMs < endMs) {
    await world.pass(500);
    await expectWrites(stage, map);
  }
}

describe("drains in all sites at once", () => {
  it.each([1, 2, 3])(
    "move every member while writes go on, seed %d",
    async (seed) => {
      const usual = tuningOf(seed, undefined);
      const map = new SiteMap(usual.replicas, seededRng(seed));
      const clients = { ...usual.clients, thinkMs: 1_000 };
      const { count } = map;
      const tuning = { ...usual, machines: count, sites: count, faultMs: 0, oldShare: 0, clients };
      const grid = new Grid(seed, tuning, new Recorder({ keepsAll: false }));
      const ends: string[] = [];
      await grid.run({
        prepare: ({ network }) => void (network.geography = map),
        tell: (stage) => drainAll(stage, map, ends),
      });
      expect(grid.violations).toEqual([]);
      expect(ends).toEqual(Array.from({ length: count }, () => "spared"));
    },
    TIMEOUT_MS,
  );
});
