// A write without sync is answered before its region is marked, and is as safe as any other.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { parseOstSettings } from "#api/workload/rawstor/ost.ts";
import { SimulatedDisk } from "#test/support/disk/index.ts";
import { startRecording } from "#test/support/power/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { TargetObject } from "#workloads/core/rawstor/ost/index.ts";
import { OstMetrics } from "#workloads/ost/metrics.ts";
import { startOst as serve } from "#workloads/ost/ost.ts";
import { OstStore } from "#workloads/ost/store/store.ts";
import { openDisk } from "#workloads/ost/disk/superblock.ts";
import { BufferPool } from "#workloads/platform/bytes/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { at, block, byteOf, enableDeferring, storedByteOf } from "./deferring.ts";
import { ID, openCopy, openLayer, startTarget } from "./layer-copy.ts";
import {
  failing,
  keyFile,
  MUTANT_NODE_ARGS,
  OST_MAIN,
  Scratch,
  startOst,
  stopOst,
} from "./ost-process.ts";

jest.setTimeout(300_000);

const SIZE_BYTES = at(512);
/**
 * A sync time longer than any test, so that an answer proves that it has not waited for the disk.
 */
const FOREVER = { syncMs: 600_000 };
/** Reads stay fast, so that a request which did not wait would overtake a deferred write. */
const SLOW = { syncMs: 400 };
const scratch = new Scratch();

afterEach(() => scratch.clear());

async function deferring() {
  const [dataDir, disk] = [scratch.folder(), new SimulatedDisk()];
  const start = () => startOst({ dataDir, disk, args: ["--key-file", keyFile(scratch.folder())] });
  const ost = await start();
  const copy = await openCopy(ost.port, SIZE_BYTES);
  await enableDeferring(copy.object, dataDir);
  return { ...copy, dataDir, disk, ost, start };
}

describe("deferred writes", () => {
  it("are answered while no sync ends, and survive kill -9 in their order", async () => {
    const { object, target, dataDir, disk, ost, start } = await deferring();
    await disk.setSpeed(FOREVER);
    const regions = Array.from({ length: 40 }, (_, index) => 10 + 10 * index);
    for (const value of [7, 8]) {
      for (const region of regions) await object.write(at(region), block(value));
    }
    expect(storedByteOf(dataDir, 10)).toBe(0);
    await disk.setSpeed({ syncMs: 0 });
    ost.kill("SIGKILL");
    await ost.ended;
    const again = await openCopy((await start()).port);
    expect(again.target.hello.incarnation).toEqual(target.hello.incarnation);
    for (const region of regions) expect(await byteOf(again.object, region)).toBe(8);
    expect(await again.object.dirtyRegions()).toEqual(expect.arrayContaining(regions));
  });

  it("are seen by every later request", async () => {
    const { object, layers, dataDir, disk } = await deferring();
    await disk.setSpeed(SLOW);
    const write = (region: number) => object.write(at(region), block(7));
    await write(10);
    expect(await byteOf(object, 10)).toBe(7);
    await write(20);
    expect(await object.checksums(at(20), 4096)).toEqual(await object.checksums(at(10), 4096));
    await write(30);
    await object.write(at(30), Buffer.from([9]));
    expect([...(await object.read(at(30), 2))]).toEqual([9, 7]);
    await write(40);
    await object.discard(at(40), 4096);
    expect(await byteOf(object, 40)).toBe(0);
    await object.flush();
    await write(50);
    await object.flush();
    expect(storedByteOf(dataDir, 50)).toBe(7);
    const token = await object.startFill();
    await write(60);
    await object.fill(token, at(60), block(3));
    expect(await byteOf(object, 60)).toBe(7);
    await write(70);
    await layers.create(ID, { name: "s", sequence: 1, sizeBytes: SIZE_BYTES, state: "complete" });
    await object.write(at(70), block(8));
    expect(await byteOf(await openLayer(layers, "s"), 70)).toBe(7);
  });

  it("always leave the replica a durable mark, which tells of their loss", async () => {
    const { object, dataDir, disk } = await deferring();
    await disk.setSpeed(SLOW);
    await object.write(at(10), block(7));
    await object.clean([0, 2]);
    expect(storedByteOf(dataDir, 10)).toBe(7);
    await object.flush();
    await object.clean([10]);
    await object.write(at(20), block(7));
    expect(storedByteOf(dataDir, 20)).toBe(7);
  });

  it("do not reach a new object of the same id", async () => {
    const { object, target, dataDir, disk, ost, start } = await deferring();
    await disk.setSpeed({ readMs: 600_000, hasColdHoles: true });
    await object.write(at(10), block(7));
    await disk.setSpeed({ readMs: 0 });
    await target.release(ID);
    await openCopy(ost.port, SIZE_BYTES);
    ost.kill("SIGKILL");
    await ost.ended;
    await start();
    expect(storedByteOf(dataDir, 10)).toBe(0);
  });

  it("make the disk suspect if their log cannot be synced for a release", async () => {
    const dataDir = scratch.folder();
    const log = join(dataDir, "recent", "deferred");
    const ost = await startOst({
      dataDir,
      args: ["--key-file", keyFile(scratch.folder())],
      wrapper: failing(log, "fdatasync:error=EIO"),
    });
    const { object, target } = await openCopy(ost.port, SIZE_BYTES);
    await enableDeferring(object, dataDir);
    await expect(target.release(ID)).rejects.toThrow("EIO");
    expect(existsSync(join(dataDir, "SUSPECT"))).toBe(true);
  });

  it("have their cleared slots written again after a failed sync", async () => {
    const { object, dataDir, ost, start } = await deferring();
    await object.write(at(10), block(7));
    await object.flush();
    ost.kill("SIGKILL");
    await ost.ended;
    // The kernel keeps a page that it could not write as if it were on disk. This byte stands for
    // the old data that the disk still has.
    const log = join(dataDir, "recent", "deferred");
    writeFileSync(log, Buffer.from([1]), { flag: "r+" });
    writeFileSync(join(dataDir, "failed-syncs"), "1\n");
    await start();
    expect(readFileSync(log)[0]).toBe(0);
  });

  it("keep their object's file open while they wait for the disk", async () => {
    const config = parseOstSettings({ dataDir: scratch.folder(), format: "IfBlank" });
    if (config.kind !== "ok") throw new Error("settings");
    const disk = await openDisk(config.config);
    const { store, left } = await OstStore.open({
      disk,
      listLimit: 1,
      scrub: { intervalSeconds: 0, bytesPerSecond: 1 },
      buffers: new BufferPool(),
      logger: silentLogger,
      metrics: new OstMetrics(),
    });
    await store.recover(left);
    await store.volumes.install(ID, 1, {});
    await store.volumes.allocate({ volume: ID, client: "c" }, ID, SIZE_BYTES);
    const object = store.volumes.find(ID, ID);
    // The first writes wait, until the log has been created.
    for (let region = 0; ; region += 2) {
      const waiting = object.write(at(region), block(7), { sync: false });
      if (waiting === undefined) break;
      await waiting;
      await object.flush();
    }
    const isClosed = object.close();
    await store.close();
    disk.release();
    expect(isClosed).toBe(false);
  });

  it("end in a new incarnation if their log is unreadable", async () => {
    const { object, target, dataDir, disk, ost, start } = await deferring();
    await disk.setSpeed(FOREVER);
    await object.write(at(10), block(7));
    await disk.breakSector(join(dataDir, "recent", "deferred"), 0);
    await disk.setSpeed({ syncMs: 0 });
    ost.kill("SIGKILL");
    await ost.ended;
    const again = await openCopy((await start()).port);
    expect(again.target.hello.incarnation).not.toEqual(target.hello.incarnation);
  });
});

describe("after a power loss", () => {
  const REGIONS = [4, 8, 12];
  const now = (): number => performance.timeOrigin + performance.now();

  /** Each region gets a deferred write and then a durable one. Returns when the latter ended. */
  async function work(object: TargetObject): Promise<readonly number[]> {
    const durableAtMs: number[] = [];
    for (const region of REGIONS) {
      await object.write(at(region + 2), block(7));
      await object.write(at(region), block(7));
      await object.write(at(region), block(8), { sync: true });
      durableAtMs.push(now());
    }
    return durableAtMs;
  }

  it("no logged write replaces a durable one, and every change has its mark", async () => {
    const dataDir = scratch.folder();
    const first = await startTarget(scratch, dataDir);
    await openCopy(first.port, at(16));
    await stopOst(first);
    const key = keyFile(scratch.folder());
    const flags = ["--data", dataDir, "--listen", "127.0.0.1:0", "--key-file", key];
    const running = await startRecording({
      command: [process.execPath, ...MUTANT_NODE_ARGS, OST_MAIN, ...flags],
      dataDir,
    });
    let log = "";
    running.child.stderr?.on("data", (chunk: Buffer) => (log += chunk.toString()));
    let durableAtMs: readonly number[];
    try {
      const find = () => /serving host=\S+ port=(\d+)/.exec(log)?.[1];
      const port = await waitUntil(find, { what: "the port", deadlineMs: 200_000 });
      const { object } = await openCopy(Number(port));
      await enableDeferring(object, dataDir);
      durableAtMs = await work(object);
    } finally {
      process.kill(await running.pid(), "SIGKILL");
    }
    const recording = await running.finish();
    const problems: string[] = [];
    for (let seed = 0; seed < 18; seed += 1) {
      const durableCount = 1 + (seed % REGIONS.length);
      const cutAtMs = durableAtMs[durableCount - 1] ?? 0;
      const { folder } = await recording.imageAt({ cutAtMs, mode: "any", seed });
      const parsed = parseOstSettings({ dataDir: folder, listen: "127.0.0.1:0", keyFile: key });
      if (parsed.kind !== "ok") throw new Error("settings");
      const ost = await serve(parsed.config, silentLogger);
      const { object, target } = await openCopy(ost.port);
      const marks = await object.dirtyRegions();
      try {
        for (const [index, region] of REGIONS.entries()) {
          const isLost = index < durableCount && (await byteOf(object, region)) !== 8;
          const isUnmarked =
            (await byteOf(object, region + 2)) !== 0 && !marks.includes(region + 2);
          problems.push(...(isLost || isUnmarked ? [`seed ${seed}, region ${region}`] : []));
        }
      } finally {
        target.close();
        await ost.close();
      }
      await rm(folder, { recursive: true });
    }
    await recording.discard();
    expect(problems).toEqual([]);
  });
});
