// Rebuilds on slow disks and large volumes. All times are virtual.
import { describe, expect, it, jest } from "@jest/globals";

import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { readyLayers } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { Throttle } from "#workloads/rawstor/volume/throttle.ts";

import { SimTime } from "../sim-time.ts";
import { watchEvictions } from "../evictions.ts";
import { Script } from "./script.ts";

const MIB = 1 << 20;
const TIB = 2 ** 40;
const REGION_BLOCKS = 512;
const LONG_MS = 120_000;

/** An open volume with two copies on a0 and b0, and the free target c0. */
async function start(sizeBytes = 4 * MIB, copies = 2) {
  const script = new Script(1, copies, 1, sizeBytes);
  const { first, world } = script;
  await script.open();
  const [a, c] = [first.target("a0"), first.target("c0")];
  const isRebuilt = (): boolean => script.copyStateOf("c0") === "Current";
  return {
    script,
    first,
    a,
    c,
    isRebuilt,
    scatter: async (count: number, stepBlocks: number): Promise<void> => {
      for (let at = 0; at < count; at += 1) await script.write(at * stepBlocks);
    },
    slowDown: (accessMs: number): void => {
      for (const target of first.targets) target.accessMs = accessMs;
    },
    setRate: (bytesPerSecond: number) => first.maps.change({ kind: "healing", bytesPerSecond }),
    /** Adds a copy on c0, and returns how long it took to become current. */
    rebuild: async (): Promise<number> => {
      const startMs = world.time.nowMs;
      script.addCopy();
      await script.until(isRebuilt);
      return world.time.nowMs - startMs;
    },
  };
}

describe("on a slow disk", () => {
  it("a request that times out evicts no copy, and the rebuild ends", async () => {
    const { script, first, scatter, slowDown, rebuild } = await start(16 * MIB);
    await scatter(8, REGION_BLOCKS);
    const evictions = watchEvictions(first);
    slowDown(400);
    await rebuild();
    expect(evictions).toEqual([]);
    expect(await script.faults()).toEqual([]);
  });

  it("a source that is gone is still left out", async () => {
    const { script, a, scatter, setRate, isRebuilt } = await start(16 * MIB);
    await scatter(8, REGION_BLOCKS);
    await script.snapshot("s");
    setRate(4096);
    script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Syncing");
    a.crash(1e9, false);
    await script.until(isRebuilt);
    expect(script.copyStateOf("a0")).toBe("Out");
  });

  it("a rebuild turns to another source if one is too slow", async () => {
    const { script, a, rebuild } = await start();
    await script.write(0);
    a.accessMs = 1_000;
    await rebuild();
    expect(script.copyStateOf("a0")).toBe("Current");
  });

  it.each([
    ["present", true],
    ["older", false],
  ])(
    "no request makes a target of the %s release read many pages",
    async (_release, hasDataRegions) => {
      const { script, first, scatter, slowDown, rebuild } = await start(256 * MIB);
      for (const target of first.targets) target.hasDataRegions = hasDataRegions;
      await script.snapshot("s");
      await scatter(128, REGION_BLOCKS);
      slowDown(10);
      await rebuild();
      for (const { accesses } of first.targets) expect(accesses.mostAtOnce).toBeLessThan(100);
      expect(await script.faults()).toEqual([]);
    },
    LONG_MS,
  );

  it(
    "scattered blocks of the live object and of a layer are copied side by side",
    async () => {
      const { script, scatter, slowDown, rebuild } = await start();
      await script.snapshot("s");
      await scatter(400, 2);
      slowDown(10);
      // One after another, 800 reads and 800 fills would take 16 seconds.
      expect(await rebuild()).toBeLessThan(3_000);
      expect(await script.faults()).toEqual([]);
    },
    LONG_MS,
  );

  it("a rebuild keeps the queue of the disk short for its users", async () => {
    const time = new SimTime();
    const schedule = (delayMs: number, run: () => void) => time.after(delayMs, run);
    const throttle = new Throttle({ time: { nowMs: () => time.nowMs, schedule } });
    let [idleAtMs, longestMs] = [0, 0];
    const access = (): Promise<void> => {
      idleAtMs = Math.max(idleAtMs, time.nowMs) + 20;
      longestMs = Math.max(longestMs, idleAtMs - time.nowMs);
      return time.sleep(idleAtMs - time.nowMs);
    };
    const all = Promise.all(
      Array.from({ length: 500 }, () => throttle.run({}, access, () => true)),
    );
    await time.run(10_000);
    await all;
    expect(longestMs).toBeLessThan(500);
  });
});

describe("a rebuild", () => {
  it(
    "of a sparse terabyte costs what the volume holds",
    async () => {
      const { script, a, c, scatter, rebuild } = await start(TIB);
      const stepBlocks = TIB / 4096 / 64;
      await scatter(32, 2 * stepBlocks);
      await script.snapshot("s");
      await scatter(64, stepBlocks);
      const before = a.accesses.count;
      await rebuild();
      expect(a.accesses.count - before).toBeLessThan(1_000);
      expect(c.disk.blocks).toHaveLength(64);
      script.world.judge.verify(script.first);
      expect(script.world.violations).toEqual([]);
    },
    LONG_MS,
  );

  it("does not compare the regions that users first write while it runs", async () => {
    const { script, a, c, scatter, setRate, isRebuilt } = await start(1024 * MIB);
    await scatter(100, 2 * REGION_BLOCKS);
    setRate(16_384);
    script.addCopy();
    await script.until(() => c.disk.blocks.length > 0);
    const asked = jest.spyOn(a.disk, "checksums");
    await script.write(400 * REGION_BLOCKS);
    await script.until(isRebuilt);
    expect(asked.mock.calls.filter(([offset]) => offset >= 800 * MIB)).toEqual([]);
    expect(c.disk.blocks).toHaveLength(101);
  });

  it("clears old data where the source has a hole", async () => {
    const { script, c, rebuild } = await start(64 * MIB);
    c.disk.sizeBytes = 64 * MIB;
    c.disk.write(40 * MIB, new Uint8Array(4096).fill(7));
    await rebuild();
    expect(await script.faults()).toEqual([]);
  });

  it(
    "syncs the new copy at checkpoints",
    async () => {
      const { script, c, scatter, isRebuilt } = await start(8 * MIB);
      await scatter(700, 2);
      script.addCopy();
      let mostBytes = 0;
      await script.until(() => {
        mostBytes = Math.max(mostBytes, c.disk.unflushedBytes);
        return isRebuilt();
      });
      expect(mostBytes).toBeLessThan(400 * 4096);
    },
    LONG_MS,
  );

  it("keeps to the rate of the map, which may change while it runs", async () => {
    const { script, c, scatter, setRate, isRebuilt } = await start();
    await scatter(100, 2);
    setRate(4096);
    script.addCopy();
    await script.until(() => c.disk.blocks.length > 0);
    await script.pass(10_000);
    expect(c.disk.blocks.length).toBeGreaterThanOrEqual(10);
    expect(c.disk.blocks.length).toBeLessThanOrEqual(12);
    setRate(MIB);
    await script.pass(2_000);
    expect(isRebuilt()).toBe(true);
  });

  it("holds up neither growth nor the repair of a damaged block", async () => {
    const { script, first, a, scatter, setRate, isRebuilt } = await start();
    await scatter(100, 2);
    setRate(4096);
    script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Syncing");
    a.disk.damaged.add(0);
    await script.grow(MIB);
    await script.write(first.maps.spec.sizeBytes / 4096 - 1);
    await script.until(() => a.disk.damaged.size === 0);
    expect([first.maps.spec.sizeBytes, isRebuilt()]).toEqual([5 * MIB, false]);
    expect(await script.faults()).toEqual([]);
  });

  it.each([
    ["holes", false],
    ["changed regions", true],
  ])("does not take the %s of a source that has lost writes", async (_answer, isReturning) => {
    const { script, first, a, c, isRebuilt } = await start(64 * MIB, isReturning ? 3 : 2);
    const { time } = script.world;
    const offset = 40 * MIB;
    await script.write(0);
    if (isReturning) {
      await script.until(() => c.disk.marks.checkpoints.length > 0);
      c.crash(20_000, false);
      await script.write(0);
    } else script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Syncing");
    c.stalledUntilMs = time.nowMs + 500;
    await script.write(1);
    const marks = a.disk.marks.clone();
    await script.write(offset / 4096);
    await script.until(() => c.fill !== undefined);
    // The write and its mark are lost, and a0 stays in the map while the rebuild asks it.
    c.stalledUntilMs = time.nowMs + 1_000;
    first.maps.awayUntilMs = time.nowMs + 5_000;
    a.disk.discard(offset, 4096);
    a.disk.flush();
    a.disk.marks = marks;
    a.crash(10, true);
    await script.write(2);
    await script.until(isRebuilt);
    expect(c.disk.checksums(offset, 4096)).toEqual(first.target("b0").disk.checksums(offset, 4096));
  });

  it("starts again when the only source has lost writes that the new copy has", async () => {
    const { script, first, a, c, scatter, setRate, isRebuilt } = await start(4 * MIB, 1);
    await scatter(30, 2);
    setRate(4096);
    script.addCopy();
    await script.until(() => c.disk.blocks.length > 0);
    const device = script.world.users[0]?.opened?.device;
    const write = (block: number) => device?.write(block * 4096, new Uint8Array(4096).fill(7));
    await Promise.all([write(600), script.pass(100)]);
    a.disk.wipeUnflushed();
    a.crash(100, true);
    await Promise.all([write(601), script.pass(3_000)]);
    await script.until(isRebuilt);
    const { sizeBytes } = first.maps.spec;
    expect(c.disk.checksums(0, sizeBytes)).toEqual(a.disk.checksums(0, sizeBytes));
  });
});

describe("a syncing copy", () => {
  /** The live object of c0 is filled, and its first layer is being filled slowly. */
  async function whileLayerIsFilled() {
    const bed = await start();
    const { script, c, scatter, setRate } = bed;
    await script.snapshot("old");
    await scatter(20, 2);
    setRate(4096);
    script.addCopy();
    await script.until(() => c.disk.chain.layers.length > 0);
    return bed;
  }

  it("catches up with snapshots that rotate faster than it can copy one", async () => {
    const { script, first, scatter, isRebuilt } = await whileLayerIsFilled();
    for (let count = 0; count < 12 && !isRebuilt(); count += 1) {
      await script.snapshot(`s${count}`);
      await scatter(20, 2);
      const [oldest, ...kept] = first.maps.spec.snapshots ?? [];
      if (oldest !== undefined && kept.length >= 3) await script.delete(oldest.id);
    }
    expect(copiesIn(first.maps.spec, "Current")).toHaveLength(3);
    expect(await script.faults()).toEqual([]);
  });

  it("gets no layer before its live object is filled", async () => {
    const { script, c, scatter, setRate } = await start();
    await scatter(20, 2);
    setRate(4096);
    script.addCopy();
    await script.until(() => c.disk.blocks.length > 0);
    await script.snapshot("s");
    expect(c.disk.chain.layers).toEqual([]);
    expect(await script.faults()).toEqual([]);
  });

  it("that refuses a layer does not fail the snapshot, and gets it later", async () => {
    const { script, first, c } = await whileLayerIsFilled();
    c.isFull = true;
    await script.snapshot("s");
    const name = readyLayers(first.maps.spec).at(-1) ?? "";
    expect(c.disk.chain.find(name)).toBeUndefined();
    c.isFull = false;
    expect(await script.faults()).toEqual([]);
  });

  it("drops the layer of a deleted snapshot at once", async () => {
    const { script, first, c, isRebuilt } = await whileLayerIsFilled();
    await script.snapshot("s");
    const name = readyLayers(first.maps.spec).at(-1) ?? "";
    expect(c.disk.chain.find(name)?.state).toBe("complete");
    await script.delete("s");
    expect([c.disk.chain.find(name), isRebuilt()]).toEqual([undefined, false]);
  });
});
