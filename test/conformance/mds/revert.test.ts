// mds reverts a volume on real targets, while instances and targets fail and maps are restored.
import { randomBytes } from "node:crypto";

import { afterEach, expect, it, jest } from "@jest/globals";

import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import { stripeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { CloneFiller } from "#workloads/mds/clones/filler.ts";
import type { MapStore } from "#workloads/mds/maps.ts";
import { Repair } from "#workloads/mds/repair.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { Worker } from "#workloads/mds/worker.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import type { OpenedVolume } from "#workloads/rawstor/index.ts";
import type { OpenVolumeOptions } from "#workloads/rawstor/volume/open-volume.ts";

import { startSnapshotBed, until, type SnapshotBed } from "./snapshot-bed.ts";
import { keyOf, type TargetOptions } from "./volume-bed.ts";

jest.setTimeout(120_000);

const MIB = 2 ** 20;
const SIZE = 12 * MIB;
const monday = Buffer.concat([randomBytes(8 * MIB), Buffer.alloc(4 * MIB)]);
/** Has data in a hole of `monday`, a hole in its data, and other data. */
const tuesday = Buffer.concat([Buffer.alloc(MIB), randomBytes(11 * MIB)]);
let bed: SnapshotBed;
let access: Partial<OpenVolumeOptions> = {};

afterEach(async () => {
  access = {};
  await bed.stop();
});

const last = () => bed.stripes[0].spec.reverts?.last;

async function using<T>(use: (volume: OpenedVolume) => Promise<T>): Promise<T> {
  const volume = await bed.open(access);
  const result = await use(volume);
  await volume.flush();
  await volume.close();
  return result;
}

async function expectContent(wanted: Buffer): Promise<void> {
  expect(wanted.equals(await using((volume) => volume.read(0, volume.sizeBytes)))).toBe(true);
}

/** Leaves the volume with the content `tuesday` and the snapshot `monday`. */
async function writeBothDays(): Promise<void> {
  await using(async (volume) => {
    await volume.write(0, monday.subarray(0, 8 * MIB));
    await bed.take("monday");
    await volume.discard(0, MIB);
    await volume.write(MIB, tuesday.subarray(MIB));
  });
}

async function start(sizeBytes = SIZE, stripes = 1, options?: TargetOptions): Promise<void> {
  bed = await startSnapshotBed(sizeBytes, stripes, options);
}

/** Resolves once the safety snapshot `before-ID` has been taken or has failed. */
async function request(id: string, snapshotId: string): Promise<void> {
  const safety = { id: `before-${id}`, name: `before-${id}` };
  await bed.stripes[0].change({ kind: "request-revert", id, snapshotId, safety });
  const isFree = () => bed.stripes.every(({ spec }) => spec.lease === undefined);
  await until("the safety snapshot", () => last()?.state !== "Preparing" && isFree());
}

/** An instance of mds, which awaits `onProgress` before it records an offset. */
function instance(onProgress: (doneBytes: number) => unknown = () => undefined) {
  const maps: MapStore = {
    ...bed.maps,
    change: async (id, change) => {
      if (change.kind === "revert-progress") await onProgress(change.doneBytes);
      return bed.maps.change(id, change);
    },
  };
  const repair = new Repair(maps, { keyOf, node: "mds", log });
  const optionsOf = (id: string) => repair.optionsOf(id);
  const filler = new CloneFiller({ maps, keyOf, optionsOf, log, checkpointMs: 0 });
  return { filler, worker: new Worker(maps, targetObjects(keyOf), repair, log, filler) };
}

/** Lets the worker of an instance end the revert. */
async function finish(onProgress?: (doneBytes: number) => unknown): Promise<void> {
  const { worker, filler } = instance(onProgress);
  worker.start();
  const isFree = () => bed.stripes.every(({ spec }) => spec.lease === undefined);
  await until("the revert", () => last()?.state === "Ended" && isFree());
  worker.stop();
  await filler.stop();
}

/** An instance fails once it has changed some blocks. */
async function interrupt(): Promise<void> {
  const { filler } = instance((doneBytes) => {
    if (doneBytes > 0) throw new Error("mds has failed");
  });
  await expect(filler.run(bed.stripes[0].store.map)).rejects.toThrow("mds has failed");
}

it.each([
  ["whole", 1, false],
  ["striped and encrypted", 3, true],
])("reverts a %s volume that has grown, and undoes that", async (_name, count, isEncrypted) => {
  await start(SIZE, count);
  if (isEncrypted) access = { keys: { secret: { key: "correct horse battery" } } };
  for (const { store, spec } of isEncrypted ? bed.stripes : []) {
    store.map = { ...store.map, spec: { ...spec, encryption: NEW_ENCRYPTION } };
  }
  await writeBothDays();
  const added = randomBytes(2 * MIB + 4096);
  await using(async (volume) => {
    for (const [index, stripe] of bed.stripes.entries()) {
      const toBytes = stripeBytesOf(stripe.spec.stripe, SIZE + added.length, index);
      await stripe.change({ kind: "grow", toBytes });
    }
    await until("the growth", async () => (await volume.resized()) === SIZE + added.length);
    await volume.write(SIZE, added);
  });
  await request("r1", "monday");
  await finish();
  await expectContent(Buffer.concat([monday, Buffer.alloc(added.length)]));
  await request("r2", "before-r1");
  await finish();
  await expectContent(Buffer.concat([tuesday, added]));
});

it("stays closed after a failure, also under a map from before the request", async () => {
  await start();
  await writeBothDays();
  const [{ store }] = bed.stripes;
  const backup = store.map;
  await request("r1", "monday");
  await interrupt();
  await expect(bed.open({ timeoutMs: 500 })).rejects.toThrow("is being reverted");
  store.map = backup;
  await expect(bed.open()).rejects.toThrow("is being reverted");
  await finish();
  await expectContent(monday);
});

it("goes on with the other copy when a target stops", async () => {
  await start();
  await writeBothDays();
  await request("r1", "monday");
  const [target] = bed.stripes[0].targets;
  let stopped: Promise<void> | undefined;
  await finish((doneBytes) => doneBytes > 0 && (stopped ??= target?.stop()));
  expect(bed.stripes[0].spec.copies.map(({ state }) => state)).toEqual(["Out", "Current"]);
  await target?.start();
  await expectContent(monday);
});

it("changes nothing if the safety snapshot has no room", async () => {
  await start(SIZE, 1, { capacityBytes: 64 * MIB });
  await writeBothDays();
  for (const target of bed.stripes[0].targets) {
    await target.stop();
    target.capacityBytes = SIZE;
    await target.start();
  }
  await request("r1", "monday");
  expect(last()).toMatchObject({ state: "Ended", failure: expect.stringContaining("no room") });
  await until("the withdrawal", () => bed.entry("before-r1") === undefined);
  await expectContent(tuesday);
});

it("compares only the changed regions of a large volume", async () => {
  const sizeBytes = 2 ** 36;
  const offset = sizeBytes - MIB;
  await start(sizeBytes, 1, { hasSimulatedDisks: true });
  await using(async (volume) => {
    for (const at of [0, sizeBytes / 2, offset]) await volume.write(at, monday.subarray(0, 4096));
    await bed.take("monday");
    await volume.write(offset, randomBytes(4096));
  });
  await request("r1", "monday");
  const steps: number[] = [];
  await finish((doneBytes) => steps.push(doneBytes));
  // Comparing all regions would take 32,768 steps.
  expect(steps.length).toBeLessThan(10);
  const read = await using((volume) => volume.read(offset, 4096));
  expect(monday.subarray(0, 4096).equals(read)).toBe(true);
});
