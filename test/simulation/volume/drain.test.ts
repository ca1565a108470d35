// A copy moves to another target while the volume is in use. mds releases and forgets the old copy
// as soon as the map has it out, which may be before the client has the answer to its own change.
import { describe, expect, it } from "@jest/globals";

import { Dice } from "#controllers/runtime/testing/index.ts";
import type { RedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";

import { opened, page, soon, worldWithCopies } from "./script.ts";
import type { VolumeWorld } from "./world.ts";

const SEEDS = 20;

/** Replaces the copy on a by one on c, and runs until the map has a out. */
async function drain({ maps, time }: VolumeWorld): Promise<void> {
  const stateOf = (name: string) => maps.spec.copies.find(({ target }) => target === name)?.state;
  maps.change({ kind: "add", copy: { target: "c", address: "c" } });
  await time.run(time.nowMs + 60_000, () => stateOf("c") === "Current");
  await time.run(time.nowMs + 100);
  maps.change({ kind: "retire", target: "a" });
  await time.run(time.nowMs + 60_000, () => stateOf("a") === "Out");
  expect(stateOf("a")).toBe("Out");
}

/** The steps of mds: it installs the next epoch, removes the object, and forgets the copy. */
function release({ maps, targets: [old], time }: VolumeWorld, stepMs: number): void {
  if (old === undefined) throw new Error("no target");
  old.disk.epoch += 1;
  time.after(stepMs, () => old.disk.wipe());
  time.after(2 * stepMs, () => void maps.change({ kind: "forget", target: "a" }));
}

async function expectServing(world: VolumeWorld, volume: RedundantVolume): Promise<void> {
  await soon(world, volume.write(0, page(7)));
  await world.time.run(world.time.nowMs + 30_000);
  expect(await soon(world, volume.read(0, 4096))).toEqual(page(7));
  expect(volume.health).toEqual({ kind: "serving" });
  expect(world.maps.spec.copies.map(({ target }) => target)).toEqual(["b", "c"]);
  expect(world.targets.slice(1).map(({ disk }) => disk.epoch)).toEqual([
    world.maps.spec.epoch,
    world.maps.spec.epoch,
  ]);
  expect(world.wholeness()).toEqual([]);
}

describe.each([false, true])("a drained copy (older mds: %p)", (isOlder) => {
  async function start() {
    const world = worldWithCopies(2, Infinity);
    world.maps.refusesForgotten = isOlder;
    return { world, volume: await opened(world) };
  }

  it("is forgotten while the client installs the next epoch", async () => {
    const { world, volume } = await start();
    await drain(world);
    for (const target of world.targets) target.stalledUntilMs = world.time.nowMs + 500;
    await world.time.run(world.time.nowMs + 50);
    release(world, 10);
    await expectServing(world, volume);
  });

  it.each([0, 100, 5_000])("is released in steps of %d ms while mds is away", async (stepMs) => {
    const { world, volume } = await start();
    await drain(world);
    world.maps.awayUntilMs = world.time.nowMs + 2_000;
    release(world, stepMs);
    await expectServing(world, volume);
  });

  it("fails no request at any timing of mds and the targets", async () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const dice = new Dice(seed);
      const { world, volume } = await start();
      const { time, maps, targets, users } = world;
      for (const target of targets) target.delayMs = dice.pick([0, 20, 200]);
      await drain(world);
      maps.awayUntilMs = time.nowMs + dice.pick([0, 300, 8_000]);
      time.after(dice.int(0, 100), () => release(world, dice.int(0, 300)));
      if (dice.chance(0.3)) dice.pick(targets).crash(dice.int(10, 5_000), false);
      for (let count = 0; count < 20; count += 1) {
        for (const user of users) time.after(dice.int(0, 800), () => void world.request(user));
      }
      await time.run(time.nowMs + 60_000);
      const failures = world.lines.filter((line) => line.includes("fails"));
      const faults = [...failures, ...world.violations, ...world.hanging(), ...world.wholeness()];
      expect({ seed, faults, ...volume.health }).toEqual({ seed, faults: [], kind: "serving" });
    }
  }, 60_000);

  it("does not hide another client while mds is away", async () => {
    const { world, volume } = await start();
    await drain(world);
    world.maps.cut.add("node-x");
    release(world, 100);
    await opened(world, "node-y");
    const startMs = world.time.nowMs;
    await expect(soon(world, volume.write(0, page(7)))).rejects.toMatchObject({
      code: "RAWSTOR_FENCED",
    });
    expect(world.time.nowMs - startMs).toBeLessThan(100);
  });
});

it("a rebuild that finds no differences still reports its progress", async () => {
  const world = worldWithCopies(2, Infinity);
  const sizeBytes = 192 << 20;
  world.maps.spec = { ...world.maps.spec, sizeBytes };
  for (const { disk } of world.targets.slice(0, 2)) disk.sizeBytes = sizeBytes;
  for (const target of world.targets) target.hasDataRegions = false;
  const reported: number[] = [];
  world.maps.onProgress = (doneBytes) => void reported.push(doneBytes);
  await opened(world);
  await drain(world);
  expect(reported[0]).toBeLessThan(sizeBytes);
});

it("a sealed volume moves with every write that its cut-off writer has completed", async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const dice = new Dice(seed);
    const world = worldWithCopies(2);
    const { time, maps, targets } = world;
    maps.spec = { ...maps.spec, features: ["immutable"] };
    for (const target of targets) target.delayMs = dice.pick([0, 20, 200]);
    const writer = await opened(world);
    maps.cut.add("node-x");
    const completed: number[] = [];
    const appending = (async () => {
      for (let block = 0; ; block += 1) {
        await writer.write(block * 4096, page(1 + (block % 255)), { sync: true });
        completed.push(block);
        await time.sleep(dice.int(50, 500));
      }
    })().catch((cause: unknown) => cause);
    await time.run(time.nowMs + dice.int(2_000, 4_000));
    maps.change({ kind: "seal" });
    time.after(dice.int(0, 20_000), () => void maps.cut.delete("node-x"));
    await time.run(time.nowMs + dice.int(0, 5_000));
    await soon(world, world.open("mds", undefined, true));
    await drain(world);
    expect(await soon(world, appending)).toMatchObject({ code: "RAWSTOR_FENCED" });
    const repairer = world.users.at(-1)?.volume as RedundantVolume;
    for (const block of completed) {
      const [first] = await soon(world, repairer.read(block * 4096, 4096));
      expect({ seed, block, first }).toEqual({ seed, block, first: 1 + (block % 255) });
    }
    expect([completed.length > 0, world.wholeness()]).toEqual([true, []]);
  }
}, 60_000);
