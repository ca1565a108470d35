// Tests the cost of a resync and the regions that it may skip, on a volume of a terabyte.
import { describe, expect, it } from "@jest/globals";

import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import { CLEAN_INTERVAL_MS } from "#workloads/rawstor/volume/dirty-cleaner.ts";
import type { RedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";

import { opened, page, soon, worldWithCopies } from "./script.ts";
import type { SimTarget } from "./sim-target.ts";
import type { VolumeWorld } from "./world.ts";

const TIB = 2 ** 40;
/** A volume size that is small enough to compare in full within a test. */
const SMALL_BYTES = 128 * REGION_BYTES;
const at = (region: number): number => region * REGION_BYTES;

async function start(sizeBytes = TIB, copies = 2) {
  const world = worldWithCopies(copies);
  world.maps.spec = { ...world.maps.spec, sizeBytes };
  for (const { disk } of world.targets.slice(0, copies)) disk.sizeBytes = sizeBytes;
  const [a, b, c] = world.targets as [SimTarget, SimTarget, SimTarget];
  const volume = await opened(world);
  await idle(world);
  return { world, volume, a, b, c };
}

/** Lets the client clear all marks. */
function idle({ time }: VolumeWorld): Promise<unknown> {
  return time.run(time.nowMs + 4 * CLEAN_INTERVAL_MS);
}

function write(world: VolumeWorld, volume: RedundantVolume, region: number, value: number) {
  return soon(world, volume.write(at(region), page(value)));
}

function killClient(world: VolumeWorld): void {
  for (const user of [...world.users]) world.kill(user);
}

function states({ maps }: VolumeWorld): readonly string[] {
  return maps.spec.copies.map(({ state }) => state);
}

function byteOf({ disk }: SimTarget, region: number): number {
  return disk.grain(at(region) / 4096).data?.[0] ?? 0;
}

/** Counts the regions whose checksums a target is asked for. */
function countCompared({ disk }: SimTarget): { regions: number } {
  const count = { regions: 0 };
  const checksums = disk.checksums.bind(disk);
  disk.checksums = (offset, lengthBytes) => {
    count.regions += lengthBytes / REGION_BYTES;
    return checksums(offset, lengthBytes);
  };
  return count;
}

/** Creates the state left by a client that died after its writes had reached only one replica. */
function interruptWrites(target: SimTarget, regions: readonly number[], value: number): void {
  for (const region of regions) {
    target.disk.mark(at(region), 4096);
    target.disk.write(at(region), page(value));
  }
}

function regionsUpTo(count: number, step = 1): readonly number[] {
  return Array.from({ length: count }, (_, index) => index * step);
}

describe("a returning replica", () => {
  it("is compared only where it missed writes, after a power loss and by another client", async () => {
    const { world, volume, a, b } = await start(SMALL_BYTES);
    for (const region of regionsUpTo(100)) await write(world, volume, region, 1);
    await idle(world);
    await write(world, volume, 7, 2);
    a.disk.wipeUnflushed();
    a.crash(90_000, true);
    for (const region of [20, 40, 60]) {
      await write(world, volume, region, 3);
      await idle(world);
    }
    expect(b.disk.marks.regions).toEqual([]);
    await soon(world, volume.close());
    const compared = countCompared(a);
    await soon(world, world.open("node-mds", undefined, true));
    await world.time.run(world.time.nowMs + 120_000, () => states(world)[0] === "Current");
    expect(states(world)).toEqual(["Current", "Current"]);
    expect(compared.regions).toBe(4);
    expect(world.wholeness()).toEqual([]);
  });

  it("is rebuilt soon after a reboot of any length", async () => {
    const { world, volume, a } = await start(SMALL_BYTES);
    for (const downMs of [10_000, 45_000, 90_000, 200_000]) {
      const backAtMs = world.time.nowMs + downMs;
      a.stop(downMs, true);
      await write(world, volume, 1, 1);
      await world.time.run(backAtMs + 5_000);
      expect(states(world)).toEqual(["Current", "Current"]);
    }
  });

  it("loses a write that only it has", async () => {
    const { world, a } = await start(SMALL_BYTES);
    killClient(world);
    interruptWrites(a, [5], 9);
    a.crash(30_000, false);
    await opened(world);
    expect(states(world)).toEqual(["Out", "Current"]);
    await world.time.run(world.time.nowMs + 60_000);
    expect(world.wholeness()).toEqual([]);
    expect(byteOf(a, 5)).toBe(0);
  });

  it("is compared as a whole after its disk was rolled back", async () => {
    const { world, volume, a } = await start(SMALL_BYTES);
    const restore = a.disk.takeImage();
    for (const region of [1, 2, 3]) {
      await write(world, volume, region, 1);
      await idle(world);
    }
    a.stop(10_000, true);
    await write(world, volume, 4, 1);
    restore();
    await world.time.run(world.time.nowMs + 60_000);
    expect(world.wholeness()).toEqual([]);
  });
});

describe("a takeover with many dirty regions", () => {
  const DIRTY = regionsUpTo(500, 1_024);
  const LAST = DIRTY.at(-1) ?? 0;

  async function crashed() {
    const started = await start();
    killClient(started.world);
    interruptWrites(started.b, DIRTY, 9);
    for (const target of started.world.targets) target.delayMs = 100;
    return started;
  }

  it("serves before it compares, and reads the same from either replica", async () => {
    const { world, a, b } = await crashed();
    const compared = countCompared(a);
    const volume = await opened(world, "node-b");
    expect(compared.regions).toBeLessThan(100);
    const [first] = await soon(world, volume.read(at(LAST), 4096));
    b.crash(60_000, false);
    const [second] = await soon(world, volume.read(at(LAST), 4096));
    expect(second).toBe(first);
  });

  it("leaves out a replica whose disk hangs while a read waits for its region", async () => {
    const { world, b } = await crashed();
    const volume = await opened(world);
    b.accessMs = 3_600_000;
    await soon(world, volume.read(at(LAST), 4096));
    expect(states(world).map((state) => state === "Current")).toEqual([true, false]);
  });

  it("makes the replicas equal in the background, and then clears the marks", async () => {
    const { world, a, b } = await crashed();
    const volume = await opened(world);
    expect(volume.isFullyRepaired).toBe(false);
    await world.time.run(world.time.nowMs + 60_000);
    expect(DIRTY.filter((region) => byteOf(a, region) !== byteOf(b, region))).toEqual([]);
    expect([a.disk.marks.regions, b.disk.marks.regions]).toEqual([[], []]);
  });

  it("keeps the marks of the regions that it has not resynced when it closes", async () => {
    const { world, b } = await crashed();
    await soon(world, (await opened(world)).close());
    expect(b.disk.marks.regions).toContain(LAST);
  });

  it("finishes the resync before a snapshot is cut", async () => {
    const { world, a, b } = await crashed();
    await soon(world, (await opened(world)).layers.prepare());
    expect(byteOf(a, LAST)).toBe(byteOf(b, LAST));
  });

  it("finishes the resync before a replica is rebuilt", async () => {
    const { world, volume, a, b, c } = await start(TIB, 3);
    c.stop(2_000, false);
    await write(world, volume, 0, 1);
    killClient(world);
    interruptWrites(b, DIRTY, 9);
    for (const target of [a, b]) target.delayMs = 200;
    await opened(world);
    await world.time.run(world.time.nowMs + 300_000, () => states(world)[2] !== "Out");
    expect(states(world)[2]).not.toBe("Out");
    expect(byteOf(a, LAST)).toBe(byteOf(b, LAST));
  });

  it("does not copy from a replica that lost writes", async () => {
    const { world, volume, a } = await start();
    const regions = regionsUpTo(100, 5_000);
    await soon(world, Promise.all(regions.map((region) => volume.write(at(region), page(7)))));
    killClient(world);
    a.disk.wipeUnflushed();
    a.crash(100, true);
    const next = await opened(world);
    await idle(world);
    for (const region of regions) {
      expect((await soon(world, next.read(at(region), 4096)))[0]).toBe(7);
    }
  });
});

describe("dirty marks", () => {
  it("wait for a target that restarts while the volume is idle", async () => {
    const { world, volume, a } = await start();
    await write(world, volume, 0, 1);
    const { epoch } = world.maps.spec;
    a.stop(2 * CLEAN_INTERVAL_MS, false);
    await idle(world);
    expect([world.maps.spec.epoch, a.disk.marks.regions]).toEqual([epoch, []]);
  });

  it("of a whole terabyte are cleared with one flush and few requests", async () => {
    const { world, volume, a, b } = await start();
    await write(world, volume, 0, 1);
    for (const { disk } of [a, b]) disk.mark(0, TIB);
    const counts = { flushes: 0, cleans: 0 };
    const [flush, clean] = [a.disk.flush.bind(a.disk), a.disk.marks.clean.bind(a.disk.marks)];
    a.disk.flush = () => void ((counts.flushes += 1), flush());
    a.disk.marks.clean = (regions) => void ((counts.cleans += 1), clean(regions));
    await soon(world, volume.close());
    expect(counts).toEqual({ flushes: 1, cleans: 64 });
    expect([a.disk.marks.regions, b.disk.marks.regions]).toEqual([[], []]);
  });

  it("stay on every region with an unflushed write, whenever it meets a pass", async () => {
    const { world, volume, a, b } = await start();
    for (const target of [a, b]) target.delayMs = 1_500;
    const unmarked: number[] = [];
    const clean = a.disk.marks.clean.bind(a.disk.marks);
    a.disk.marks.clean = (regions) => {
      unmarked.push(...regions.filter((region) => a.disk.isUnflushed(at(region) / 4096)));
      clean(regions);
    };
    const keepWriting = async (region: number): Promise<void> => {
      for (let round = 0; round < 8; round += 1) {
        await volume.write(at(region), page(round));
        await world.time.sleep(CLEAN_INTERVAL_MS + region * 170);
      }
    };
    await soon(world, Promise.all(regionsUpTo(40).map(keepWriting)));
    expect(unmarked).toEqual([]);
  });
});
