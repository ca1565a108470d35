// The simulated disk takes effect under the real program. These tests fail if the product starts to
// reach its files in a way that test/support/disk does not see.
import { join } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import { SimulatedDisk } from "#test/support/disk/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { dataPosition, sumsPosition } from "#workloads/ost/disk/layout.ts";
import { openVolume } from "#workloads/rawstor/index.ts";

import { ID, startVolumeBed } from "../mds/volume-bed.ts";
import { Scratch, startOst, stopOst } from "./ost-process.ts";
import { RawPeer } from "./raw-peer.ts";

const scratch = new Scratch();
const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;
const BLOCK = 4096;
const BLOCKS = 16;
const block = Buffer.alloc(BLOCK, 7);

afterEach(() => scratch.clear());

async function serve(dataDir: string, disk: SimulatedDisk) {
  const ost = await startOst({ dataDir, disk });
  const peer = await RawPeer.connect(ost.port);
  await peer.result({ command: "allocate", id, sizeBytes: 8 << 20 });
  expect(await peer.result({ command: "set-object", id })).toBe(0);
  const read = async (index: number) => (await peer.read(index * BLOCK, BLOCK)).result;
  return { ost, peer, read };
}

async function filled() {
  const [dataDir, disk] = [scratch.folder(), new SimulatedDisk()];
  const served = await serve(dataDir, disk);
  await served.peer.write(0, Buffer.alloc(BLOCKS * BLOCK, 7), true);
  return { ...served, dataDir, disk, path: join(dataDir, "objects", id) };
}

describe("a simulated disk", () => {
  it("counts syncs and cold reads, and delays them in the thread pool", async () => {
    const { disk, peer, read } = await filled();
    const coldReadsOf = async (index: number) =>
      (await disk.countDuring(() => read(index))).coldReads;
    expect((await disk.countDuring(() => peer.write(0, block, true))).syncs).toBeGreaterThan(0);
    expect(await coldReadsOf(0)).toBe(0);
    await disk.dropCache();
    expect([await coldReadsOf(0), await coldReadsOf(0), await coldReadsOf(99)]).toEqual([1, 0, 0]);
    await disk.setSpeed({ hasColdHoles: true, readMs: 50, syncMs: 50 });
    expect(await coldReadsOf(100)).toBe(1);
    await disk.dropCache();
    // Only lower bounds are checked, because they hold on a machine of any speed.
    const start = performance.now();
    await Promise.all(Array.from({ length: BLOCKS }, (_, index) => read(index)));
    const afterReads = performance.now();
    expect(afterReads - start).toBeGreaterThanOrEqual(50);
    await peer.write(0, block, true);
    expect(performance.now() - afterReads).toBeGreaterThanOrEqual(50);
  }, 60_000);

  it("keeps a sector bad across restarts, until it is rewritten", async () => {
    const { dataDir, disk, ost, path, read } = await filled();
    await disk.breakSector(path, dataPosition(BLOCK));
    await disk.breakSector(path, dataPosition(3 * BLOCK), { isPermanent: true });
    expect([await read(0), await read(2)]).toEqual([BLOCK, BLOCK]);
    expect(await read(1)).toBeLessThan(0);
    await stopOst(ost);
    const again = await serve(dataDir, disk);
    expect(await again.read(1)).toBeLessThan(0);
    for (const index of [1, 3]) await again.peer.write(index * BLOCK, block, true);
    expect(await again.read(1)).toBe(BLOCK);
    expect(await again.read(3)).toBeLessThan(0);
    expect(await disk.badSectorCount()).toBe(1);
    await stopOst(again.ost);
    await disk.breakSector(path, sumsPosition(0));
    const third = await serve(dataDir, disk);
    expect((await disk.countDuring(() => third.read(0))).readErrors).toBeGreaterThan(0);
  }, 60_000);

  it("carries a sparse volume of 1 TiB", async () => {
    const bed = await startVolumeBed(1, 2 ** 40, { hasSimulatedDisks: true });
    try {
      const volume = await openVolume({ mds: bed.mds, volumeId: ID, node: "a" });
      await volume.write(2 ** 40 - BLOCK, block);
      expect(block.equals(await volume.read(2 ** 40 - BLOCK, BLOCK))).toBe(true);
      await volume.close();
      expect((await bed.targets[0]?.disk.counts())?.writtenBytes).toBeGreaterThan(BLOCK);
    } finally {
      await bed.stop();
    }
  }, 60_000);
});
