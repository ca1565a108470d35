// One real target with bad sectors in its logs and in the small files that a start reads.
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";

import { afterEach, expect, it, jest } from "@jest/globals";

import { SimulatedDisk } from "#test/support/disk/index.ts";
import { encodeHalf } from "#workloads/ost/layers/journal-format.ts";

import { at, block, byteOf, enableDeferring } from "./deferring.ts";
import { deletionsEnded, ID, openCopy, openLayer, textOf } from "./layer-copy.ts";
import { failing, keyFile, Scratch, startOst, stopOst } from "./ost-process.ts";

jest.setTimeout(180_000);

const BLOCK = 4096;
const SIZE = at(16);
const LAYER = { name: "old", sequence: 1, sizeBytes: SIZE, state: "complete" } as const;
const scratch = new Scratch();

afterEach(() => scratch.clear());

async function started() {
  const [dataDir, disk] = [scratch.folder(), new SimulatedDisk()];
  const args = ["--key-file", keyFile(scratch.folder()), "--capacity", "256Mi"];
  const start = async (sizeBytes?: number) => {
    const ost = await startOst({ dataDir, disk, args });
    const crash = async (): Promise<void> => {
      ost.kill("SIGKILL");
      await ost.ended;
    };
    return { ost, crash, ...(await openCopy(ost.port, sizeBytes)) };
  };
  return { ...(await start(SIZE)), start, dataDir, disk, args };
}

/** A crashed target whose log has a write of one block in its first slot. */
async function crashedWithLoggedWrite() {
  const first = await started();
  const { object, disk, dataDir } = first;
  await enableDeferring(object, dataDir);
  await object.write(at(6), Buffer.alloc(4 * BLOCK, 6));
  await object.flush();
  await object.takeCheckpoint("first");
  await disk.setSpeed({ syncMs: 600_000 });
  await object.write(at(10), block(7));
  await first.crash();
  await disk.setSpeed({ syncMs: 0 });
  return { ...first, log: join(dataDir, "recent", "deferred") };
}

it("a bad sector in an unused part of the deferred log loses nothing", async () => {
  const { target, disk, log, start } = await crashedWithLoggedWrite();
  await disk.breakSector(log, 3 * BLOCK);
  const again = await start();
  expect(await byteOf(again.object, 10)).toBe(7);
  expect(again.target.hello.incarnation).toEqual(target.hello.incarnation);
  expect(await again.object.checkpoints()).toEqual(["first"]);
});

it("a logged write with wrong bytes shows as lost", async () => {
  const { target, log, start } = await crashedWithLoggedWrite();
  const fd = openSync(log, "r+");
  writeSync(fd, Buffer.from([9]), 0, 1, BLOCK);
  closeSync(fd);
  const again = await start();
  expect(await byteOf(again.object, 10)).toBe(0);
  expect(again.target.hello.incarnation).not.toEqual(target.hello.incarnation);
});

it("an unreadable count of failed syncs is replaced by a new one", async () => {
  const { target, dataDir, disk, start } = await crashedWithLoggedWrite();
  await disk.breakSector(join(dataDir, "failed-syncs"), 0);
  const again = await start();
  expect(again.target.hello.incarnation).not.toEqual(target.hello.incarnation);
  expect(await byteOf(again.object, 10)).toBe(7);
});

it("checkpoints end with a failed sync, although SUSPECT is removed before the start", async () => {
  const { ost, object, dataDir, args, start } = await started();
  await object.takeCheckpoint("first");
  await stopOst(ost);
  const wrapper = failing(join(dataDir, "objects", ID), "fdatasync:error=EIO");
  const suspect = await startOst({ dataDir, args, wrapper });
  const copy = await openCopy(suspect.port);
  await expect(copy.object.write(0, block(1), { sync: true })).rejects.toThrow();
  await stopOst(suspect);
  rmSync(join(dataDir, "SUSPECT"));
  expect(await (await start()).object.checkpoints()).toEqual([]);
});

it("bad sectors in the header and the last page of the journal are rewritten", async () => {
  const { object, layers, disk, dataDir, ost, start } = await started();
  await object.write(0, Buffer.alloc(3 * BLOCK, "a"), { sync: true });
  await layers.create(ID, LAYER);
  const journal = join(dataDir, "layers", "journal");
  const breakPage = async (page: number): Promise<void> => {
    for (const half of [0, statSync(journal).size / 2]) {
      await disk.breakSector(journal, half + page * BLOCK);
    }
  };
  await breakPage(0);
  await object.write(0, Buffer.alloc(BLOCK, "x"), { sync: true });
  // The first record ends in this page, and the second one begins there.
  await breakPage(2);
  await object.write(2 * BLOCK, Buffer.alloc(BLOCK, "y"), { sync: true });
  // A deletion empties the journal and so rewrites a header.
  await layers.create(ID, { ...LAYER, name: "new", sequence: 2 });
  await breakPage(0);
  await layers.delete(ID, "new");
  await deletionsEnded(layers);
  await breakPage(0);
  await stopOst(ost);
  expect(existsSync(join(dataDir, "SUSPECT"))).toBe(false);
  expect(await textOf(await openLayer((await start()).layers, "old"), 4)).toBe("aaa.");
});

it("a rewritten last page of the journal keeps its earlier records", async () => {
  const { object, layers, disk, dataDir, crash, start } = await started();
  await object.write(0, Buffer.alloc(3 * BLOCK, "a"), { sync: true });
  await layers.create(ID, LAYER);
  await object.write(0, Buffer.alloc(BLOCK, "x"), { sync: true });
  await disk.breakSector(join(dataDir, "layers", "journal"), 2 * BLOCK);
  await object.write(2 * BLOCK, Buffer.alloc(BLOCK, "y"), { sync: true });
  await crash();
  expect(await textOf(await openLayer((await start()).layers, "old"), 4)).toBe("aaa.");
});

it("unreadable kept records refuse their layer and not the disk", async () => {
  const { ost, layers, dataDir, args } = await started();
  await layers.create(ID, LAYER);
  await stopOst(ost);
  const name = readdirSync(join(dataDir, "layers")).find((one) => one.startsWith(ID)) ?? "";
  const path = join(dataDir, "layers", `${name.slice(ID.length + 1)}.records`);
  writeFileSync(path, encodeHalf([]));
  const wrapper = failing(path, "read,pread64:error=EIO");
  const again = await openCopy((await startOst({ dataDir, args, wrapper })).port);
  await again.object.write(0, block(1), { sync: true });
  expect(await again.layers.list(ID)).toMatchObject([{ state: "filling" }]);
});
