// Tests the metrics of an in-memory store with a real sweeper, on a virtual clock.
import { expect, it } from "@jest/globals";

import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { createMetrics } from "./metrics.ts";
import { put, SEGMENT_BYTES, startSite, textOf } from "./store/testing/site.ts";
import { recordBackups, startSweeper } from "./sweeper/index.ts";

async function start(timeoutMs = 60_000) {
  const { site, gateway, bucket } = await startSite();
  const { index } = site;
  const { segments, placements } = gateway;
  const sweeper = startSweeper({ index, segments, placements, log, clock: site, scheduler: site });
  const metrics = createMetrics("main", { index, store: gateway, sweeper }, timeoutMs);
  /** Values by series, without the prefix and the store's label, which every series must have. */
  const scrape = async (): Promise<Record<string, number>> => {
    const lines = (await metrics.registry.metrics()).split("\n").filter((one) => /^\w/.test(one));
    expect(lines.filter((line) => !/^rawstor_s3_.*store="main"/.test(line))).toEqual([]);
    const short = lines.map((line) => line.replaceAll(/^rawstor_s3_|,?store="main",?/g, ""));
    const pairs = short.map((line) => line.replace("{}", "").split(" "));
    return Object.fromEntries(pairs.map(([name = "", value]) => [name, Number(value)]));
  };
  return { site, gateway, bucket, scrape, onRequest: metrics.onRequest };
}

it("counts requests by operation and status", async () => {
  const { scrape, onRequest } = await start();
  const report = { code: undefined, seconds: 0.2, receivedBytes: 5, sentBytes: 1 };
  for (const status of [200, 200, 503]) onRequest({ ...report, operation: "PutObject", status });
  expect(await scrape()).toMatchObject({
    'requests_total{operation="PutObject",status="200"}': 2,
    'requests_total{operation="PutObject",status="503"}': 1,
    'request_duration_seconds_count{operation="PutObject"}': 3,
    'body_bytes_total{direction="received"}': 15,
    'body_bytes_total{direction="sent"}': 3,
  });
});

it("shows the last scan and the last backup", async () => {
  const { site, gateway, bucket, scrape } = await start();
  await put(gateway, bucket, "a", textOf(5000));
  await site.pass(30_000);
  expect(await scrape()).not.toHaveProperty("index_backup_timestamp_seconds");
  await recordBackups(site.index, { required: true, lastGoodStartMs: 7000 });
  const found = await scrape();
  expect(found).toMatchObject({
    index_up: 1,
    writable: 1,
    space_short: 0,
    sweeper_elected: 1,
    sweeps_total: 1,
    objects: 1,
    object_bytes: 5000,
    live_bytes: 8192,
    missing_segments: 0,
    damaged_objects: 0,
    index_backup_timestamp_seconds: 7,
  });
  expect(site.nowMs() / 1000 - (found["last_scan_timestamp_seconds"] ?? 0)).toBeLessThan(31);
});

it("shows that the disks are full", async () => {
  const { site, gateway, bucket, scrape } = await start();
  site.disks.capacityBytes = site.disks.usedBytes;
  const upload = put(gateway, bucket, "a", textOf(3 * SEGMENT_BYTES));
  await expect(upload).rejects.toMatchObject({ code: "FULL" });
  expect(await scrape()).toMatchObject({ writable: 0 });
  await site.pass(30_000);
  expect(await scrape()).toMatchObject({ space_short: 1 });
});

it.each([
  ["fails", () => Promise.resolve("unavailable" as const)],
  ["is silent", () => new Promise<undefined>(() => undefined)],
])("answers without the store's figures while the index %s", async (_, intercept) => {
  const { site, scrape } = await start(20);
  await site.pass(30_000);
  site.index.intercept = intercept;
  const found = await scrape();
  expect(found).toMatchObject({ index_up: 0, sweeps_total: 1 });
  expect(found).not.toHaveProperty("objects");
});
