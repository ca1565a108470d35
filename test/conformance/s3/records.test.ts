// Volumes of records on real targets behind the real mds.
import { randomBytes, randomUUID } from "node:crypto";
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { dataPosition } from "#workloads/ost/disk/layout.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import type { SegmentRef } from "#workloads/s3/segments/port.ts";
import type { RecordSegments } from "#workloads/s3/segments/record-port.ts";
import { openVolumeSegments } from "#workloads/s3/segments/volume-segments.ts";
import { newName } from "#workloads/s3/testing/segments-contract.ts";

import { withCopy } from "../mds/dirty-copy.ts";
import { SegmentBed } from "./segment-bed.ts";

const [BLOCK, MIB] = [4096, 2 ** 20];
const folder = mkdtempSync(join(tmpdir(), "volume-records-"));
const bed = new SegmentBed(folder);
const opened: RecordSegments[] = [];
jest.setTimeout(120_000);

async function open(secret?: string): Promise<RecordSegments> {
  const passphraseFile = join(folder, randomUUID());
  writeFileSync(passphraseFile, secret ?? "");
  const policy = { compression: "Zstd", encryption: { secretRef: { name: "key" } } } as const;
  const segments = await openVolumeSegments({
    ...(secret === undefined ? { policy: {} } : { policy, passphraseFile }),
    kube: bed.kube,
    namespace: "rawstor-s3",
    mds: { address: bed.mds },
    node: "n",
    store: "main",
    log,
  });
  opened.push(segments);
  return segments;
}

const hashOf = (record: Uint8Array): string => xxh3(record).toString(16);

function hashesIn(segments: RecordSegments, volume: SegmentRef): Promise<string[]> {
  return Array.fromAsync(segments.readRecords(volume), hashOf);
}

/** An open volume with records in blocks 1 to 3, 4 to 6, and 7 to 9. */
async function threeRecords() {
  const [segments, name] = [await open(), newName()];
  const writer = await segments.createRecords(name, MIB);
  const records = [1, 2, 3].map(() => randomBytes(10_000));
  for (const record of records) await writer.append(record);
  const volume = { name, id: writer.id };
  const read = () => hashesIn(segments, volume);
  return { ...volume, segments, writer, hashes: records.map(hashOf), read };
}

/** Replaces blocks, with valid checksums on the targets. */
async function overwrite(id: string, block: number, data: Uint8Array, targets = bed.targets) {
  for (const target of targets) {
    await withCopy(target, id, bed.specOf(id).epoch, async (object) => {
      await object.write(block * BLOCK, data);
      await object.flush();
    });
  }
}

/** Changes one block on the disk of each target. */
function decay(id: string, blocks: readonly number[]): void {
  for (const [at, target] of bed.targets.entries()) {
    const file = openSync(target.objectPath(id), "r+");
    writeSync(file, randomBytes(64), 0, 64, dataPosition((blocks[at] ?? 0) * BLOCK));
    closeSync(file);
  }
}

beforeAll(() => bed.start());

afterEach(async () => {
  await Promise.all(bed.targets.map((target) => target.start()));
  await Promise.all(opened.splice(0).map((segments) => segments.close()));
});

afterAll(async () => {
  await bed.stop();
  rmSync(folder, { recursive: true });
});

it.each([undefined, "secret"])("records are read while open and when sealed (%s)", async (key) => {
  const [mine, other, name] = [await open(key), await open(key), newName()];
  const writer = await mine.createRecords(name, 12 * MIB);
  const volume = { name, id: writer.id };
  expect(await hashesIn(mine, volume)).toEqual([]);
  const sizes = [1, 4016, 4017, 4064, 4065, MIB, MIB, MIB, MIB, MIB, MIB];
  const records = [Buffer.alloc(MIB), ...sizes.map((bytes) => randomBytes(bytes))];
  for (const record of records) await writer.append(record);
  expect(await hashesIn(mine, volume)).toEqual(records.map(hashOf));
  await other.seal(name);
  await expect(writer.append(randomBytes(1))).rejects.toMatchObject({ code: "SEALED" });
  expect(await other.readKeyCheck(volume)).toBe(mine.keyCheck);
  expect(await hashesIn(other, volume)).toEqual(records.map(hashOf));
});

it("a volume is filled and read to its last byte", async () => {
  const { writer, read } = await threeRecords();
  const rest = MIB - writer.usedBytes - 32;
  expect([writer.roomFor(rest), writer.roomFor(rest + 1)]).toEqual([true, false]);
  await expect(writer.append(randomBytes(rest + 1))).rejects.toMatchObject({ code: "FULL" });
  await writer.append(randomBytes(rest));
  expect(await read()).toHaveLength(4);
});

it("reading beside the writer finds every acknowledged record, and no damage", async () => {
  const { writer, hashes, read } = await threeRecords();
  const writing = (async () => {
    while (hashes.length < 100) {
      const record = randomBytes(5000);
      await writer.append(record);
      hashes.push(hashOf(record));
    }
  })();
  while (hashes.length < 100) {
    const before = [...hashes];
    expect((await read()).slice(0, before.length)).toEqual(before);
  }
  await writing;
});

it("an unwritten volume, a missing one and another key are told apart", async () => {
  const [segments, name, blank] = [await open("secret"), newName(), newName()];
  const unwritten = { name: blank, id: (await segments.create(blank, MIB)).id };
  expect(await segments.readKeyCheck(unwritten)).toBeUndefined();
  expect(await hashesIn(segments, unwritten)).toEqual([]);
  const missing = hashesIn(segments, { name, id: randomUUID() });
  await expect(missing).rejects.toMatchObject({ code: "NOT_FOUND" });
  const writer = await segments.createRecords(name, MIB);
  await writer.append(randomBytes(1));
  const refused = hashesIn(await open("other"), { name, id: writer.id });
  await expect(refused).rejects.toMatchObject({ code: "KEY" });
});

it.each([7, 8, 9])("a last record that lacks block %d ends the volume", async (block) => {
  const { id, hashes, read } = await threeRecords();
  await overwrite(id, block, Buffer.alloc(BLOCK));
  expect(await read()).toEqual(hashes.slice(0, 2));
});

it.each([0, 4, 6])("a gap at block %d before the end is damage", async (block) => {
  const { id, read } = await threeRecords();
  await overwrite(id, block, Buffer.alloc(BLOCK));
  await expect(read()).rejects.toMatchObject({ code: "DAMAGED" });
});

it.each([5, 7, 9])("block %d, decayed on every copy, is damage", async (block) => {
  const { id, read } = await threeRecords();
  decay(id, [block, block, block]);
  await expect(read()).rejects.toMatchObject({ code: "DAMAGED" });
});

it("decay in different blocks or behind the end loses nothing", async () => {
  const { id, hashes, read } = await threeRecords();
  decay(id, [7, 8, 9]);
  decay(id, [12, 12, 12]);
  expect(await read()).toEqual(hashes);
});

it("a frame is no record at another offset or in another volume", async () => {
  const [one, other] = [await threeRecords(), await threeRecords()];
  const frame = await withCopy(bed.targets[0], one.id, bed.specOf(one.id).epoch, (object) =>
    object.read(7 * BLOCK, 3 * BLOCK),
  );
  await overwrite(one.id, 10, frame);
  await overwrite(other.id, 7, frame);
  expect([await one.read(), await other.read()]).toEqual([one.hashes, other.hashes.slice(0, 2)]);
});

it("a stale copy that the map calls current does not end the volume", async () => {
  const { id, hashes, read } = await threeRecords();
  await overwrite(id, 7, Buffer.alloc(3 * BLOCK), bed.targets.slice(0, 1));
  expect(await read()).toEqual(hashes);
  await Promise.all(bed.targets.slice(1).map((target) => target.stop()));
  await expect(read()).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

it("a sealed volume is read from one current copy, but not from a stale one", async () => {
  const { segments, name, writer, read } = await threeRecords();
  await bed.targets[0]?.stop();
  await writer.append(randomBytes(1));
  await segments.seal(name);
  await bed.targets[1]?.stop();
  expect(await read()).toHaveLength(4);
  await bed.targets[2]?.stop();
  await bed.targets[0]?.start();
  await expect(read()).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
