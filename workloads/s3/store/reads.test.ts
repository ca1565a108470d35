import { describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { type Chunk, OBJECT, objectWithChunks, PART } from "#workloads/core/s3/layout/entries.ts";
import { partWithChunks, PREFIX } from "#workloads/core/s3/layout/entries.ts";

import { accepted, CHUNK, collect, type Gateway, get, put } from "./testing/site.ts";
import { type Site, startSite, textOf } from "./testing/site.ts";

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
