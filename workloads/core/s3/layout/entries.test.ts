import { describe, expect, it } from "@jest/globals";

import * as layout from "./entries.ts";

const [MIB, GIB] = [2 ** 20, 2 ** 30];
const BUCKET_ID = "0123456789abcdef";
const UPLOAD_ID = "f".repeat(32);
const CHUNK: layout.Chunk = {
  segment: { name: "s-1", id: "id-1" },
  offset: 32 * GIB - MIB,
  storedBytes: 31,
  bytes: 3,
  hash: 2n ** 64n - 1n,
  encoding: 3,
};
const OBJECT: layout.ObjectEntry = {
  version: "v",
  sizeBytes: 6,
  modifiedMs: 5,
  etag: "e",
  checksum: { algorithm: "CRC32", type: "FULL_OBJECT", value: "c" },
  headers: [["content-type", "ä"]],
  content: { kind: "chunks", chunks: [CHUNK, CHUNK] },
};
const MULTIPART: layout.ObjectEntry = {
  ...OBJECT,
  checksum: undefined,
  headers: [],
  content: { kind: "parts", uploadId: "u", multipart: true, runs: [[2, 2, 3]] },
};
const PART = { bucketId: "b", key: "k", sizeBytes: 3, modifiedMs: 5, etag: "e", chunks: [CHUNK] };
const PLACE = '[0,34358689792,31,3,"ffffffffffffffff",3]';

function expectStored<Entry>(codec: layout.Codec<Entry>, entry: Entry, json: string): void {
  expect(Buffer.from(codec.encode(entry)).toString()).toBe(`\u0001${json}`);
  expect(codec.decode(Buffer.from(`\u0001${json}`))).toEqual(entry);
}

describe("values", () => {
  it("keep the bytes of format 1", () => {
    const chunks = `["c",[[["s-1","id-1"]],[${PLACE},${PLACE}]]]`;
    const head = '"v",6,5,"e"';
    const described = '["CRC32","FULL_OBJECT","c"],[["content-type","ä"]]';
    expectStored(layout.OBJECT, OBJECT, `[${head},${described},${chunks}]`);
    expectStored(layout.OBJECT, MULTIPART, `[${head},null,[],["p","u",true,[[2,2,3]]]]`);
    expectStored(layout.PART, PART, `["b","k",3,5,"e",null,[[["s-1","id-1"]],[${PLACE}]]]`);
    expectStored(layout.STORE, { id: "i", createdMs: 5 }, '{"id":"i","createdMs":5}');
    expect(Buffer.from(layout.LIVE).toString()).toBe('\u0001"live"');
  });

  it.each([
    ["\u0003[]", "NEWER_FORMAT"],
    ["", "DAMAGED"],
    ["\u0001[", "DAMAGED"],
    ["\u0001[]", "DAMAGED"],
  ])("refuse %j as %s", (text, code) => {
    const decode = (): unknown => layout.OBJECT.decode(Buffer.from(text));
    expect(decode).toThrow(expect.objectContaining({ code }));
  });

  it("keep the length of a slice table behind the fields that older releases read", () => {
    const [bare, sliced] = [CHUNK, { ...CHUNK, tableBytes: 2064 }];
    const encode = (chunk: layout.Chunk) =>
      layout.PART.encode(layout.partWithChunks(PART, [chunk]));
    expect(layout.PART.decode(encode(sliced)).chunks).toEqual([sliced]);
    const older = Buffer.from(encode(bare)).toString();
    expect(Buffer.from(encode(sliced)).toString()).toBe(older.replace(/\]+$/u, ",2064$&"));
  });

  it("of the largest part fit a batch twice, as compaction needs", () => {
    const chunks = Array.from({ length: 5120 }, (_, n) => {
      const segment = { name: `${n >> 4}`.padEnd(63, "s"), id: "i".repeat(36) };
      return { ...CHUNK, segment, storedBytes: MIB + 32, bytes: MIB, tableBytes: 2160 };
    });
    expect(layout.PART.encode(layout.partWithChunks(PART, chunks)).length).toBeLessThan(400 * 1024);
  });
});

it("keys keep their form, and parse back", () => {
  const [bucketId, key, uploadId] = [BUCKET_ID, "a/😀", UPLOAD_ID];
  const keys = [
    `o/${bucketId}/${key}`,
    `u/${bucketId}/${key}\0${uploadId}`,
    `p/${uploadId}/00042`,
  ] as const;
  expect(layout.objectKey(bucketId, key)).toBe(keys[0]);
  expect(layout.uploadKey(bucketId, key, uploadId)).toBe(keys[1]);
  expect(layout.partKey(uploadId, 42)).toBe(keys[2]);
  expect(layout.parseObjectKey(keys[0])).toEqual({ bucketId, key });
  expect(layout.parseUploadKey(keys[1])).toEqual({ bucketId, key, uploadId });
  expect(layout.parsePartKey(keys[2])).toEqual({ uploadId, number: 42 });
});

it("an object needs exactly the parts of its runs", () => {
  expect([1, 2, 3, 4].filter((n) => layout.needsPart(MULTIPART, "u", n))).toEqual([2, 3]);
  expect([MULTIPART, OBJECT].some((object) => layout.needsPart(object, "other", 2))).toBe(false);
});

describe("segment sizes", () => {
  it.each([
    [0, [8]],
    [GIB / 2, [128, 32, 8]],
    [128 * GIB + 1, [1024, 256, 64, 16, 8]],
    [100 * 1024 * GIB, [32_768, 8192, 2048, 512, 128, 32, 8]],
  ])("for a store of %i bytes are %j MiB", (storeBytes, want) => {
    const sizes = layout.computeSegmentSizes(storeBytes, layout.SEGMENT_SIZES);
    expect(sizes.map((bytes) => bytes / MIB)).toEqual(want);
  });

  it.each([1, 10])("fill disks of %i TiB with less than 1,500 segments", (tebibytes) => {
    const totalBytes = tebibytes * 1024 * GIB;
    let [storeBytes, count] = [0, 0];
    for (; storeBytes < totalBytes; count += 1) {
      const freeBytes = totalBytes - storeBytes;
      const room = { freeBytes, largestBytes: freeBytes, spread: 1 };
      const demand = { storeBytes, gateways: 2, largestSealedBytes: 0, reserveBytes: 0, room };
      const [sizeBytes = Infinity] = layout.planSegment(demand, layout.SEGMENT_SIZES).tries;
      expect(sizeBytes).toBeLessThanOrEqual(Math.max(16 * MIB, freeBytes / 32));
      storeBytes += sizeBytes;
    }
    expect(count).toBeLessThan(1500);
  });

  it("let ten TiB fit into about a thousand segments", () => {
    let [bytes, count] = [0, 0];
    for (; bytes < 10 * 1024 * GIB; count += 1) {
      bytes += layout.computeSegmentSizes(bytes, layout.SEGMENT_SIZES)[0] ?? Infinity;
    }
    expect(Math.round(count / 200)).toBe(5);
  });
});
