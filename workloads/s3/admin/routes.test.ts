import { afterEach, expect, it, jest } from "@jest/globals";

import { s3AdminPaths } from "#api/workload/s3/s3-admin.ts";
import { silentLogger as log } from "#workloads/platform/index.ts";

import { STORE_TUNING } from "../store/context.ts";
import { openStore } from "../store/index.ts";
import { startSite } from "../store/testing/site.ts";
import { MemoryIndex } from "../testing/memory-index.ts";
import { MemorySegments } from "../testing/memory-segments.ts";
import { adminPage } from "./routes.ts";

afterEach(() => void jest.useRealTimers());

it("reports a silent index before the operator gives up", async () => {
  jest.useFakeTimers();
  const index = new MemoryIndex();
  const store = openStore({ index, segments: new MemorySegments(), log, segmentPrefix: "test" });
  jest.spyOn(index, "get").mockReturnValue(new Promise<undefined>(() => undefined));
  const request = { method: "GET", url: s3AdminPaths.status, body: "" };
  const page = adminPage({ index, store, secretOf: (id) => id }, request);
  await jest.advanceTimersByTimeAsync(14_000);
  expect((await page).body).toMatch(/^\{"index":"Unavailable","message":"it has been silent/);
});

it("reports that another gateway cannot store, until it can", async () => {
  const { site, gateway: store } = await startSite();
  const report = async (): Promise<unknown> => {
    await site.pass(STORE_TUNING.refillRetryMs + 2 * STORE_TUNING.heartbeatMs);
    const request = { method: "GET", url: s3AdminPaths.status, body: "" };
    const page = await adminPage({ index: site.index, store, secretOf: () => "" }, request);
    return JSON.parse(page.body);
  };
  site.disks.capacityBytes = site.disks.usedBytes;
  // This leaves the store only its reserve.
  await store.placements.begin("upload").append(new Uint8Array(1));
  site.start();
  expect(await report()).toMatchObject({ writeProblem: expect.stringContaining("no room") });
  expect(await store.admin.status()).toEqual({ index: "Ready" });
  site.disks.capacityBytes = Infinity;
  expect(await report()).toEqual({ index: "Ready" });
});

it("reports the buckets that have public prefixes", async () => {
  const { site, gateway: store } = await startSite();
  await store.admin.putBucket("logos", { owner: "web", cors: [], publicPrefixes: [""] });
  const request = { method: "GET", url: s3AdminPaths.status, body: "" };
  const page = await adminPage({ index: site.index, store, secretOf: () => "" }, request);
  expect(JSON.parse(page.body)).toMatchObject({ publicBuckets: [{ name: "logos", owner: "web" }] });
});
