// Segments on real targets behind the real mds.
import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { waitUntil } from "#test/support/wait.ts";
import { RepairQueue } from "#workloads/mds/repair-queue.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { openVolume } from "#workloads/rawstor/index.ts";
import { VolumeConnection } from "#workloads/rawstor/volume-connection.ts";
import type { Segments } from "#workloads/s3/segments/port.ts";
import { openVolumeSegments } from "#workloads/s3/segments/volume-segments.ts";
import { isSame, newName, segmentsContract } from "#workloads/s3/testing/segments-contract.ts";

import { interruptWrites, marksOf } from "../mds/dirty-copy.ts";
import { SegmentBed } from "./segment-bed.ts";

const MIB = 2 ** 20;
const folder = mkdtempSync(join(tmpdir(), "volume-segments-"));
const bed = new SegmentBed(folder);
const opened: Segments[] = [];
jest.setTimeout(120_000);

async function open(secret?: string, store = "main", connectionsMax = 2): Promise<Segments> {
  const passphraseFile = join(folder, randomUUID());
  writeFileSync(passphraseFile, secret ?? "");
  const policy = { compression: "Zstd", encryption: { secretRef: { name: "key" } } } as const;
  const segments = await openVolumeSegments({
    ...(secret === undefined ? { policy: {} } : { policy, passphraseFile }),
    kube: bed.kube,
    namespace: "rawstor-s3",
    mds: { address: bed.mds },
    node: "n",
    connectionsMax,
    store,
    log,
  });
  opened.push(segments);
  return segments;
}

beforeAll(() => bed.start());

afterAll(async () => {
  await Promise.all(opened.splice(0).map((segments) => segments.close()));
  await bed.stop();
  rmSync(folder, { recursive: true });
});

segmentsContract(open);

it("a segment is unwritten until its first append, and a missing one is not", async () => {
  const [segments, other, name] = [await open(), await open(), newName()];
  expect(await other.isUnwritten?.(name)).toBe(false);
  const writer = await segments.create(name, MIB);
  expect(await other.isUnwritten?.(name)).toBe(true);
  await writer.append(new Uint8Array(1));
  expect(await other.isUnwritten?.(name)).toBe(false);
});

it("a segment retains its data and has no owner until its own store removes it", async () => {
  const [segments, name] = [await open(), newName()];
  const { id } = await segments.create(name, MIB);
  await (await open(undefined, "another")).remove(name);
  expect(bed.volumes.get(name)?.spec.deletionPolicy).toBe("Retain");
  expect(bed.volumes.get(name)?.metadata).not.toHaveProperty("ownerReferences");
  await segments.remove(name);
  expect(bed.destroyed).toContain(id);
});

it("a segment is no block device", async () => {
  const { id } = await (await open()).create(newName(), MIB);
  await expect(openVolume({ mds: bed.mds, volumeId: id, node: "n" })).rejects.toThrow("Immutable");
});

it("sealing makes the copies equal and clears their marks, however many there are", async () => {
  const name = newName();
  const { id } = await (await open()).create(name, 256 * MIB);
  const [first] = bed.targets;
  await interruptWrites(first, id, bed.specOf(id).epoch);
  await (await open()).seal(name);
  expect(await marksOf(first, id, bed.specOf(id).epoch)).toEqual([]);
});

it.each([
  [undefined, 12],
  ["secret", 20],
])("ranges are read from every copy, a few blocks each (%s)", async (secret, costKiB) => {
  const [segments, name, chunk] = [await open(secret, "main", 3), newName(), randomBytes(MIB)];
  const writer = await segments.create(name, 2 * MIB);
  const [segment, place] = [{ name, id: writer.id }, await writer.append(chunk)];
  const expectRange = async (start: number, from = place): Promise<void> => {
    const bytes = await segments.readRange(segment, from, { start, end: start + 4096 });
    expect(isSame(bytes, chunk.subarray(start, start + 4096))).toBe(true);
  };
  const spy = jest.spyOn(VolumeConnection.prototype, "call");
  await Promise.all(Array.from({ length: 30 }, (_, at) => expectRange(at * 33_333)));
  const reads = spy.mock.calls.flatMap(([{ command, lengthBytes = 0 }], at) =>
    command === "read" ? [{ lengthBytes, connection: spy.mock.contexts[at] }] : [],
  );
  spy.mockRestore();
  const perCopy = [...Map.groupBy(reads, ({ connection }) => connection).values()];
  expect(perCopy.map(({ length }) => length)).toEqual([20, 20, 20]);
  const readBytes = reads.reduce((sum, { lengthBytes }) => sum + lengthBytes, 0);
  expect(readBytes).toBeLessThanOrEqual(30 * costKiB * 1024);
  // Without a usable table, the whole chunk serves.
  for (const tableBytes of [undefined, 100]) await expectRange(5, { ...place, tableBytes });
  const foreign = expectRange(5, { ...place, hash: place.hash ^ 1n });
  await expect(foreign).rejects.toMatchObject({ code: "DAMAGED" });
});

it("work goes on without a target, and its stale copy is never returned", async () => {
  await Promise.all(opened.splice(0).map((segments) => segments.close()));
  const [mine, other, name] = [await open(), await open(), newName()];
  const writer = await mine.create(name, 4 * MIB);
  const segment = { name, id: writer.id };
  const [early, late] = [randomBytes(MIB), randomBytes(MIB)];
  const earlyPlace = await writer.append(early);
  const stale = await open();
  for (const reader of [other, stale]) await reader.read(segment, earlyPlace);
  await bed.targets[0]?.stop();
  const latePlace = await writer.append(late);
  expect(isSame(await other.read(segment, earlyPlace), early)).toBe(true);
  await other.seal(name);
  await expect(writer.append(late)).rejects.toMatchObject({ code: "SEALED" });
  await bed.targets[0]?.start();
  expect(copiesIn(bed.specOf(writer.id), "Current")).toHaveLength(2);
  // So many concurrent reads reach every copy of the outdated map.
  const reads = Array.from({ length: 40 }, async (_, at) => {
    const end = at < 20 ? 4096 : MIB;
    const bytes = await stale.readRange(segment, latePlace, { start: 0, end });
    return isSame(bytes, late.subarray(0, end));
  });
  expect(await Promise.all(reads)).not.toContain(false);
});

it("mds seals and heals a segment that its writer does not repair, and no chunk is lost", async () => {
  await Promise.all(opened.splice(0).map((segments) => segments.close()));
  let isDue = false;
  const due = jest.spyOn(RepairQueue.prototype, "dueInMs");
  due.mockImplementation(() => (isDue ? 0 : 100));
  const [mine, name, chunk] = [await open(), newName(), randomBytes(MIB)];
  const writer = await mine.create(name, 4 * MIB);
  const spec = () => bed.specOf(writer.id);
  await bed.targets[0]?.stop();
  const place = await writer.append(chunk);
  isDue = true;
  await waitUntil(() => spec().features?.includes("sealed"), {
    what: "the seal",
    deadlineMs: 20_000,
  });
  await bed.targets[0]?.start();
  const isHealed = () => copiesIn(spec(), "Current").length === 3;
  await waitUntil(isHealed, { what: "the repair", deadlineMs: 60_000 });
  due.mockRestore();
  await expect(writer.append(chunk)).rejects.toMatchObject({ code: "SEALED" });
  // A store that is applied again seals the segment once more.
  const next = await open();
  await next.seal(name);
  for (const target of bed.targets.slice(1)) await target.stop();
  expect(isSame(await next.read({ name, id: writer.id }, place), chunk)).toBe(true);
  for (const target of bed.targets.slice(1)) await target.start();
});
