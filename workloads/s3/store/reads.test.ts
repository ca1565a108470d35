import { describe, expect, it, jest } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { type Chunk, OBJECT, objectWithChunks, PART } from "#workloads/core/s3/layout/entries.ts";
import { partWithChunks, PREFIX } from "#workloads/core/s3/layout/entries.ts";

import { STORE_TUNING } from "./context.ts";
import { accepted, bodyOf, CHUNK, collect, type Gateway, get, put } from "./testing/site.ts";
import { type Site, startSite, textOf } from "./testing/site.ts";

type Started = Awaited<ReturnType<typeof startSite>>;

/** Moves every chunk and destroys the old segments, as the sweeper does in time. */
async function compact(site: Site, gateway: Gateway): Promise<void> {
  await gateway.placements.rotate();
  const placement = gateway.placements.begin("compaction");
  const old = new Set<string>();
  const move = (chunks: readonly Chunk[]): Promise<Chunk[]> => {
    for (const { segment } of chunks) old.add(segment.name);
    return Promise.all(chunks.map((c) => placement.append(site.disks.read(c.segment, c))));
  };
  const set = [];
  for (const { key, value } of site.index.entries(PREFIX.object)) {
    const object = OBJECT.decode(value);
    if (object.content.kind !== "chunks") continue;
    const chunks = await move(object.content.chunks);
    set.push({ key, value: OBJECT.encode(objectWithChunks(object, chunks)) });
  }
  for (const { key, value } of site.index.entries(PREFIX.part)) {
    const part = PART.decode(value);
    set.push({ key, value: PART.encode(partWithChunks(part, await move(part.chunks))) });
  }
  site.index.commitNow({ conditions: [], set, remove: [] });
  placement.end();
  for (const name of old) site.disks.volumes.delete(name);
}

describe.each([
  ["in its own entry", 3 * CHUNK],
  ["in a part entry", 12 * CHUNK + 5],
])("an object with its chunks %s", (_, size) => {
  const text = textOf(size);

  it("gives every range", async () => {
    const { gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", text);
    const object = accepted(await gateway.objects.open(bucket, "a"));
    const edges = [0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK, size - 1, size];
    for (const [at, start] of edges.entries()) {
      for (const end of edges.slice(at)) {
        expect(await collect(object.read(start, end))).toBe(text.slice(start, end));
      }
    }
    expect(object.parts()).toBeUndefined();
  });

  it("is followed when compaction moves it during the read", async () => {
    const { site, gateway, bucket } = await startSite({ chunksInFlight: 1 });
    await put(gateway, bucket, "a", text);
    const pieces: Uint8Array[] = [];
    for await (const piece of accepted(await gateway.objects.open(bucket, "a")).read(0, size)) {
      if (pieces.push(piece) <= 2) await compact(site, gateway);
    }
    expect(Buffer.concat(pieces).toString()).toBe(text);
  });

  it("gives the opened version or fails, never the bytes of the next", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", text);
    const object = accepted(await gateway.objects.open(bucket, "a"));
    const remove = site.index.entries(PREFIX.part).map(({ key }) => key);
    await put(gateway, bucket, "a", textOf(size, 2));
    expect(await collect(object.read(0, size))).toBe(text);
    site.index.commitNow({ conditions: [], set: [], remove });
    await compact(site, gateway);
    await expect(collect(object.read(0, size))).rejects.toMatchObject({ code: "GONE" });
  });

  it("fails if a chunk is damaged", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", text);
    const chunk = [...site.disks.volumes.values()][0]?.chunks.get(CHUNK);
    assert(chunk !== undefined, "the first segment has a second chunk");
    chunk.fill(0);
    const failure = { name: "StoreError", code: "DAMAGED" };
    await expect(get(gateway, bucket, "a")).rejects.toMatchObject(failure);
  });
});

it("reads a bounded number of chunks ahead", async () => {
  const { site, gateway, bucket } = await startSite();
  await put(gateway, bucket, "a", textOf(20 * CHUNK));
  let reads = 0;
  gateway.segments.gate = (call, effect) => {
    if (call.kind === "read") reads += 1;
    return Promise.resolve().then(effect);
  };
  const object = accepted(await gateway.objects.open(bucket, "a"));
  await object
    .read(0, 20 * CHUNK)
    [Symbol.asyncIterator]()
    .next();
  await site.pass();
  expect(reads).toBe(4);
});

/** Reads a range of the object "a", and counts what the index and the segments were asked for. */
async function costOf({ site, gateway, bucket }: Started, start: number, end: number) {
  const gets = jest.spyOn(site.index, "get");
  const ranges = jest.spyOn(gateway.segments, "readRange");
  const text = await collect(accepted(await gateway.objects.open(bucket, "a")).read(start, end));
  const keys = gets.mock.calls.map(([key]) => key);
  const chunkBytes = ranges.mock.calls.reduce((sum, [, , one]) => sum + one.end - one.start, 0);
  jest.restoreAllMocks();
  const values = await Promise.all(keys.map((key) => site.index.get(key)));
  const indexBytes = values.reduce((sum, value) => sum + (value?.length ?? 0), 0);
  return { text, indexReads: keys.length, indexBytes, chunkBytes };
}

describe("the cost of a range", () => {
  it("is small within a PUT of as many chunks as 5 GiB have", async () => {
    const { inlineChunks, segmentSizes } = STORE_TUNING;
    const started = await startSite({ chunkBytes: 16, inlineChunks, segmentSizes });
    const whole = textOf(5120 * 16);
    await put(started.gateway, started.bucket, "a", whole);
    const text = whole.slice(70_001, 70_005);
    const first = await costOf(started, 70_001, 70_005);
    const second = await costOf(started, 70_001, 70_005);
    expect(first).toMatchObject({ text, indexReads: 2, chunkBytes: 4 });
    expect(first.indexBytes).toBeLessThan(8192);
    expect(second).toMatchObject({ text, indexReads: 1, chunkBytes: 4 });
    expect(second.indexBytes).toBeLessThan(256);
    expect(await get(started.gateway, started.bucket, "a")).toBe(whole);
  }, 60_000);

  it("is one index read within a known part of an upload", async () => {
    const started = await startSite();
    const [{ objects }, { bucket }] = [started.gateway, started];
    const upload = accepted(await objects.createUpload(bucket, "a", { headers: [] }));
    const putPart = async (number: number) =>
      accepted(await objects.putPart(bucket, upload, number, bodyOf(textOf(CHUNK, number))));
    const parts = await Promise.all([1, 2, 3].map(putPart));
    accepted(await objects.complete(bucket, upload, { parts, finish: () => ({ etag: "e" }) }));
    expect(await costOf(started, CHUNK, 2 * CHUNK)).toMatchObject({ indexReads: 3 });
    const text = textOf(CHUNK, 2).slice(5, 9);
    expect(await costOf(started, CHUNK + 5, CHUNK + 9)).toMatchObject({ text, indexReads: 1 });
  });

  it("rises once after a compaction, and after a write of another gateway", async () => {
    const started = await startSite();
    const { site, gateway, bucket } = started;
    const expectReload = async (whole: string): Promise<void> => {
      const text = whole.slice(0, 9);
      expect(await costOf(started, 0, 9)).toMatchObject({ text, indexReads: 2 });
      expect(await costOf(started, 0, 9)).toMatchObject({ text, indexReads: 1 });
    };
    const [older, newer] = [textOf(5 * CHUNK), textOf(5 * CHUNK, 2)];
    await put(gateway, bucket, "a", older);
    await expectReload(older);
    await compact(site, gateway);
    await site.pass();
    await expectReload(older);
    await put(site.start(), bucket, "a", newer);
    await site.pass();
    await expectReload(newer);
  });
});
