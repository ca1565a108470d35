// Layers on a disk that is damaged, fails or is full, against the real process.
import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { SimulatedDisk } from "#test/support/disk/index.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { trailerOf } from "#workloads/ost/layers/layer-format.ts";
import { dataPosition, sumsPosition } from "#workloads/ost/disk/layout.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";

import {
  connect,
  deletionsEnded,
  ID,
  openCopy,
  openLayer,
  startTarget,
  statusOf,
  textOf,
} from "./layer-copy.ts";
import { KEY, keyFile, Scratch, startOst, stopOst } from "./ost-process.ts";

jest.setTimeout(120_000);

const BLOCK = 4096;
const MIB = 1 << 20;
const SIZE = 4 * MIB;
const DAMAGED = { code: "RAWSTOR_DAMAGED" };
const OTHER = "0190aaaa-bbbb-7ccc-8ddd-000000000002" as ObjectId;
const scratch = new Scratch();

afterEach(() => scratch.clear());

/** A stopped disk whose layer "old" reads "aaaa", and stores the first two of those blocks. */
async function stoppedDisk() {
  const dataDir = scratch.folder();
  const ost = await startTarget(scratch, dataDir, ["--capacity", "64Mi"]);
  const { object, layers } = await openCopy(ost.port, SIZE);
  await object.write(0, Buffer.alloc(4 * BLOCK, "a"));
  await layers.create(ID, { name: "old", sequence: 1, sizeBytes: SIZE, state: "complete" });
  await object.write(0, Buffer.alloc(2 * BLOCK, "b"));
  await stopOst(ost);
  const name = readdirSync(join(dataDir, "layers")).find((one) => one.startsWith(ID)) ?? "";
  return {
    dataDir,
    layerFile: join(dataDir, "layers", name),
    liveFile: join(dataDir, "objects", ID),
  };
}

async function restart(dataDir: string, args: readonly string[] = []) {
  const ost = await startTarget(scratch, dataDir, args);
  const copy = await openCopy(ost.port);
  return { ost, ...copy, layer: await openLayer(copy.layers, "old") };
}

function overwrite(path: string, position: number, bytes = Buffer.from("rot")): void {
  const fd = openSync(path, "r+");
  writeSync(fd, bytes, 0, bytes.byteLength, position);
  closeSync(fd);
}

describe("damage", () => {
  it("in a layer is found by the scrub, counts for the object, and is repaired", async () => {
    const { dataDir, layerFile } = await stoppedDisk();
    overwrite(layerFile, dataPosition(BLOCK));
    const scrub = ["--scrub-interval-seconds", "1", "--scrub-rate", "1Gi"];
    const { ost, layers, layer } = await restart(dataDir, scrub);
    const isScrubbed = async () => (await statusOf(ost)).scrubbedAt;
    await waitUntil(isScrubbed, { what: "the scrub", deadlineMs: 60_000 });
    expect((await statusOf(ost)).damage).toMatchObject([{ id: ID, blocks: 1 }]);
    expect(await layers.list(ID)).toMatchObject([{ damagedBlocks: 1 }]);
    expect(await layer.damagedBlocks(0)).toEqual([1]);
    await expect(textOf(layer, 2)).rejects.toMatchObject(DAMAGED);

    // The first block is intact, so it must not take the wrong content that is offered for it.
    await layer.repair(0, Buffer.concat([Buffer.alloc(BLOCK, "x"), Buffer.alloc(BLOCK, "a")]));
    expect(await textOf(layer, 5)).toBe("aaaa.");
    expect((await statusOf(ost)).damage).toEqual([]);
  });

  it("in the live object stays damage when it is copied, also under the checksum of zeros", async () => {
    const { dataDir, liveFile } = await stoppedDisk();
    overwrite(liveFile, dataPosition(2 * BLOCK));
    overwrite(liveFile, sumsPosition(0) + 3 * 8, Buffer.alloc(8));
    overwrite(liveFile, dataPosition(4 * BLOCK));
    const { object, layer } = await restart(dataDir);
    await object.write(2 * BLOCK, Buffer.alloc(2 * BLOCK, "c"));
    expect(await layer.damagedBlocks(0)).toEqual([2, 3]);
    for (const block of [2, 3, 4]) {
      await expect(layer.read(block * BLOCK, BLOCK)).rejects.toMatchObject(DAMAGED);
    }
    await layer.repair(
      2 * BLOCK,
      Buffer.concat([Buffer.alloc(2 * BLOCK, "a"), Buffer.alloc(BLOCK)]),
    );
    expect(await textOf(layer, 5)).toBe("aaaa.");
    expect(await textOf(object, 4)).toBe("bbcc");
  });

  it("that zeroes the index or the group bitmap never shows newer data", async () => {
    const { dataDir, layerFile } = await stoppedDisk();
    overwrite(layerFile, sumsPosition(0), Buffer.alloc(512));
    overwrite(layerFile, trailerOf(SIZE).bitmapAt, Buffer.alloc(512));
    const { layer } = await restart(dataDir);
    await expect(textOf(layer, 1)).rejects.toMatchObject(DAMAGED);
    await layer.repair(0, Buffer.alloc(2 * BLOCK, "a"));
    expect(await textOf(layer, 2)).toBe("aa");
  });

  it("in one header of a layer is mended, and in both it leaves a copy to release", async () => {
    const { dataDir, layerFile, liveFile } = await stoppedDisk();
    const headers = [20, statSync(layerFile).size - BLOCK + 20];
    for (const position of headers) {
      overwrite(layerFile, position);
      const { ost, layer } = await restart(dataDir);
      expect(await textOf(layer, 4)).toBe("aaaa");
      await stopOst(ost);
    }
    for (const position of headers) overwrite(layerFile, position);
    const { port } = await startTarget(scratch, dataDir);
    await expect(openCopy(port)).rejects.toMatchObject(DAMAGED);
    await (await connect(port)).target.release(ID);
    expect([existsSync(layerFile), existsSync(liveFile)]).toEqual([false, false]);
  });
});

it("a failed sync of the journal fails the write, and the snapshot is whole afterwards", async () => {
  const { dataDir } = await stoppedDisk();
  // The start syncs the journal three times. With one thread, strace counts all syncs together.
  const fault = [
    "-P",
    join(dataDir, "layers", "journal"),
    "-e",
    "inject=fdatasync:error=EIO:when=4",
  ];
  const wrapper = ["strace", "-f", "-qq", "-o", "/dev/null", "-EUV_THREADPOOL_SIZE=1", ...fault];
  const ost = await startOst({ dataDir, args: ["--key-file", keyFile(scratch.folder())], wrapper });
  const { object, layers } = await openCopy(ost.port);
  const failed = { code: "RAWSTOR_IO" };
  await expect(object.write(2 * BLOCK, Buffer.alloc(BLOCK, "c"))).rejects.toMatchObject(failed);
  await expect(textOf(await openLayer(layers, "old"), 4)).rejects.toMatchObject(failed);
  await stopOst(ost);
  rmSync(join(dataDir, "SUSPECT"));
  const again = await restart(dataDir);
  expect([await textOf(again.layer, 4), await textOf(again.object, 4)]).toEqual(["aaaa", "bbaa"]);
});

it("a start rewrites the group bitmap, whose last sync may have failed", async () => {
  const { dataDir, layerFile } = await stoppedDisk();
  const trace = join(scratch.folder(), "trace");
  const wrapper = ["strace", "-f", "-qq", "-o", trace, "-P", layerFile, "-e", "trace=pwrite64"];
  await stopOst(await startOst({ dataDir, wrapper }));
  expect(readFileSync(trace, "utf8")).toContain(`, 4096, ${String(trailerOf(SIZE).bitmapAt)})`);
});

it("a deletion ends on a disk that has no room to rename the layer's file", async () => {
  const { dataDir, layerFile } = await stoppedDisk();
  const fault = ["-P", layerFile, "-e", "inject=/^rename:error=ENOSPC"];
  const wrapper = ["strace", "-f", "-qq", "-o", "/dev/null", ...fault];
  const ost = await startOst({ dataDir, args: ["--key-file", keyFile(scratch.folder())], wrapper });
  const { object, layers } = await openCopy(ost.port);
  await layers.delete(ID, "old");
  await deletionsEnded(layers);
  await object.write(0, Buffer.alloc(BLOCK, "c"));
  expect(readdirSync(join(dataDir, "layers")).filter((one) => one.startsWith(ID))).toEqual([]);
});

describe("the journal after a crash", () => {
  function startWithFault(dataDir: string, path: string, fault: string) {
    const wrapper = ["strace", "-f", "-qq", "-o", "/dev/null", "-P", path, "-e", `inject=${fault}`];
    return startOst({ dataDir, args: ["--key-file", keyFile(scratch.folder())], wrapper });
  }

  /** Only the journal knows that "old" has zeros in the first three blocks from 2 MiB on. */
  async function crashedDisk() {
    const disk = await stoppedDisk();
    const { ost, object } = await restart(disk.dataDir);
    // A layer of another volume makes every start replay and empty the journal.
    const volume = OTHER;
    const { target, layers } = await connect(ost.port, { volume });
    await target.install(1, {});
    await target.allocate(volume, SIZE);
    await layers.create(volume, { name: "old", sequence: 1, sizeBytes: SIZE, state: "complete" });
    for (const block of [2, 1, 0]) {
      await object.write(2 * MIB + block * BLOCK, Buffer.alloc(BLOCK, "c"));
    }
    ost.kill("SIGKILL");
    await ost.ended;
    return disk;
  }

  async function expectZeros(port: number): Promise<void> {
    const layer = await openLayer((await openCopy(port)).layers, "old");
    expect(Buffer.alloc(3 * BLOCK).equals(await layer.read(2 * MIB, 3 * BLOCK))).toBe(true);
  }

  it.each(["layerFile", "liveFile"] as const)("waits for an unreadable %s", async (file) => {
    const disk = await crashedDisk();
    const { dataDir } = disk;
    const refusing = await startWithFault(dataDir, disk[file], "openat:error=EIO");
    await expect(openCopy(refusing.port)).rejects.toMatchObject(DAMAGED);
    await stopOst(refusing);
    expect(existsSync(join(dataDir, "SUSPECT"))).toBe(false);
    await expectZeros((await startTarget(scratch, dataDir)).port);
    expect(readdirSync(join(dataDir, "layers")).join()).not.toContain(".records");
  });

  // A start first writes the two headers and the bitmap of a layer, which needs no room.
  it("is replayed again if the disk has no room at first", async () => {
    const { dataDir, layerFile } = await crashedDisk();
    const ost = await startWithFault(dataDir, layerFile, "pwrite64:error=ENOSPC:when=4");
    await expectZeros(ost.port);
  });

  it("needs no room for the blocks that a deletion has freed", async () => {
    const { dataDir, layerFile } = await stoppedDisk();
    const first = await restart(dataDir);
    await first.layers.create(ID, { name: "new", sequence: 2, sizeBytes: SIZE, state: "complete" });
    await stopOst(first.ost);
    const paths = readdirSync(join(dataDir, "layers")).map((one) => join(dataDir, "layers", one));
    const deleted = paths.find((path) => path.includes(ID) && path !== layerFile) ?? "";
    const dying = await startWithFault(dataDir, deleted, "/^rename:error=EIO:signal=KILL");
    const { object, layers } = await openCopy(dying.port);
    await object.write(0, Buffer.alloc(MIB, "c"));
    // The process may be killed before its answer has left.
    await Promise.allSettled([layers.delete(ID, "new"), dying.ended]);

    const ost = await startWithFault(dataDir, deleted, "pwrite64:error=ENOSPC:when=4+");
    expect(existsSync(join(dataDir, "SUSPECT"))).toBe(false);
    const again = await openCopy(ost.port);
    await deletionsEnded(again.layers);
    expect(await textOf(await openLayer(again.layers, "old"), 5)).toBe("aaaa.");
  });

  /** The first run has used the first half, so the records of `crashedDisk` are in the second. */
  function recordAt(dataDir: string, record: number): readonly [string, number] {
    const journal = join(dataDir, "layers", "journal");
    return [journal, statSync(journal).size / 2 + BLOCK + record * 56 + 8];
  }

  /** The states of the layer "old" of the volume with the records, and of the idle one. */
  async function statesOn(port: number): Promise<readonly (string | undefined)[]> {
    const states = [ID, OTHER].map(async (volume) => {
      return (await (await connect(port, { volume })).layers.list(volume))[0]?.state;
    });
    return Promise.all(states);
  }

  it("with a damaged record refuses the layers that it names, until they are filled again", async () => {
    const { dataDir } = await crashedDisk();
    overwrite(...recordAt(dataDir, 1));
    const first = await startTarget(scratch, dataDir);
    expect((await statusOf(first)).lastErrors).toMatchObject([{ code: "Checksum" }]);
    await stopOst(first);

    const ost = await startTarget(scratch, dataDir);
    expect(await statesOn(ost.port)).toEqual(["filling", "complete"]);
    expect((await statusOf(ost)).damage).toMatchObject([{ id: ID, blocks: 0, snapshots: 1 }]);
    const { layers, object } = await openCopy(ost.port);
    expect(await textOf(object, 4)).toBe("bbaa");
    await expect(layers.open(ID, "old")).rejects.toMatchObject(DAMAGED);
    await layers.create(ID, { name: "old", sequence: 1, sizeBytes: SIZE, state: "filling" });
    const layer = await openLayer(layers, "old");
    await expect(textOf(layer, 1)).rejects.toMatchObject(DAMAGED);
    await layer.fill(2 * MIB, Buffer.alloc(2 * BLOCK));
    await layer.complete();
    await expectZeros(ost.port);
    expect((await statusOf(ost)).damage).toEqual([]);
  });

  it("with a torn last record refuses nothing", async () => {
    const { dataDir } = await crashedDisk();
    overwrite(...recordAt(dataDir, 2));
    const ost = await startTarget(scratch, dataDir);
    expect(await statesOn(ost.port)).toEqual(["complete", "complete"]);
    expect((await statusOf(ost)).lastErrors).toEqual([]);
  });

  it("with a damaged record also refuses a copy that only a later start can read", async () => {
    const { dataDir, layerFile } = await crashedDisk();
    overwrite(...recordAt(dataDir, 0));
    await stopOst(await startWithFault(dataDir, layerFile, "openat:error=EIO"));
    expect((await statesOn((await startTarget(scratch, dataDir)).port))[0]).toBe("filling");
  });

  it("with an unreadable sector refuses the older layers too, and is usable again", async () => {
    const { dataDir } = await stoppedDisk();
    const first = await restart(dataDir);
    const take = (name: string, sequence: number) =>
      first.layers.create(ID, { name, sequence, sizeBytes: SIZE, state: "complete" });
    await take("middle", 2);
    await first.object.write(2 * MIB, Buffer.alloc(BLOCK, "c"));
    await take("new", 3);
    first.ost.kill("SIGKILL");
    await first.ost.ended;
    const disk = new SimulatedDisk();
    await disk.breakSector(...recordAt(dataDir, 0));
    const ost = await startOst({ dataDir, args: ["--key-file", keyFile(scratch.folder())], disk });
    const { layers, object } = await openCopy(ost.port);
    const states = (await layers.list(ID)).map(({ state }) => state);
    expect(states).toEqual(["filling", "filling", "complete"]);
    await object.write(0, Buffer.alloc(BLOCK, "d"), { sync: true });
    expect(await disk.badSectorCount()).toBe(0);
  });

  it("that is missing refuses all layers", async () => {
    const { dataDir } = await crashedDisk();
    rmSync(join(dataDir, "layers", "journal"));
    const { port } = await startTarget(scratch, dataDir);
    expect(await statesOn(port)).toEqual(["filling", "filling"]);
  });
});

it("a damaged header of the journal refuses nothing after an orderly stop", async () => {
  const { dataDir } = await stoppedDisk();
  overwrite(join(dataDir, "layers", "journal"), 20);
  expect(await textOf((await restart(dataDir)).layer, 4)).toBe("aaaa");
});

const OWN_MOUNTS = ["--user", "--map-root-user", "--mount"];
const canMount = spawnSync("unshare", [...OWN_MOUNTS, "true"]).status === 0;

/** A target on a file system of 64 MiB. `fill` takes its last byte, and throws ENOSPC. */
async function smallTarget() {
  const dataDir = scratch.folder();
  const mount = 'mount -t tmpfs -o size=64m tmpfs "$0" && exec "$@"';
  const wrapper = ["unshare", ...OWN_MOUNTS, "sh", "-c", mount, dataDir];
  const ost = await startOst({ dataDir, args: ["--key-file", keyFile(scratch.folder())], wrapper });
  const other = join("/proc", String(ost.pid), "root", dataDir, "other");
  return { ost, fill: () => appendFileSync(other, Buffer.alloc(64 * MIB)) };
}

describeOrSkip("a file system of 64 MiB", canMount ? undefined : "no user namespaces", () => {
  it.each([0, 1])("stores epochs and releases a copy with %d layers when full", async (count) => {
    const { ost, fill } = await smallTarget();
    const { target, object, layers } = await openCopy(ost.port, SIZE);
    await object.write(0, Buffer.alloc(SIZE, "a"));
    const layer = { name: "old", sequence: 1, sizeBytes: SIZE, state: "complete" } as const;
    if (count > 0) await layers.create(ID, layer);
    for (const epoch of [2, 3]) {
      expect(fill).toThrow("ENOSPC");
      await target.install(epoch, {});
    }
    expect(fill).toThrow("ENOSPC");
    const copy = { target: "t", address: `127.0.0.1:${ost.port}`, state: "Current" } as const;
    await targetObjects(() => volumeKeyOf(KEY, ID)).release(copy, ID, () => Promise.resolve());
    expect(await target.record()).toBeUndefined();
  });

  it("refuses a snapshot before it refuses a write, and deletes one when it is full", async () => {
    const { ost, fill } = await smallTarget();
    const sizeBytes = 16 * MIB;
    const { target, object, layers } = await openCopy(ost.port, sizeBytes);
    const take = (name: string, sequence: number) =>
      layers.create(ID, { name, sequence, sizeBytes, state: "complete" });
    await object.write(0, Buffer.alloc(sizeBytes, "a"));
    await take("old", 1);
    await take("middle", 2);
    await object.write(0, Buffer.alloc(sizeBytes, "b"));
    await take("new", 3);
    await object.write(0, Buffer.alloc(sizeBytes, "c"));
    await expect(take("refused", 4)).rejects.toMatchObject({ code: "RAWSTOR_NO_SPACE" });

    // Another writer uses up the free space. The layer "middle" has 16 MiB to hand over.
    for (const epoch of [2, 3]) {
      expect(fill).toThrow("ENOSPC");
      await target.install(epoch, {});
    }
    expect(fill).toThrow("ENOSPC");
    const renewed = (await connect(ost.port, { epoch: 3 })).layers;
    await renewed.delete(ID, "middle");
    await deletionsEnded(renewed);
    for (const [name, letter] of [
      ["old", "a"],
      ["new", "b"],
    ] as const) {
      const content = await (await openLayer(layers, name)).read(0, sizeBytes);
      expect(Buffer.alloc(sizeBytes, letter).equals(content)).toBe(true);
    }
  });
});
