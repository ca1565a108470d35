// Tests snapshots that are delayed by an older target or by a write-back that never ends.
import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { Dice } from "#controllers/runtime/testing/index.ts";
import { BEFORE_SNAPSHOT_MS, SnapshotTaker } from "#workloads/rawstor/volume/snapshot-taker.ts";

import { SnapshotWorld } from "./world.ts";

function start() {
  const world = new SnapshotWorld(new Dice(1), {
    layout: undefined,
    copies: 2,
    sizeBytes: 4 << 20,
  });
  const [stripe] = world.stripes;
  const pass = (delayMs: number) => world.time.run(world.time.nowMs + delayMs);
  const open = async () => {
    const opening = world.open("node-x");
    await pass(10_000);
    return (await opening).opened;
  };
  return { world, stripe, pass, open, entry: () => snapshotOf(stripe.maps.spec, "s") };
}

it("names an older target, keeps its copy current, and lets the request be deleted", async () => {
  const { world, stripe, pass, open, entry } = start();
  stripe.target("b0").hasLayers = false;
  await open();
  world.requestSnapshot("s");
  await pass(10_000);
  const failure = "b0: the target cannot store snapshots: upgrade it";
  expect(entry()).toMatchObject({ state: "Pending", failure });
  expect(stripe.maps.spec.copies.map(({ state }) => state)).toEqual(["Current", "Current"]);
  world.deleteSnapshot("s");
  await pass(10_000);
  expect(entry()).toBeUndefined();
});

it("a copy on an older target does not become current without the snapshots", async () => {
  const { world, stripe, pass, open } = start();
  await open();
  world.requestSnapshot("s");
  await pass(10_000);
  stripe.target("c0").hasLayers = false;
  stripe.maps.change({ kind: "add", copy: { target: "c0", address: "c0" } });
  await pass(60_000);
  expect(stripe.maps.spec.copies.at(-1)).toMatchObject({ target: "c0", state: "Syncing" });
  expect(world.violations).toEqual([]);
});

it("keeps the epoch while a target lacks room, and takes the snapshot once it has", async () => {
  const { world, stripe, pass, open, entry } = start();
  await open();
  stripe.target("b0").isFull = true;
  world.requestSnapshot("s");
  await pass(10_000);
  const { epoch } = stripe.maps.spec;
  await pass(600_000);
  expect([entry()?.state, stripe.maps.spec.epoch]).toEqual(["Pending", epoch]);
  stripe.target("b0").isFull = false;
  await pass(70_000);
  expect(entry()?.state).toBe("Ready");
});

it("stops waiting for a write-back that never ends", async () => {
  const { world, pass, open, entry } = start();
  const layers = (await open())?.stripes[0].layers;
  assert(layers !== undefined, "the volume is open");
  const taker = new SnapshotTaker({
    stripes: [layers],
    time: {
      nowMs: () => world.time.nowMs,
      schedule: (delayMs, run) => world.time.after(delayMs, run),
    },
    holder: "h",
    beforeSnapshot: () => new Promise(() => undefined),
  });
  world.requestSnapshot("s");
  await pass(BEFORE_SNAPSHOT_MS - 1_000);
  expect(entry()?.state).toBe("Pending");
  await pass(10_000);
  expect(entry()?.state).toBe("Ready");
  expect(taker.isDone).toBe(true);
});
