// The real client and mds on real targets whose disks have sectors that cannot be read.
import { join } from "node:path";

import { afterEach, expect, it, jest } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { dataPosition } from "#workloads/ost/disk/layout.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { ChunkReader } from "#workloads/rawstor/immutable/chunk-reader.ts";
import { openVolume } from "#workloads/rawstor/index.ts";

import { ID, keyOf, startVolumeBed, type Target, type VolumeBed } from "../mds/volume-bed.ts";

jest.setTimeout(180_000);

const BLOCK = 4096;
const DAMAGED = { code: "RAWSTOR_DAMAGED" };
const DATA = Buffer.concat(Array.from("abcdefgh", (letter) => Buffer.alloc(BLOCK, letter)));
let bed: VolumeBed;

afterEach(() => bed.stop());

const open = () => openVolume({ mds: bed.mds, volumeId: ID, node: "t0" });
const states = (): string =>
  bed
    .spec()
    .copies.map(({ state }) => state)
    .join();

/** Two targets, of which the first `copies` have DATA. */
async function started(copies: number) {
  bed = await startVolumeBed(copies, 8 << 20, {
    hasSimulatedDisks: true,
    spareTargets: 2 - copies,
  });
  const volume = await open();
  await volume.write(0, DATA, { sync: true });
  const [a, b] = bed.targets as readonly [Target, Target];
  return { volume, a, b };
}

function breakBlock(target: Target, block: number): Promise<void> {
  return target.disk.breakSector(target.objectPath(), dataPosition(block * BLOCK));
}

async function untilRepaired({ disk }: Target): Promise<void> {
  const isDone = async () => (await disk.badSectorCount()) === 0;
  await waitUntil(isDone, { what: "the repair", deadlineMs: 90_000 });
}

it("reads and partial writes go around bad sectors, and only a dead disk is left out", async () => {
  const { volume, a, b } = await started(2);
  const { epoch } = bed.spec();
  await Promise.all([breakBlock(a, 1), breakBlock(b, 2)]);
  const read = await volume.read(BLOCK - 1, 3 * BLOCK);
  expect(DATA.subarray(BLOCK - 1, 4 * BLOCK - 1).equals(read)).toBe(true);
  await untilRepaired(a);

  // The write and the discard each end within a block that one copy cannot read.
  const wanted = Buffer.from(DATA).fill("x", 2 * BLOCK + 512, 4 * BLOCK + 512);
  await breakBlock(a, 4);
  await volume.write(2 * BLOCK + 512, Buffer.alloc(2 * BLOCK, "x"));
  await breakBlock(b, 6);
  await volume.discard(6 * BLOCK + 512, 512);
  wanted.fill(0, 6 * BLOCK + 512, 6 * BLOCK + 1024);
  // Whole reads wait for the repairs, which lock their blocks.
  expect(wanted.equals(await volume.read(0, DATA.length))).toBe(true);

  await Promise.all([breakBlock(a, 7), breakBlock(b, 7)]);
  await expect(volume.write(7 * BLOCK, Buffer.alloc(512))).rejects.toMatchObject(DAMAGED);
  await expect(volume.read(7 * BLOCK, 512)).rejects.toMatchObject(DAMAGED);
  await volume.write(7 * BLOCK, wanted.subarray(7 * BLOCK));
  expect([states(), bed.spec().epoch]).toEqual(["Current,Current", epoch]);

  await breakBlock(a, 0);
  await a.disk.breakSector(join(a.dataDir, "superblock"), 0);
  expect(wanted.equals(await volume.read(0, DATA.length))).toBe(true);
  await waitUntil(() => bed.spec().epoch > epoch, { what: "the eviction", deadlineMs: 60_000 });
  await volume.close();
});

it("mds rebuilds an unused volume whose only copy has lost a block", async () => {
  const { volume, a, b } = await started(1);
  await volume.close();
  await breakBlock(a, 1);
  const copy = { target: "t1", address: `127.0.0.1:${b.port}` };
  await bed.store.change(ID, { kind: "add", copy });
  await waitUntil(() => states() === "Current,Current", { what: "the copy", deadlineMs: 90_000 });
  await a.stop();
  const again = await open();
  await expect(again.read(BLOCK, BLOCK)).rejects.toMatchObject(DAMAGED);
  expect(DATA.subarray(2 * BLOCK).equals(await again.read(2 * BLOCK, 6 * BLOCK))).toBe(true);
  await again.write(BLOCK, DATA.subarray(BLOCK, 2 * BLOCK));
  expect(DATA.equals(await again.read(0, DATA.length))).toBe(true);
  await again.close();
});

it("a chunk is read from two copies that are damaged in different blocks", async () => {
  const { volume, a, b } = await started(2);
  await volume.close();
  await Promise.all([breakBlock(a, 1), breakBlock(b, 5)]);
  const reader = new ChunkReader({
    locate: () => Promise.resolve({ spec: bed.spec(), nodes: {}, key: keyOf(ID) }),
    node: "n",
    connectionsMax: 2,
  });
  const stored = DATA.subarray(0, DATA.length - 100);
  const { length } = stored;
  const place = { offset: 0, storedBytes: length, bytes: length, hash: xxh3(stored), encoding: 0 };
  try {
    expect(stored.equals(await reader.read(ID, place))).toBe(true);
    await breakBlock(b, 1);
    await expect(reader.read(ID, place)).rejects.toMatchObject(DAMAGED);
  } finally {
    reader.close();
  }
});
