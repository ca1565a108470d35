// Tests the behaviour that a rebuild needs from the real target: cheap answers about holes, and
// slow requests that hold up nothing else.
import { readdirSync } from "node:fs";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { ostPoolThreads } from "#api/workload/rawstor/ost.ts";
import { SimulatedDisk } from "#test/support/disk/index.ts";
import { REGION_BYTES, type DataRegions } from "#workloads/core/rawstor/ost/index.ts";

import { ID, openCopy, openLayer, startTarget } from "./layer-copy.ts";
import { keyFile, Scratch, startOst, stopOst } from "./ost-process.ts";

jest.setTimeout(120_000);

const MIB = 1 << 20;
const TIB = 2 ** 40;
const REGIONS = TIB / REGION_BYTES;
const block = Buffer.alloc(4096, 7);
const scratch = new Scratch();

afterEach(() => scratch.clear());

function startOnDisk(dataDir: string, disk: SimulatedDisk) {
  const args = ["--key-file", keyFile(scratch.folder()), "--overcommit-percent", "10000"];
  return startOst({ dataDir, disk, args });
}

async function allRegions(
  list: (first: number) => Promise<DataRegions | undefined>,
): Promise<readonly number[]> {
  const regions: number[] = [];
  for (let first = 0; first < REGIONS;) {
    const found = await list(first);
    if (found === undefined || found.end <= first) throw new Error("the list does not advance");
    regions.push(...found.regions);
    first = found.end;
  }
  return regions;
}

describe("a target", () => {
  it("lists the regions with data of a sparse terabyte without reading it", async () => {
    const [dataDir, disk] = [scratch.folder(), new SimulatedDisk()];
    const ost = await startOnDisk(dataDir, disk);
    const { object, layers } = await openCopy(ost.port, TIB);
    const dense = Array.from({ length: 100 }, (_, at) => 2 * at);
    const written = [...dense, 16_383, 16_384, 300_000, REGIONS - 1];
    const write = (region: number) => object.write((region + 1) * REGION_BYTES - 4096, block);
    await Promise.all(written.map(write));
    expect(await allRegions((first) => object.dataRegions(first))).toEqual(
      expect.arrayContaining(written),
    );
    for (const sequence of [1, 2]) {
      await layers.create(ID, {
        name: `s${sequence}`,
        sequence,
        sizeBytes: TIB,
        state: "complete",
      });
      await write(sequence * 100_000);
    }
    await stopOst(ost);

    const again = await openCopy((await startOnDisk(dataDir, disk)).port);
    const layer = await openLayer(again.layers, "s1");
    await disk.setSpeed({ hasColdHoles: true });
    const counts = await disk.countDuring(async () => {
      expect(await allRegions((first) => again.object.dataRegions(first))).toEqual(
        [...written, 100_000, 200_000].sort((a, b) => a - b),
      );
      expect(await allRegions((first) => layer.heldRegions(first, "s2"))).toEqual([100_000]);
      expect(await allRegions((first) => layer.heldRegions(first))).toEqual([100_000, 200_000]);
    });
    expect(counts.coldReads).toBe(0);
    const refusal = { message: expect.stringContaining("offset: not the number of a region") };
    await expect(again.object.dataRegions(REGIONS)).rejects.toMatchObject(refusal);
    await expect(layer.heldRegions(REGIONS)).rejects.toMatchObject(refusal);
  });

  it("installs an epoch while a slow request for checksums is running", async () => {
    const disk = new SimulatedDisk();
    const { target, object } = await openCopy(
      (await startOnDisk(scratch.folder(), disk)).port,
      TIB,
    );
    await disk.setSpeed({ hasColdHoles: true, readMs: 5_000 });
    const slow = object.checksums(0, REGION_BYTES).then(() => "checksums");
    const installed = target.install(2, {}).then(() => "install");
    expect(await Promise.race([slow, installed])).toBe("install");
    await slow;
  });

  it("reads the index pages for an older client's large request side by side", async () => {
    const [dataDir, disk] = [scratch.folder(), new SimulatedDisk()];
    const ost = await startOnDisk(dataDir, disk);
    const { object, layers } = await openCopy(ost.port, 256 * MIB);
    await layers.create(ID, { name: "s", sequence: 1, sizeBytes: 256 * MIB, state: "complete" });
    await Promise.all(
      Array.from({ length: 32 }, (_, at) => object.write(at * REGION_BYTES, block)),
    );
    await stopOst(ost);
    const again = await openCopy((await startOnDisk(dataDir, disk)).port);
    const layer = await openLayer(again.layers, "s");
    await disk.setSpeed({ hasColdHoles: true, readMs: 200 });
    const held = layer.heldRanges(0, 64 * MIB).then((ranges) => ranges.length);
    const halfAsMany = async (): Promise<string> => {
      for (let at = 64; at < 80; at += 1) await again.object.checksums(at * REGION_BYTES, 4096);
      return "16 reads in turn were quicker";
    };
    const inTurn = halfAsMany();
    expect(await Promise.race([held, inTurn])).toBe(32);
    await inTurn;
  });

  it("extends the reservation of a layer once for fills that run together", async () => {
    const ost = await startTarget(scratch, scratch.folder(), ["--capacity", String(64 * MIB)]);
    const { layers, target } = await openCopy(ost.port, 32 * MIB);
    await layers.create(ID, { name: "s", sequence: 1, sizeBytes: 32 * MIB, state: "filling" });
    const layer = await openLayer(layers, "s");
    const before = (await target.space()).freeBytes;
    await Promise.all(Array.from({ length: 64 }, (_, at) => layer.fill(at * 8192, block)));
    // A single extension of 8 MiB holds all these writes.
    expect(before - (await target.space()).freeBytes).toBeLessThan(9 * MIB);
  });

  it("has a thread for each request that may wait for the disk", async () => {
    const wrapper = ["env", "-u", "UV_THREADPOOL_SIZE"];
    const { pid } = await startOst({ dataDir: scratch.folder(), wrapper });
    expect(readdirSync(`/proc/${String(pid)}/task`).length).toBeGreaterThan(ostPoolThreads);
  });
});
