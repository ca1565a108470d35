// Scripts with unreadable blocks: on different copies, and on all of them.
import { describe, expect, it } from "@jest/globals";

import { UNKNOWN_CHECKSUM, unverified } from "#workloads/core/rawstor/ost/index.ts";
import type { RedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";

import { opened, page, soon, worldWithCopies } from "./script.ts";
import { checksumOf } from "./sim-disk.ts";
import type { SimTarget } from "./sim-target.ts";
import { Script } from "./snapshots/script.ts";
import type { VolumeWorld } from "./world.ts";

const DAMAGED = { code: "RAWSTOR_DAMAGED" };

/** Blocks 0 to 4 hold the values 1 to 5. */
async function written(copies: number) {
  const world = worldWithCopies(copies);
  const volume = await opened(world);
  for (let block = 0; block < 5; block += 1) {
    await soon(world, volume.write(4096 * block, page(block + 1)));
  }
  await soon(world, volume.flush());
  const [a, b, c] = world.targets as readonly [SimTarget, SimTarget, SimTarget];
  return { world, volume, a, b, c };
}

/** The value of each of the five blocks. */
function valuesOn({ disk }: SimTarget): readonly (number | "damaged" | undefined)[] {
  return [0, 1, 2, 3, 4].map((block) => {
    const data = disk.read(4096 * block, 4096);
    return data === "damaged" ? data : data[0];
  });
}

async function untilCurrent({ time, maps }: VolumeWorld, { name }: SimTarget): Promise<void> {
  const stateOf = () => maps.spec.copies.find(({ target }) => target === name)?.state;
  await time.run(time.nowMs + 120_000, () => stateOf() === "Current");
  expect(stateOf()).toBe("Current");
}

function addCopy(world: VolumeWorld, target: SimTarget): Promise<void> {
  world.maps.change({ kind: "add", copy: { target: target.name, address: target.name } });
  return untilCurrent(world, target);
}

/** The target misses a write of 9 to a block, and returns after 20 seconds. */
async function missWrite(world: VolumeWorld, volume: RedundantVolume, away: SimTarget, at: number) {
  away.crash(20_000, false);
  await soon(world, volume.write(4096 * at, page(9), { sync: true }));
}

describe("a read", () => {
  it("joins blocks that are damaged on different copies, and repairs them", async () => {
    const { world, volume, a, b } = await written(2);
    await world.time.run(world.time.nowMs + 2_000);
    const { epoch } = world.maps.spec;
    a.disk.breakBlock(1);
    b.disk.breakBlock(2);
    const data = await soon(world, volume.read(0, 5 * 4096));
    expect(Buffer.concat([1, 2, 3, 4, 5].map(page)).equals(data)).toBe(true);
    await world.time.run(world.time.nowMs + 70_000);
    expect(world.wholeness()).toEqual([]);
    expect(world.maps.spec.epoch).toBe(epoch);
  });

  it("fails only for a block that no copy has, until that is overwritten", async () => {
    const { world, volume, a, b } = await written(2);
    for (const { disk } of [a, b]) disk.breakBlock(2);
    await expect(soon(world, volume.read(0, 5 * 4096))).rejects.toMatchObject(DAMAGED);
    await soon(world, volume.write(2 * 4096, page(9)));
    expect((await soon(world, volume.read(0, 5 * 4096)))[2 * 4096]).toBe(9);
  });
});

describe("a rebuild", () => {
  it("copies a lost block as known-bad, and everything behind it", async () => {
    const { world, a, b } = await written(1);
    a.disk.breakBlock(1);
    a.disk.breakBlock(3, UNKNOWN_CHECKSUM);
    await addCopy(world, b);
    expect(valuesOn(b)).toEqual([1, "damaged", 3, "damaged", 5]);
  });

  it("takes each block from the copy that has it", async () => {
    const { world, a, b, c } = await written(2);
    await world.time.run(world.time.nowMs + 2_000);
    a.disk.breakBlock(1);
    b.disk.breakBlock(2);
    await addCopy(world, c);
    expect(valuesOn(c)).toEqual([1, 2, 3, 4, 5]);
  });

  it("does not leave an older block in place of a lost one", async () => {
    const { world, volume, a, b } = await written(2);
    await missWrite(world, volume, b, 1);
    a.disk.breakBlock(1);
    await untilCurrent(world, b);
    expect(valuesOn(b)).toEqual([1, "damaged", 3, 4, 5]);
  });

  it("keeps the checksum of a lost block, so that a returning copy brings the block back", async () => {
    const { world, volume, a, b, c } = await written(2);
    b.cut.add("node-x");
    await soon(world, volume.write(0, page(9)));
    a.disk.breakBlock(1);
    await addCopy(world, c);
    // The known-bad block of the new copy is now all that the volume knows.
    a.crash(600_000, false);
    await soon(world, volume.write(0, page(8)));
    b.cut.clear();
    await untilCurrent(world, b);
    await world.time.run(world.time.nowMs + 70_000);
    expect(valuesOn(c)).toEqual([8, 2, 3, 4, 5]);
  });

  it("keeps a block whose bytes the source has, although their checksum is lost", async () => {
    const { world, volume, a, b } = await written(2);
    await missWrite(world, volume, b, 1);
    for (const block of [1, 2])
      a.disk.breakBlock(block, unverified(checksumOf(a.disk.grain(block))));
    await untilCurrent(world, b);
    expect(valuesOn(b)).toEqual([1, "damaged", 3, 4, 5]);
  });

  it("keeps a write that overtakes the copy of a lost block", async () => {
    const { world, volume, a, b } = await written(1);
    a.disk.breakBlock(1);
    const checksums = a.disk.checksums.bind(a.disk);
    const writes: Promise<void>[] = [];
    // The write starts when the source answers with the checksum of the lost block.
    a.disk.checksums = (offset, lengthBytes) => {
      if (offset === 4096 && writes.length === 0) writes.push(volume.write(4096, page(9)));
      return checksums(offset, lengthBytes);
    };
    await addCopy(world, b);
    await soon(world, Promise.all(writes));
    expect(valuesOn(b)).toEqual([1, 9, 3, 4, 5]);
    // A later repair would hide that the block was destroyed.
    expect([writes.length, b.disk.faultCount]).toEqual([1, 0]);
  });

  it("names the target that is too old for a known-bad block", async () => {
    const { world, a, b } = await written(1);
    const troubles: string[] = [];
    world.maps.onTrouble = (trouble) => troubles.push(trouble);
    a.disk.breakBlock(1);
    b.hasLayers = false;
    world.maps.change({ kind: "add", copy: { target: "b", address: "b" } });
    await world.time.run(world.time.nowMs + 20_000);
    expect(troubles.join()).toMatch(/b: the block at 4096 .* upgrade it/);
  });

  it("copies a lost block of a snapshot as known-bad", async () => {
    const script = new Script(1, 1);
    await script.open();
    await script.write(0, 3);
    await script.snapshot("s");
    script.first.target("a0").disk.breakBlock(1);
    await script.write(0, 3);
    script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Current");
    expect(script.first.target("c0").disk.chain.infos).toMatchObject([{ damagedBlocks: 1 }]);
    expect(await script.faults()).toEqual([]);
  });
});

describe("a surplus copy", () => {
  it("repairs the blocks that only it has intact before it is retired", async () => {
    const { world, a, b } = await written(1);
    await addCopy(world, b);
    await world.time.run(world.time.nowMs + 2_000);
    for (const block of [0, 2, 3]) a.disk.breakBlock(block);
    world.maps.change({ kind: "retire", target: "b" });
    await world.time.run(
      world.time.nowMs + 10_000,
      () => world.maps.spec.copies[1]?.state === "Out",
    );
    expect(world.maps.spec.copies[1]?.state).toBe("Out");
    expect(a.disk.unflushedBytes).toBe(0);
    expect(valuesOn(a)).toEqual([1, 2, 3, 4, 5]);
  });

  it("repairs the snapshots of the other copies before it is retired", async () => {
    const script = new Script(1, 1);
    await script.open();
    await script.write(0, 3);
    await script.snapshot("s");
    script.addCopy();
    await script.until(() => script.copyStateOf("c0") === "Current");
    await script.pass(2_000);
    const { disk } = script.first.target("a0");
    disk.breakBlock(1);
    await script.write(0, 3);
    expect(disk.chain.infos).toMatchObject([{ damagedBlocks: 1 }]);
    script.first.maps.change({ kind: "retire", target: "c0" });
    await script.until(() => script.copyStateOf("c0") !== "Current");
    expect(disk.chain.infos).toMatchObject([{ damagedBlocks: 0 }]);
  });
});

describe("a takeover", () => {
  /** The client dies after a write of 9 to the blocks 1 to 3 has reached only copy a. */
  async function interrupted() {
    const parts = await written(2);
    const { world, volume, b } = parts;
    b.cut.add("node-x");
    volume.write(4096, new Uint8Array(3 * 4096).fill(9)).catch(() => undefined);
    await world.time.run(world.time.nowMs + 100);
    for (const user of [...world.users]) world.kill(user);
    b.cut.clear();
    return parts;
  }

  it("keeps both copies although each is damaged, and one block on both", async () => {
    const { world, a, b } = await interrupted();
    for (const block of [1, 2]) a.disk.breakBlock(block);
    for (const block of [2, 3]) b.disk.breakBlock(block);
    await opened(world);
    await world.time.run(world.time.nowMs + 500);
    expect(world.maps.spec.copies.map(({ state }) => state)).toEqual(["Current", "Current"]);
    for (const target of [a, b]) expect(valuesOn(target)).toEqual([1, 2, "damaged", 9, 5]);
  });

  it("does not replace a damaged block by the older one of a copy that lost writes", async () => {
    const { world, volume, a, b } = await written(2);
    await soon(world, volume.write(4096, page(9)));
    for (const user of [...world.users]) world.kill(user);
    b.disk.wipeUnflushed();
    b.crash(100, true);
    a.disk.breakBlock(1);
    const next = await opened(world);
    await expect(soon(world, next.read(4096, 4096))).rejects.toMatchObject(DAMAGED);
  });
});

it("a block that a layer has lost on all copies is repaired from an older layer", async () => {
  const script = new Script(1, 2);
  await script.open();
  await script.write(0);
  await script.snapshot("older");
  await script.snapshot("newer");
  await script.write(0);
  for (const name of ["a0", "b0"]) {
    const [older, newer] = script.first.target(name).disk.chain.layers;
    const data = newer?.grains.get(0)?.data;
    if (name === "b0") older?.grains.set(0, { data, isDamaged: false });
    newer?.grains.set(0, { data, isDamaged: true });
  }
  expect(await script.faults()).toEqual([]);
});

it("a repair that finds no room leaves the copy current", async () => {
  const { world, a } = await written(2);
  const { epoch } = world.maps.spec;
  a.disk.breakBlock(1);
  a.isFull = true;
  await world.time.run(world.time.nowMs + 70_000);
  expect(world.maps.spec.epoch).toBe(epoch);
});
