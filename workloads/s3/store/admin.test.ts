import { describe, expect, it } from "@jest/globals";

import { LAYOUT_VERSION, STORE_KEY, USAGE, usageKey } from "#workloads/core/s3/layout/entries.ts";

import { STORE_TUNING } from "./context.ts";
import { accepted, bodyOf, codeOf, get, put, Site, startSite, textOf } from "./testing/site.ts";

const { lookupTtlMs } = STORE_TUNING;
const KEY = { owner: "shop", grants: [{ bucket: "b", bucketId: "1", access: "Read" }] } as const;

describe("an index", () => {
  it("stays empty until it is initialized", async () => {
    const site = new Site();
    const { admin, objects } = site.start();
    const calls = await Promise.allSettled([
      objects.getKey("id"),
      objects.getBucket("b"),
      admin.getBucket("b"),
      admin.putBucket("b", { owner: "shop", cors: [] }),
      admin.deleteBucket("b", "shop"),
      admin.putKey("id", KEY),
      admin.deleteKey("id"),
      admin.listKeys(),
    ]);
    expect(calls).toMatchObject(calls.map(() => ({ reason: { code: "UNINITIALIZED" } })));
    await site.pass(30_000);
    expect([await admin.status(), site.index.entries()]).toEqual([{ index: "Empty" }, []]);
    expect([await admin.initialize(), await admin.status()]).toEqual(["done", { index: "Ready" }]);
    await site.pass(1000);
    expect([site.disks.volumes.size, await admin.initialize()]).toEqual([2, "done"]);
  });

  it("of a newer format is refused", async () => {
    const site = new Site();
    const set = [{ key: STORE_KEY, value: Uint8Array.of(LAYOUT_VERSION + 1) }];
    site.index.commitNow({ conditions: [], set, remove: [] });
    const { admin } = site.start();
    await expect(admin.putKey("id", KEY)).rejects.toThrow("upgrade the gateway");
    expect((await admin.status()).index).toBe("Unavailable");
    expect(site.index.entries()).toEqual(set);
  });
});

describe("a bucket", () => {
  it("belongs to its first owner, and keeps its id and objects when settings change", async () => {
    const { gateway, bucket } = await startSite();
    const { admin } = gateway;
    expect(await admin.putBucket("pictures", { owner: "other", cors: [] })).toBe("other-owner");
    expect(await admin.deleteBucket("pictures", "other")).toBe("other-owner");
    const settings = { owner: "shop", cors: [], expiryDays: 3 };
    const body = bodyOf("a", () => admin.putBucket("pictures", settings));
    expect(codeOf(await put(gateway, bucket, "a", body))).toBe("ok");
    expect(await admin.getBucket("pictures")).toEqual({ id: bucket.id, settings });
  });

  it("shows nothing old under a reused name", async () => {
    const { gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "old");
    await gateway.admin.deleteBucket("pictures", "shop");
    expect(await gateway.objects.getBucket("pictures")).toBeUndefined();
    await gateway.admin.putBucket("pictures", { owner: "other", cors: [] });
    const reused = accepted(await gateway.objects.getBucket("pictures"));
    expect(await get(gateway, reused, "a")).toBeUndefined();
  });
});

describe("a key", () => {
  it("works everywhere at once, and nowhere soon after its revocation", async () => {
    const { site, gateway } = await startSite();
    const { objects } = site.start();
    expect(await objects.getKey("id")).toBeUndefined();
    await gateway.admin.putKey("id", KEY);
    expect([await objects.getKey("id"), await gateway.admin.listKeys()]).toEqual([KEY, ["id"]]);
    await gateway.admin.deleteKey("id");
    await site.pass(lookupTtlMs);
    expect(await objects.getKey("id")).toBeUndefined();
    expect(await objects.getKey("x".repeat(5000))).toBeUndefined();
  });

  it("is not served from an old cache while the index is down", async () => {
    const { site, gateway } = await startSite();
    await gateway.admin.putKey("id", KEY);
    await gateway.objects.getKey("id");
    site.index.intercept = () => "unavailable";
    await site.pass(lookupTtlMs);
    await expect(gateway.objects.getKey("id")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });
});

describe("a quota", () => {
  it("counts objects and parts, allows replacing, and returns deleted space at once", async () => {
    const { gateway, bucket } = await startSite({}, { quotaBytes: 100 });
    const { objects } = gateway;
    const upload = accepted(await objects.createUpload(bucket, "u", { headers: [] }));
    const results = [
      await put(gateway, bucket, "a", textOf(60)),
      await objects.putPart(bucket, upload, 1, bodyOf(textOf(40))),
      await put(gateway, bucket, "b", "x"),
      await put(gateway, bucket, "a", textOf(60)),
      await objects.delete(bucket, "a"),
      await put(gateway, bucket, "b", textOf(60)),
    ];
    expect(results.map(codeOf).join(" ")).toBe("ok ok QuotaExceeded ok ok ok");
  });

  it("refuses an announced size without reading the body", async () => {
    const { gateway, bucket } = await startSite({}, { quotaBytes: 100 });
    const body = { ...bodyOf("", () => Promise.reject(new Error("read"))), sizeBytes: 101 };
    expect(codeOf(await put(gateway, bucket, "a", body))).toBe("QuotaExceeded");
  });

  it("of a large bucket adds the gateway's later writes to the sweeper's count", async () => {
    const { site, gateway, bucket } = await startSite({ recountEntries: 5 }, { quotaBytes: 100 });
    const scan = async (bytes: number): Promise<void> => {
      const value = USAGE.encode({ objects: 6, bytes, uploadBytes: 10, scannedMs: site.nowMs() });
      const set = [{ key: usageKey(bucket.id), value }];
      site.index.commitNow({ conditions: [], set, remove: [] });
      await site.pass(lookupTtlMs);
    };
    await scan(60);
    expect(codeOf(await put(gateway, bucket, "a", textOf(30)))).toBe("ok");
    expect(codeOf(await put(gateway, bucket, "b", "x"))).toBe("QuotaExceeded");
    await scan(80);
    expect(codeOf(await put(gateway, bucket, "b", textOf(10)))).toBe("ok");
    expect(await gateway.admin.getBucket("pictures")).toMatchObject({
      usage: { objects: 6, bytes: 80 },
      scannedMs: site.nowMs() - lookupTtlMs,
    });
  });
});
