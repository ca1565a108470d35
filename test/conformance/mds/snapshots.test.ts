// Snapshots over the real mds and real targets: taking, deleting and rebuilding them, by a node's
// client and by mds, on plain and striped volumes.
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, expect, it, jest } from "@jest/globals";

import { Volumes } from "#workloads/ost/volumes/volumes.ts";
import { MdsClient } from "#workloads/rawstor/volume/mds-client.ts";

import type { SnapshotBed, Stripe } from "./snapshot-bed.ts";
import { CHUNK_BYTES, startSnapshotBed, until } from "./snapshot-bed.ts";
import { ID } from "./volume-bed.ts";

jest.setTimeout(180_000);

const MIB = 1 << 20;
const filled = (byte: number, lengthBytes = 4096): Buffer => Buffer.alloc(lengthBytes, byte);

let bed: SnapshotBed;

async function start(sizeBytes = MIB, count = 1): Promise<Stripe> {
  bed = await startSnapshotBed(sizeBytes, count);
  return bed.stripes[0];
}

afterEach(() => bed.stop());

/** Opens the volume and keeps an image of what was written to it. */
async function openWithImage(options?: Parameters<SnapshotBed["open"]>[0]) {
  const volume = await bed.open(options);
  const image = Buffer.from(await volume.read(0, volume.sizeBytes));
  return {
    volume,
    write: async (offset: number, data: Buffer): Promise<void> => {
      await volume.write(offset, data);
      image.set(data, offset);
    },
    discard: async (offset: number, lengthBytes: number): Promise<void> => {
      await volume.discard(offset, lengthBytes);
      image.fill(0, offset, offset + lengthBytes);
    },
    take: async (id: string): Promise<Buffer> => {
      await bed.take(id);
      return Buffer.from(image);
    },
  };
}

async function expectOnBoth(stripe: Stripe, want: Readonly<Record<string, Buffer>>): Promise<void> {
  for (const copy of [0, 1]) {
    const found: Record<string, boolean> = {};
    for (const [id, image] of Object.entries(want))
      found[id] = (await stripe.read(copy, id)).equals(image);
    expect(found).toEqual(Object.fromEntries(Object.keys(want).map((id) => [id, true])));
    expect(await stripe.layers(copy)).toHaveLength(Object.keys(want).length);
  }
}

it("keeps each snapshot through writes, discards and the deletion of its neighbour", async () => {
  const stripe = await start(20 * MIB);
  const { write, discard, take } = await openWithImage();
  await write(0, filled(1, MIB));
  await write(19 * MIB, filled(1));
  const a = await take("a");
  await write(4096, filled(2));
  const b = await take("b");
  await discard(0, 20 * MIB);
  const c = await take("c");
  await write(0, filled(3, MIB));
  await expectOnBoth(stripe, { a, b, c });
  await bed.delete("b");
  await expectOnBoth(stripe, { a, c });
  expect(bed.entry("a")).toMatchObject({ sizeBytes: 20 * MIB });
  expect(Date.parse(bed.entry("a")?.time ?? "")).toBeGreaterThan(Date.parse("2020-01-01"));
  await until("the space of a", () =>
    stripe.store.map.status?.snapshots?.some(({ id, usedBytes }) => id === "a" && usedBytes >= MIB),
  );
});

it("writes caches back first, and shows and retries a failure of that", async () => {
  const stripe = await start();
  let isBroken = true;
  const volume = await bed.open({
    beforeSnapshot: () =>
      isBroken ? Promise.reject(new Error("no sync")) : volume.write(0, filled(7)),
  });
  await bed.request("a");
  await until("the failure", () => bed.entry("a")?.failure);
  expect(bed.entry("a")).toMatchObject({
    state: "Pending",
    failure: expect.stringContaining("no sync"),
  });
  isBroken = false;
  await until("the snapshot", () => bed.entry("a")?.state === "Ready");
  expect(bed.entry("a")?.failure).toBeUndefined();
  expect((await stripe.read(0, "a")).subarray(0, 4096)).toEqual(filled(7));
});

it("mds takes and deletes the snapshots of an unused volume", async () => {
  const stripe = await start();
  const { volume, write } = await openWithImage();
  await write(0, filled(1, MIB));
  await volume.close();
  await bed.take("a");
  await bed.take("b");
  await bed.delete("a");
  await until("mds to let go", () => stripe.spec.lease === undefined);
  await (await bed.open()).write(0, filled(2));
  await expectOnBoth(stripe, { b: filled(1, MIB) });
});

it.each(["its old disk", "an empty disk"])("rebuilds every snapshot on %s", async (disk) => {
  const stripe = await start(4 * MIB);
  const { write, discard, take } = await openWithImage();
  await write(0, filled(1, 2 * MIB));
  const a = await take("a");
  await write(0, filled(2));
  await take("gone");
  await stripe.targets[1]?.stop();
  await write(8192, filled(3));
  const b = await take("b");
  await discard(MIB, MIB);
  await bed.delete("gone");
  const c = await take("c");
  await write(0, filled(4, 3 * MIB));
  if (disk === "an empty disk") await rm(join(bed.folder, "s0", "t1"), { recursive: true });
  await stripe.targets[1]?.start();
  await until("the rebuild", () => stripe.isWhole);
  await expectOnBoth(stripe, { a, b, c });
});

it("mds does not open an unused volume again until its target has room", async () => {
  bed = await startSnapshotBed(MIB, 1, { capacityBytes: 2 * MIB });
  const [stripe] = bed.stripes;
  await bed.request("a");
  await until("the refusal", () => bed.entry("a")?.failure !== undefined);
  await until("mds to close the volume", () => stripe.spec.lease === undefined);
  const { epoch } = stripe.spec;
  const space = jest.spyOn(Volumes.prototype, "space");
  await until("two retries", () => space.mock.calls.length >= 2 || stripe.spec.epoch > epoch);
  space.mockRestore();
  expect(stripe.spec.epoch).toBe(epoch);
  for (const target of stripe.targets) {
    await target.stop();
    target.capacityBytes = undefined;
    await target.start();
  }
  await until("the snapshot", () => bed.entry("a")?.state === "Ready");
});

it("takes a snapshot during a rebuild, and the rebuilt copy has it", async () => {
  const stripe = await start(8 * MIB);
  const { write, take } = await openWithImage({ rebuildBytesPerSecond: MIB });
  await stripe.targets[1]?.stop();
  await write(0, filled(1, 8 * MIB));
  await stripe.targets[1]?.start();
  await until("the rebuild to begin", () => stripe.spec.copies[1]?.state === "Syncing");
  const a = await take("a");
  expect(stripe.spec.copies[1]?.state).toBe("Syncing");
  await write(0, filled(2));
  await until("the rebuild", () => stripe.isWhole);
  await expectOnBoth(stripe, { a });
});

it("deletes the layer of an attempt that was never recorded, and keeps the older snapshot", async () => {
  const stripe = await start();
  const first = await openWithImage();
  await first.write(0, filled(1, MIB));
  const a = await first.take("a");
  const layer = { name: "orphan", sequence: 1000, sizeBytes: MIB, state: "complete" } as const;
  await stripe.changeLayers(0, (layers, id) => layers.create(id, layer));
  await first.write(0, filled(2, MIB));
  await first.volume.close();
  const b = await (await openWithImage()).take("b");
  await expectOnBoth(stripe, { a, b });
});

it("a snapshot keeps its size when the volume grows", async () => {
  const stripe = await start();
  const volume = await bed.open();
  await volume.write(0, filled(1, MIB));
  await bed.take("a");
  await stripe.targets[1]?.stop();
  await volume.write(0, filled(1));
  await stripe.change({ kind: "grow", toBytes: 2 * MIB });
  await until("the growth", async () => (await volume.resized()) === 2 * MIB);
  await volume.write(0, filled(2, 2 * MIB));
  await bed.take("b");
  await volume.write(MIB, filled(3));
  await stripe.targets[1]?.start();
  await until("the rebuild", () => stripe.isWhole);
  await expectOnBoth(stripe, { a: filled(1, MIB), b: filled(2, 2 * MIB) });
});

it("a map from a backup gets its snapshots back from the targets", async () => {
  const stripe = await start();
  const backup = stripe.store.map;
  const first = await openWithImage();
  await first.write(0, filled(1));
  const a = await first.take("a");
  await first.write(0, filled(2));
  await first.volume.close();
  const { snapshots } = stripe.spec;
  stripe.store.map = backup;
  const second = await openWithImage();
  expect(stripe.spec).toMatchObject({ features: ["snapshots"], snapshots });
  await expectOnBoth(stripe, { a, b: await second.take("b") });
});

it("a promotion loses the snapshots that the copy missed, and says so", async () => {
  const stripe = await start();
  const first = await openWithImage();
  await first.write(0, filled(1));
  const a = await first.take("a");
  await stripe.targets[1]?.stop();
  await first.write(0, filled(2));
  await first.take("b");
  await first.volume.close();
  await stripe.targets[1]?.start();
  await stripe.change({ kind: "promote", target: "t1" });
  expect(bed.entry("b")).toMatchObject({ state: "Lost", failure: expect.stringContaining("t1") });
  await bed.open();
  await until("the rebuild", () => stripe.isWhole);
  await expectOnBoth(stripe, { a });
  await bed.delete("b");
});

it("rebuilds a current copy that lacks a snapshot", async () => {
  const stripe = await start();
  const first = await openWithImage();
  await first.write(0, filled(1));
  const a = await first.take("a");
  await first.write(0, filled(2));
  const name = bed.entry("a")?.layer ?? "";
  await stripe.changeLayers(1, (layers, id) => layers.delete(id, name));
  await first.volume.close();
  await bed.open();
  await until("the layer", async () => (await stripe.layers(1))[0]?.state === "complete");
  await until("the rebuild", () => stripe.isWhole);
  await expectOnBoth(stripe, { a });
});

it("repairs a damaged block of a snapshot from the other copy", async () => {
  const stripe = await start();
  const first = await openWithImage();
  await first.write(0, filled(0x5a));
  const a = await first.take("a");
  await first.write(0, filled(2));
  await first.volume.close();
  await stripe.targets[1]?.stop();
  const files = await readdir(join(bed.folder, "s0", "t1"), {
    recursive: true,
    withFileTypes: true,
  });
  for (const { parentPath, name } of files.filter((one) => one.isFile())) {
    if (!name.startsWith(ID)) continue;
    const bytes = await readFile(join(parentPath, name));
    const at = bytes.indexOf(filled(0x5a));
    if (at >= 0) await writeFile(join(parentPath, name), bytes.fill(0, at, at + 1));
  }
  await stripe.targets[1]?.start();
  await expect(stripe.read(1, "a")).rejects.toMatchObject({ code: "RAWSTOR_DAMAGED" });
  await bed.open();
  await until("the repair", () => stripe.read(1, "a"));
  await expectOnBoth(stripe, { a });
});

it("refuses a snapshot under an older client, and an older client after a snapshot", async () => {
  const stripe = await start();
  const older = new MdsClient({ address: bed.mds, volumeId: ID, holder: "old" });
  const open = { kind: "open", holder: "old", node: "n" } as const;
  const request = { kind: "request-snapshot", snapshot: { id: "a", name: "a" } } as const;
  const unsupported = { reason: "Unsupported", message: expect.stringMatching(/node n .*upgrade/) };
  try {
    await older.change(open);
    expect(await older.change(request)).toMatchObject(unsupported);
    await older.change({ kind: "close", holder: "old" });
    await older.change(request);
    await until("the snapshot", () => bed.entry("a")?.state === "Ready" && !stripe.spec.lease);
    expect(await older.change(open)).toMatchObject(unsupported);
  } finally {
    older.close();
  }
});

it("a snapshot of stripes shows one moment while writes go on", async () => {
  await start(3 * CHUNK_BYTES, 3);
  const volume = await bed.open();
  let [written, isWriting] = [0, true];
  // Write n goes to stripe n mod 3, and starts once write n - 1 was acknowledged.
  const writer = (async () => {
    for (; isWriting; written += 1) {
      const block = filled(0);
      block.writeUInt32LE(written + 1);
      await volume.write(((written + 1) % 3) * CHUNK_BYTES, block);
    }
  })();
  const before = new Map<string, number>();
  for (const id of ["a", "b", "c"]) {
    await until("writes", () => written > 3);
    before.set(id, written);
    await bed.take(id);
  }
  isWriting = false;
  await writer;
  for (const [id, acknowledged] of before) {
    const numbers = await Promise.all(
      bed.stripes.map(async (stripe, at) => (await stripe.read(at % 2, id)).readUInt32LE()),
    );
    expect(Math.max(...numbers) - Math.min(...numbers)).toBe(2);
    expect(Math.max(...numbers)).toBeGreaterThanOrEqual(acknowledged);
  }
  expect(bed.entry("a")?.sizeBytes).toBe(3 * CHUNK_BYTES);
  await volume.close();
  await bed.delete("b");
  for (const stripe of bed.stripes) {
    expect(stripe.spec.snapshots?.map(({ id }) => id)).toEqual(["a", "c"]);
    expect(await stripe.layers(0)).toHaveLength(2);
  }
});

it("repeats an attempt that a later stripe recorded and stripe 0 did not", async () => {
  const first = await start(2 * CHUNK_BYTES, 2);
  const volume = await bed.open();
  await volume.write(0, filled(1, 2 * CHUNK_BYTES));
  const change = first.store.change.bind(first.store);
  let abandoned: string | undefined;
  jest.spyOn(first.store, "change").mockImplementation((id, one) => {
    if (one.kind !== "take-snapshot" || abandoned !== undefined) return change(id, one);
    abandoned = one.layer;
    return change(id, { ...one, targets: [] });
  });
  await bed.take("a");
  expect(abandoned).toBeDefined();
  expect(bed.entry("a")?.layer).not.toBe(abandoned);
  await volume.write(0, filled(2, 2 * CHUNK_BYTES));
  for (const stripe of bed.stripes) await expectOnBoth(stripe, { a: filled(1, CHUNK_BYTES) });
});
