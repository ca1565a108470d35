import { randomBytes } from "node:crypto";

import { describe, expect, it, jest } from "@jest/globals";

import { xxh3 } from "#workloads/platform/hash/index.ts";

import { Appender } from "./appender.ts";
import { alignedBytes, ChunkCodec, isIntact } from "./chunk-codec.ts";
import { encodeSliceTable, isWorthSlicing, readSlices } from "./slice-table.ts";

const [KIB, MIB] = [2 ** 10, 2 ** 20];
const DAMAGED = { code: "RAWSTOR_DAMAGED" };
const passphrase = Buffer.from("secret");
jest.setTimeout(60_000);

/** One chunk at the start of a disk in memory, which counts the bytes of the blocks it reads. */
async function store(codec: ChunkCodec, chunk: Buffer = randomBytes(MIB), sizeBytes = 2 * MIB) {
  const disk = Buffer.alloc(sizeBytes);
  const write = (offset: number, blocks: Uint8Array) => Promise.resolve(disk.set(blocks, offset));
  const device = { sizeBytes, write, hasFailed: () => false, close: () => Promise.resolve() };
  const place = await new Appender(device, codec).append(chunk, { sliceTable: true });
  const counts = { bytes: 0 };
  const readBytes = (offset: number, length: number) => {
    counts.bytes += alignedBytes((offset % 4096) + length);
    return Promise.resolve(disk.subarray(offset, offset + length));
  };
  const read = (start: number, end: number) => readSlices(codec, readBytes, place, { start, end });
  return { chunk, disk, place, counts, read };
}

async function openWithFixedSalt(): Promise<ChunkCodec> {
  const codec = await ChunkCodec.open({ passphrase });
  const check = "a75dcd9e4fe16418efd11ee30010e77853431d42c25d3f83245f21180987d540";
  expect(await codec.adoptKey(check)).toBe(true);
  return codec;
}

describe.each([
  ["plain", () => ChunkCodec.open({}), 12 * KIB],
  ["incompressible", () => ChunkCodec.open({ compress: true }), 12 * KIB],
  ["encrypted", () => ChunkCodec.open({ passphrase, compress: true }), 20 * KIB],
  ["encrypted with the fixed salt", openWithFixedSalt, 20 * KIB],
])("a chunk that is %s", (_, open, costBytes) => {
  it.each([MIB, 100_001])("of %i bytes gives each 4 KiB for a few blocks", async (size) => {
    const { chunk, counts, read } = await store(await open(), randomBytes(size));
    for (const start of [0, 1, 15, 16, 4064, 4096, 8159, 8160, 77_777, size - 4096, size - 1]) {
      const end = Math.min(start + 4096, size);
      counts.bytes = 0;
      expect(chunk.subarray(start, end).equals(await read(start, end))).toBe(true);
      expect(counts.bytes).toBeLessThanOrEqual(costBytes);
    }
  });

  it("is whole for a reader that ignores the table", async () => {
    const codec = await open();
    const { chunk, disk, place } = await store(codec);
    const stored = disk.subarray(0, place.storedBytes);
    expect(isIntact(stored, place)).toBe(true);
    expect(chunk.equals(await codec.decode(stored, place))).toBe(true);
  });

  it("gives no bytes from a damaged, stale or foreign copy", async () => {
    const codec = await open();
    const [{ disk, place, read }, other] = [await store(codec), await store(codec)];
    const intact = Buffer.from(disk);
    const flip = (at: number) => disk.writeUInt8(disk.readUInt8(at) ^ 1, at);
    const faults = [
      () => flip(50_100),
      () => flip(place.storedBytes + 20),
      () => disk.fill(0),
      () => disk.fill(0, 0, place.storedBytes),
      () => disk.copy(disk, 48 * KIB, 0, 16 * KIB),
      () => other.disk.copy(disk),
    ];
    for (const fault of faults) {
      intact.copy(disk);
      fault();
      await expect(read(50_000, 51_000)).rejects.toMatchObject(DAMAGED);
    }
  });
});

it("a table that was made without the passphrase vouches for nothing", async () => {
  const { disk, place, read } = await store(await ChunkCodec.open({ passphrase }));
  const other = await ChunkCodec.open({ passphrase: Buffer.from("other") });
  const changed = disk.subarray(0, place.storedBytes).fill(0, 100, 200);
  disk.set((await encodeSliceTable(other, changed, place)) ?? [], place.storedBytes);
  await expect(read(0, 1000)).rejects.toMatchObject({ code: "RAWSTOR_KEY" });
});

it.each([
  ["is small", randomBytes(64 * KIB)],
  ["is compressed", Buffer.alloc(MIB)],
  ["fills the volume", randomBytes(MIB)],
])("a chunk that %s has no table", async (_, chunk) => {
  const { place } = await store(await ChunkCodec.open({ compress: true }), chunk, MIB);
  expect(place.tableBytes).toBeUndefined();
  expect(isWorthSlicing(place, { start: 0, end: 1 })).toBe(false);
});

it("the table keeps its stored form", async () => {
  const { chunk, disk, place } = await store(await ChunkCodec.open({}));
  const words = [0, 8, 2056].map((at) => disk.readBigUInt64BE(MIB + at));
  const covered = [chunk, chunk.subarray(0, 4096), disk.subarray(MIB, MIB + 2056)];
  expect([place.tableBytes, ...words]).toEqual([2064, ...covered.map((bytes) => xxh3(bytes))]);
});
