// One real target on a disk with sectors that cannot be read.
import { closeSync, openSync, readdirSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";

import { afterEach, expect, it, jest } from "@jest/globals";

import { SimulatedDisk } from "#test/support/disk/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { TargetLayer } from "#workloads/core/rawstor/ost/index.ts";
import { UNKNOWN_CHECKSUM, unverified } from "#workloads/core/rawstor/ost/index.ts";
import { SLOT_COUNT } from "#workloads/ost/disk/intents.ts";
import { trailerOf } from "#workloads/ost/layers/layer-format.ts";
import { dataPosition, sumsPosition } from "#workloads/ost/disk/layout.ts";
import { OWNER_BYTES } from "#workloads/ost/volumes/owner.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { salvage } from "#workloads/rawstor/volume/salvage.ts";

import { ID, openCopy, openLayer, statusOf } from "./layer-copy.ts";
import { keyFile, Scratch, startOst, stopOst } from "./ost-process.ts";

jest.setTimeout(180_000);

const BLOCK = 4096;
const SIZE = 4 << 20;
const scratch = new Scratch();

afterEach(() => scratch.clear());

const blocksOf = (text: string): Buffer =>
  Buffer.concat(Array.from(text, (letter) => Buffer.alloc(BLOCK, letter)));
const checksumsOf = (text: string): BigUint64Array =>
  BigUint64Array.from(Array.from(text, (letter) => xxh3(blocksOf(letter))));

/** The first blocks as one letter each: "." for zeros, and "!" for a damaged block. */
async function lettersOf(from: Pick<TargetLayer, "read">, count: number): Promise<string> {
  let text = "";
  for (let block = 0; block < count; block++) {
    text += await from.read(block * BLOCK, BLOCK).then(
      ([first = 0]) => (first === 0 ? "." : String.fromCharCode(first)),
      (cause: unknown) => {
        if (cause instanceof RawstorError && cause.code === "RAWSTOR_DAMAGED") return "!";
        throw cause;
      },
    );
  }
  return text;
}

/** A target whose object reads "abcd". */
async function started(more: readonly string[] = []) {
  const [dataDir, disk] = [scratch.folder(), new SimulatedDisk()];
  const key = ["--key-file", keyFile(scratch.folder())];
  const args = [...key, "--health-listen", "127.0.0.1:0", "--capacity", "64Mi", ...more];
  const start = async (sizeBytes?: number) => {
    const ost = await startOst({ dataDir, disk, args });
    return { ost, ...(await openCopy(ost.port, sizeBytes)) };
  };
  const copy = await start(SIZE);
  await copy.object.write(0, blocksOf("abcd"), { sync: true });
  return { ...copy, start, dataDir, disk, path: join(dataDir, "objects", ID) };
}

async function withLayer(more: readonly string[] = []) {
  const parts = await started(more);
  await parts.layers.create(ID, { name: "old", sequence: 2, sizeBytes: SIZE, state: "complete" });
  const folder = join(parts.dataDir, "layers");
  const name = readdirSync(folder).find((one) => one.startsWith(ID)) ?? "";
  return { ...parts, layerPath: join(folder, name) };
}

it("a bad sector damages one block, unless the disk fails everywhere", async () => {
  const { ost, object, disk, path, dataDir } = await started();
  await disk.breakSector(path, dataPosition(BLOCK));
  await expect(object.read(0, 4 * BLOCK)).rejects.toThrow("block at 4096 cannot be read");
  expect(await lettersOf(object, 4)).toBe("a!cd");
  expect(await object.checksums(0, 4 * BLOCK)).toEqual(checksumsOf("abcd"));
  await expect(object.write(BLOCK, Buffer.alloc(512))).rejects.toMatchObject({
    code: "RAWSTOR_DAMAGED",
  });
  const ranges = [{ offset: BLOCK, lengthBytes: BLOCK }];
  expect((await statusOf(ost)).damage).toMatchObject([{ id: ID, blocks: 1, ranges }]);
  expect((await statusOf(ost)).volumeCopies).toBe(1);
  await object.write(BLOCK, blocksOf("x"));
  expect(await lettersOf(object, 4)).toBe("axcd");

  await disk.breakSector(path, dataPosition(0));
  await disk.breakSector(join(dataDir, "superblock"), 0);
  await expect(object.read(0, BLOCK)).rejects.toMatchObject({ code: "RAWSTOR_IO" });
  expect((await statusOf(ost)).damage).toEqual([]);
});

it("a bad sector is not read again for each half of a range, nor for each write", async () => {
  const { object, disk, path } = await started();
  await disk.breakSector(path, dataPosition(BLOCK));
  await disk.setSpeed({ readMs: 50 });
  let isReading = true;
  const isWanted = (): boolean => isReading;
  const writing = (async () => {
    while (isWanted()) await object.write(8 * BLOCK, blocksOf("w"));
  })();
  const runs = await salvage([object], { offset: 0, lengthBytes: 8 * BLOCK });
  isReading = false;
  await writing;
  expect(runs.filter(({ data }) => data === undefined)).toMatchObject([{ offset: BLOCK }]);
  // One read of the range fails, and then one of the block.
  expect(await disk.counts()).toMatchObject({ readErrors: 2 });
});

it("a bad checksum page damages its group, and a write replaces the page", async () => {
  const first = await started();
  const { disk, path } = first;
  // The target still has the page in memory.
  await disk.breakSector(path, sumsPosition(0));
  await first.object.write(0, blocksOf("x"));
  expect([await lettersOf(first.object, 4), await disk.badSectorCount()]).toEqual(["xbcd", 0]);
  await stopOst(first.ost);

  await disk.breakSector(path, sumsPosition(0));
  const { ost, object } = await first.start();
  expect(await object.checksums(0, 4 * BLOCK)).toEqual(checksumsOf("xbcd").map(unverified));
  expect((await statusOf(ost)).damage).toMatchObject([{ blocks: 512 }]);
  await object.write(BLOCK, blocksOf("y"), { sync: true });
  expect([await lettersOf(object, 4), await disk.badSectorCount()]).toEqual(["!y!!", 0]);
  ost.kill("SIGKILL");
  await ost.ended;
  expect(await lettersOf((await first.start()).object, 4)).toBe("!y!!");
});

it("a known-bad block spares intact data, and stays bad after a crash that tears it", async () => {
  const { ost, object, path, start } = await started();
  await object.markDamaged(0, checksumsOf("axy"));
  const token = await object.startFill();
  await object.write(3 * BLOCK, blocksOf("n"));
  await object.markDamaged(3 * BLOCK, checksumsOf("zz"), token);
  await object.flush();
  expect(await lettersOf(object, 6)).toBe("a!!n!.");
  expect(await object.checksums(0, 5 * BLOCK)).toEqual(checksumsOf("axynz"));
  await expect(object.markDamaged(SIZE, checksumsOf("x"))).rejects.toThrow("beyond the end");
  ost.kill("SIGKILL");
  await ost.ended;
  const fd = openSync(path, "r+");
  writeSync(fd, blocksOf("t"), 0, 1024, dataPosition(2 * BLOCK));
  closeSync(fd);
  const again = await start();
  expect(await again.object.damagedBlocks(0)).toEqual([1, 2, 4]);
  expect(await lettersOf(again.object, 6)).toBe("a!!n!.");
});

it("a fill goes on past a damaged block that was written in part", async () => {
  const { object, disk, path } = await started();
  const token = await object.startFill();
  await object.write(BLOCK + 512, Buffer.alloc(512, "n"), { sync: true });
  await disk.breakSector(path, dataPosition(BLOCK));
  await object.fill(token, 0, blocksOf("wxyz"));
  expect(await lettersOf(object, 4)).toBe("w!yz");
});

it("a write goes on although the block to keep for a snapshot cannot be read", async () => {
  const { object, layers, disk, path } = await withLayer();
  await disk.breakSector(path, dataPosition(BLOCK));
  await object.write(0, blocksOf("xyz"));
  const layer = await openLayer(layers, "old");
  expect([await lettersOf(object, 4), await lettersOf(layer, 4)]).toEqual(["xyzd", "a!cd"]);

  await layers.create(ID, { name: "older", sequence: 1, sizeBytes: SIZE, state: "filling" });
  const older = await openLayer(layers, "older");
  // The checksum of the damaged block must not keep a rebuild from copying it.
  expect((await older.checksums(BLOCK, BLOCK))[0]).not.toBe(checksumsOf("b")[0]);
  await older.markDamaged(2 * BLOCK, checksumsOf("cq"));
  await older.complete();
  expect([await lettersOf(older, 4), await lettersOf(layer, 4)]).toEqual(["a!c!", "a!cd"]);
});

it("bad sectors in the metadata of a layer never show newer data, and are repaired", async () => {
  const first = await withLayer();
  const { disk, layerPath } = first;
  await first.object.write(0, blocksOf("x"));
  await stopOst(first.ost);
  for (const position of [0, sumsPosition(0), trailerOf(SIZE).bitmapAt]) {
    await disk.breakSector(layerPath, position);
  }
  const { ost, object, layers } = await first.start();
  const layer = await openLayer(layers, "old");
  expect(await lettersOf(layer, 4)).toBe("!!!!");
  // The page is replaced before the write relies on it.
  expect(await disk.badSectorCount()).toBe(1);
  await object.write(2 * BLOCK, blocksOf("y"));
  expect(await disk.badSectorCount()).toBe(0);
  await layer.repair(0, blocksOf("abc"));
  expect([await lettersOf(object, 4), await lettersOf(layer, 4)]).toEqual(["xbyd", "abc!"]);
  expect((await statusOf(ost)).state).toBe("Serving");
});

it("bad sectors in the tables of marks and intents fail neither a write nor a start", async () => {
  const first = await started();
  const { disk, dataDir } = first;
  const breakTables = async (): Promise<void> => {
    await disk.breakSector(join(dataDir, "marks", ID), OWNER_BYTES);
    for (const at of [0, SLOT_COUNT * 32 - 1]) await disk.breakSector(join(dataDir, "intents"), at);
  };
  await breakTables();
  await first.object.write(2 << 20, blocksOf("x"), { sync: true });
  await first.object.clean([0, 1]);
  await stopOst(first.ost);
  await breakTables();
  const { ost, object } = await first.start();
  expect(await object.dirtyRegions()).toEqual([0, 1]);
  await object.write(0, blocksOf("y"), { sync: true });
  expect(await lettersOf(object, 4)).toBe("ybcd");
  await stopOst(ost);

  // Without its owner the copy is refused, but the target serves the others.
  await disk.breakSector(join(dataDir, "marks", ID), 0);
  await expect(first.start()).rejects.toMatchObject({ code: "RAWSTOR_DAMAGED" });
});

it("a repair rewrites a bad sector of a layer whose index page is still in memory", async () => {
  const scrub = ["--scrub-interval-seconds", "1", "--scrub-rate", "1Gi"];
  const { object, layers, disk, layerPath } = await withLayer(scrub);
  await object.write(0, blocksOf("x"), { sync: true });
  const layer = await openLayer(layers, "old");
  await disk.breakSector(layerPath, sumsPosition(0));
  const isFound = async () => (await layer.damagedBlocks(0)).length > 0;
  await waitUntil(isFound, { what: "the scrub", deadlineMs: 60_000 });
  await layer.repair(0, blocksOf("?"));
  expect([await lettersOf(layer, 4), await disk.badSectorCount()]).toEqual(["abcd", 0]);
});

it("a bad sector ahead in the journal of layers does not fail the disk", async () => {
  const { object, layers, disk, dataDir } = await withLayer();
  const journal = join(dataDir, "layers", "journal");
  for (const half of [0, statSync(journal).size / 2]) {
    for (const page of [1, 2]) await disk.breakSector(journal, half + page * BLOCK);
  }
  await object.write(0, blocksOf("x"), { sync: true });
  expect(await lettersOf(await openLayer(layers, "old"), 4)).toBe("abcd");
  expect(await disk.counts()).toMatchObject({ readErrors: 1 });
});

it("the repair of a layer does not show in an older one that lost the same block", async () => {
  const { layers } = await started();
  const loseFirstBlock = async (name: string, sequence: number) => {
    await layers.create(ID, { name, sequence, sizeBytes: SIZE, state: "filling" });
    const layer = await openLayer(layers, name);
    await layer.markDamaged(0, BigUint64Array.of(UNKNOWN_CHECKSUM));
    await layer.complete();
    return layer;
  };
  const [newer, older] = [await loseFirstBlock("newer", 2), await loseFirstBlock("older", 1)];
  await newer.repair(0, blocksOf("n"));
  expect([await lettersOf(newer, 2), await lettersOf(older, 2)]).toEqual(["nb", "!b"]);
});
