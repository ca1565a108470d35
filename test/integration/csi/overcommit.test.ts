// A real target with --overcommit-percent on a small ext4, filled through the volume client.
// Needs root and loop devices.
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, expect, it, jest } from "@jest/globals";

import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { isDiskFull } from "#controllers/ost-target/plan/plan.ts";
import type { OstProcess } from "#test/conformance/ost/ost-process.ts";
import { KEY, keyFile, Scratch, startOst, stopOst } from "#test/conformance/ost/ost-process.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { waitUntil } from "#test/support/wait.ts";
import { addMds } from "#workloads/mds/services.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { openVolume } from "#workloads/rawstor/volume/open-volume.ts";

jest.setTimeout(180_000);

const run = promisify(execFile);
const MIB = 1 << 20;
/** The disk has 64 MiB, of which ext4 leaves about 54 to files. */
const VOLUME_BYTES = 96 * MIB;
const scratch = new Scratch();
const cleanups: (() => Promise<unknown>)[] = [];
const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);
const block = (at: number): Buffer => Buffer.alloc(MIB, `block ${at}`);

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  await scratch.clear();
});

async function smallDisk(): Promise<string> {
  const image = join(scratch.folder(), "image");
  const dataDir = scratch.folder();
  await run("mkfs.ext4", ["-q", "-m", "0", "-b", "4096", image, "64M"]);
  await run("mount", ["-o", "loop", image, dataDir]);
  cleanups.push(() => run("umount", [dataDir]));
  return dataDir;
}

async function serve(dataDir: string, percent: number): Promise<OstProcess> {
  const args = ["--key-file", keyFile(scratch.folder()), "--health-listen", "127.0.0.1:0"];
  const ost = await startOst({ dataDir, args: [...args, "--overcommit-percent", `${percent}`] });
  cleanups.push(() => stopOst(ost));
  return ost;
}

async function statusOf({ healthPort }: OstProcess): Promise<OstStatus> {
  return (await (await fetch(`http://127.0.0.1:${healthPort}/status`)).json()) as OstStatus;
}

async function allocate(osts: readonly OstProcess[], sizeBytes: number) {
  const volumeId = randomUUID();
  const copies = osts.map(({ port }, at) => ({ target: `t${at}`, address: `127.0.0.1:${port}` }));
  const policy = { copies: osts.length, minCopies: 1, failureDomain: "Host" } as const;
  const spec = newMap({ sizeBytes, policy, copies });
  for (const copy of spec.copies) await targetObjects(keyOf).make(copy, volumeId, spec);
  return { volumeId, maps: new OneMapStore(volumeId, { ...spec, epoch: 1 }, {}) };
}

async function open(osts: readonly OstProcess[]) {
  const { volumeId, maps } = await allocate(osts, VOLUME_BYTES);
  const listen = { host: "127.0.0.1", port: 0 };
  const mds = await startGrpcServer({ listen }, (services) => addMds(services, { maps, keyOf }));
  cleanups.push(() => mds.close(100));
  const address = `127.0.0.1:${mds.port}`;
  const device = await openVolume({ mds: address, volumeId, node: "n", timeoutMs: 30_000 });
  cleanups.push(() => device.close());
  return { device, maps };
}

it("takes volumes up to its percentage, and none above the disk's size without one", async () => {
  const noRoom = { code: "RAWSTOR_NO_SPACE" };
  const dataDir = await smallDisk();
  const strict = await serve(dataDir, 100);
  const { freeBytes = 0 } = await statusOf(strict);
  await expect(allocate([strict], freeBytes + MIB)).rejects.toMatchObject(noRoom);
  await allocate([strict], freeBytes - MIB);
  await stopOst(strict);
  const ost = await serve(dataDir, 300);
  await allocate([ost], VOLUME_BYTES);
  const status = await statusOf(ost);
  expect(status.freeBytes).toBe(3 * status.capacityBytes - status.usedBytes);
  await expect(allocate([ost], VOLUME_BYTES)).rejects.toMatchObject(noRoom);
});

it("the last copy refuses new blocks before its file system is full, and recovers", async () => {
  const dataDir = await smallDisk();
  const ost = await serve(dataDir, 300);
  const { device } = await open([ost]);
  let count = 0;
  const fill = async (): Promise<void> => {
    for (; ; count++) await device.write(count * MIB, block(count));
  };
  await expect(fill()).rejects.toMatchObject({ code: "RAWSTOR_NO_SPACE" });
  expect(count).toBeGreaterThan(40);
  const { bavail, bsize } = await statfs(dataDir);
  expect(bavail * bsize).toBeGreaterThan(3 * MIB);
  const status = await statusOf(ost);
  expect(status.state).toBe("Serving");
  expect(status.availableBytes).toBeLessThan(MIB);
  expect(isDiskFull(status)).toBe(true);

  const retried = (what: string, call: () => Promise<void>) =>
    waitUntil(() => call().then(() => true), { what, deadlineMs: 60_000 });
  await retried("an overwrite", () => device.write(0, block(-1), { sync: true }));
  expect(block(count - 1).equals(await device.read((count - 1) * MIB, MIB))).toBe(true);
  await retried("a discard", () => device.discard(0, 16 * MIB));
  await retried("a new block", () => device.write(count * MIB, block(count), { sync: true }));
  expect(isDiskFull(await statusOf(ost))).toBe(false);
});

it("a copy on a full disk is left out, and the volume goes on with the other", async () => {
  const small = await serve(await smallDisk(), 300);
  const { device, maps } = await open([small, await serve(scratch.folder(), 100)]);
  for (let at = 0; at < 80; at++) await device.write(at * MIB, block(at));
  await device.flush();
  expect(maps.map.spec.copies.map(({ state }) => state === "Current")).toEqual([false, true]);
  for (const at of [0, 79]) expect(block(at).equals(await device.read(at * MIB, MIB))).toBe(true);
  expect((await statusOf(small)).state).toBe("Serving");
});
