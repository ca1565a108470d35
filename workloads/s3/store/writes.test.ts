import { describe, expect, it } from "@jest/globals";

import { PREFIX } from "#workloads/core/s3/layout/entries.ts";

import type { IndexCall } from "../testing/memory-index.ts";
import { STORE_LIMITS } from "./object-store.ts";
import { accepted, bodyOf, CHUNK, codeOf, etagOf, get, put } from "./testing/site.ts";
import { startSite, textOf } from "./testing/site.ts";

describe("put", () => {
  it.each([0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 3 * CHUNK, 3 * CHUNK + 1, 30 * CHUNK + 7])(
    "stores %i bytes for every gateway, with or without an announced size",
    async (size) => {
      const { site, gateway, bucket } = await startSite();
      const text = textOf(size);
      const info = await put(gateway, bucket, "a", text);
      await put(gateway, bucket, "b", { ...bodyOf(text), sizeBytes: size });
      expect(info).toMatchObject({ key: "a", sizeBytes: size, etag: etagOf(text) });
      const other = site.start();
      expect([await get(other, bucket, "a"), await get(other, bucket, "b")]).toEqual([text, text]);
      const parts = size > 3 * CHUNK ? Math.ceil(size / (24 * CHUNK)) : 0;
      expect(site.index.entries(PREFIX.part)).toHaveLength(2 * parts);
    },
  );

  it("needs one call of the index for a small PUT and one for a GET", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "first");
    await site.pass();
    const calls: IndexCall["kind"][] = [];
    site.index.intercept = (call) => void calls.push(call.kind);
    await put(gateway, accepted(await gateway.objects.getBucket("pictures")), "a", "second");
    expect(await get(gateway, bucket, "a")).toBe("second");
    expect(calls).toEqual(["commit", "get"]);
  });

  it("stops reading the body until its chunks are durable, and then commits", async () => {
    const { site, gateway, bucket } = await startSite();
    const disk = Promise.withResolvers<undefined>();
    gateway.segments.gate = async (call, effect) => {
      if (call.kind === "append") await disk.promise;
      return effect();
    };
    let pieces = 0;
    async function* bytes(): AsyncGenerator<Uint8Array> {
      while (pieces < 20) yield await Promise.resolve(new Uint8Array(CHUNK).fill((pieces += 1)));
    }
    const large = put(gateway, bucket, "a", { bytes: bytes(), digests: () => ({ etag: "e" }) });
    const small = put(gateway, bucket, "b", "small");
    await site.pass();
    expect([pieces, site.index.entries(PREFIX.object)]).toEqual([4, []]);
    disk.resolve(undefined);
    expect(await Promise.all([large, small])).toMatchObject([{ sizeBytes: 20 * CHUNK }, {}]);
  });

  it("commits nothing and rethrows if the body or its digests throw", async () => {
    const { gateway, bucket } = await startSite();
    const error = new Error("the checksum differs");
    const fail = (): never => {
      throw error;
    };
    const text = textOf(5 * CHUNK);
    await expect(put(gateway, bucket, "a", bodyOf(text, fail))).rejects.toBe(error);
    await expect(put(gateway, bucket, "a", { ...bodyOf(text), digests: fail })).rejects.toBe(error);
    expect(await get(gateway, bucket, "a")).toBeUndefined();
  });

  it("refuses input past the limits", async () => {
    const { gateway, bucket } = await startSite();
    const headers = [["x-amz-meta-a", "v".repeat(STORE_LIMITS.headerBytes)]] as const;
    const results = [
      await put(gateway, bucket, "é".repeat(512), ""),
      await put(gateway, bucket, "é".repeat(513), ""),
      await put(gateway, bucket, "", ""),
      await put(gateway, bucket, "a\0", ""),
      await put(gateway, bucket, "\ud800", ""),
      await put(gateway, bucket, "a", { ...bodyOf(""), sizeBytes: STORE_LIMITS.bodyBytes + 1 }),
      await gateway.objects.put(bucket, "a", bodyOf(""), { headers }),
    ];
    expect(results.map(codeOf).join(" ")).toBe(
      "ok KeyTooLongError InvalidArgument InvalidArgument InvalidArgument " +
        "EntityTooLarge MetadataTooLarge",
    );
    expect(await get(gateway, bucket, "a".repeat(5000))).toBeUndefined();
  });

  it.each([
    ["old", { ifNoneMatch: "*" }, "PreconditionFailed"],
    ["old", { ifNoneMatch: etagOf("old") }, "PreconditionFailed"],
    ["old", { ifNoneMatch: "other" }, "ok"],
    ["old", { ifMatch: etagOf("old") }, "ok"],
    ["old", { ifMatch: "*" }, "ok"],
    ["old", { ifMatch: "other" }, "PreconditionFailed"],
    [undefined, { ifNoneMatch: "*" }, "ok"],
    [undefined, { ifMatch: "*" }, "NoSuchKey"],
  ])("over %s with %j is %s", async (old, conditions, want) => {
    const { gateway, bucket } = await startSite();
    if (old !== undefined) await put(gateway, bucket, "a", old);
    expect(codeOf(await put(gateway, bucket, "a", "new", conditions))).toBe(want);
    expect(await get(gateway, bucket, "a")).toBe(want === "ok" ? "new" : old);
  });

  it("lets one of many concurrent If-None-Match writes succeed", async () => {
    const { site, gateway, bucket } = await startSite();
    const other = site.start();
    const results = await Promise.all(
      Array.from({ length: 20 }, (_, n) =>
        put(n % 2 === 0 ? gateway : other, bucket, "a", `${n}`, { ifNoneMatch: "*" }),
      ),
    );
    const winners = results.flatMap((result, n) => (codeOf(result) === "ok" ? [`${n}`] : []));
    expect(winners).toEqual([await get(gateway, bucket, "a")]);
  });

  it("is refused if the bucket is deleted and made again during the upload", async () => {
    const { site, gateway, bucket } = await startSite();
    const body = bodyOf("late", async () => {
      await gateway.admin.deleteBucket("pictures", "shop");
      await gateway.admin.putBucket("pictures", bucket.settings);
    });
    expect(codeOf(await put(gateway, bucket, "a", body))).toBe("NoSuchBucket");
    expect(site.index.entries(PREFIX.object)).toEqual([]);
  });
});

describe("replaceHeaders", () => {
  const headers = [["content-type", "image/png"]] as const;

  it("keeps the bytes where they are", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "bytes");
    const source = accepted(await gateway.objects.open(bucket, "a"));
    await gateway.placements.rotate();
    await site.pass(1000);
    await gateway.objects.replaceHeaders(bucket, source, headers);
    const modifiedMs = source.info.modifiedMs + 1000;
    expect(await gateway.objects.open(bucket, "a")).toMatchObject({
      version: source.version,
      info: { headers, modifiedMs },
    });
    expect(await get(gateway, bucket, "a")).toBe("bytes");
  });

  it("does not touch a later version", async () => {
    const { gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "old");
    const source = accepted(await gateway.objects.open(bucket, "a"));
    const later = await put(gateway, bucket, "a", "new");
    expect(codeOf(await gateway.objects.replaceHeaders(bucket, source, headers))).toBe("ok");
    expect((await gateway.objects.open(bucket, "a"))?.info).toEqual(later);
  });
});

describe("delete", () => {
  it("answers for each key", async () => {
    const { site, gateway, bucket } = await startSite();
    for (const key of ["a", "b", "c"]) await put(gateway, bucket, key, key);
    const results = await gateway.objects.deleteMany(bucket, [
      { key: "a" },
      { key: "a" },
      { key: "b", ifMatch: "other" },
      { key: "c", ifMatch: etagOf("c") },
      { key: "absent", ifMatch: "other" },
      { key: "k".repeat(1025) },
    ]);
    expect(results.map(codeOf).join(" ")).toBe("ok ok PreconditionFailed ok ok KeyTooLongError");
    expect(site.index.entries(PREFIX.object).map(({ key }) => key.at(-1))).toEqual(["b"]);
  });

  it("removes a thousand of the longest keys in a few commits", async () => {
    const { site, gateway, bucket } = await startSite();
    const keys = Array.from({ length: 1000 }, (_, n) => ({ key: `${n}`.padEnd(1024, "k") }));
    await Promise.all(keys.map(({ key }) => put(gateway, bucket, key, "")));
    expect(site.index.entries(PREFIX.object)).toHaveLength(1000);
    let calls = 0;
    site.index.intercept = () => void (calls += 1);
    await gateway.objects.deleteMany(bucket, keys);
    expect(site.index.entries(PREFIX.object)).toEqual([]);
    expect(calls).toBeLessThan(10);
  });

  it("works in a full index, beside a PUT that does not", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "a");
    site.index.isFull = true;
    const calls = [put(gateway, bucket, "b", ""), gateway.objects.delete(bucket, "a")];
    expect(await Promise.allSettled(calls)).toMatchObject([
      { reason: { name: "StoreError", code: "FULL" } },
      { status: "fulfilled" },
    ]);
    expect(site.index.entries(PREFIX.object)).toEqual([]);
  });
});
