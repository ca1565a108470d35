// A running sweeper on disks with faults, as the operator sees it through the admin API.
import { expect, it, jest } from "@jest/globals";

import type { S3BucketReport, S3StoreReport } from "#api/workload/s3/s3-admin.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { adminPage } from "../admin/routes.ts";
import { SegmentError, type SegmentFault } from "../segments/port.ts";
import { accepted, CHUNK, put, startSite, textOf } from "../store/testing/site.ts";
import { DAMAGE_PAGE } from "./damage-list.ts";
import { startSweeper } from "./sweeper.ts";

const LOOK_MS = 80_000;
const BAD = "!".repeat(CHUNK);

async function start(intervalMs = 3 * LOOK_MS) {
  const { site, gateway: store, bucket } = await startSite();
  const [{ index }, { segments, placements }] = [site, store];
  const faults = new Map<string, SegmentFault>();
  const list = segments.list.bind(segments);
  segments.list = async () =>
    (await list()).map((one) => {
      const fault = faults.get(one.name);
      return fault === undefined ? one : { ...one, fault };
    });
  const tuning = { intervalMs };
  startSweeper({ index, segments, placements, log, clock: site, scheduler: site, tuning });
  const ask = async (url: string): Promise<unknown> => {
    const request = { method: "GET", url: `/v1/${url}`, body: "" };
    return JSON.parse((await adminPage({ index, store, secretOf: () => "" }, request)).body);
  };
  return {
    site,
    store,
    bucket,
    faults,
    ask,
    damage: async (name = "pictures", page = 1) =>
      ((await ask(`buckets/${name}?damagePage=${page}`)) as S3BucketReport).damage,
    total: async () => ((await ask("status")) as S3StoreReport).damagedObjects,
    report(fault: SegmentFault) {
      for (const name of site.disks.volumes.keys()) faults.set(name, fault);
    },
    /** Damages the chunks that hold BAD, and reports exactly those. */
    corrupt() {
      for (const [name, { chunks }] of site.disks.volumes) {
        const bad = [...chunks].filter(([, bytes]) => Buffer.from(bytes).toString() === BAD);
        for (const [, bytes] of bad) bytes.fill(0);
        faults.set(
          name,
          bad.map(([offset]) => ({ offset, lengthBytes: CHUNK })),
        );
      }
    },
  };
}

it("names each damaged object once, in its own bucket, until it is replaced", async () => {
  const bed = await start();
  const { site, store, bucket } = bed;
  await store.admin.putBucket("other", { owner: "other", cors: [] });
  await put(store, accepted(await store.objects.getBucket("other")), "theirs", BAD);
  await put(store, bucket, "sound", textOf(CHUNK));
  await put(store, bucket, "large", textOf(5 * CHUNK) + BAD + BAD);
  const read = jest.spyOn(store.segments, "read");
  await site.pass(LOOK_MS);
  bed.corrupt();
  await site.pass(LOOK_MS);
  expect((await bed.damage())?.items).toEqual([{ key: "large", cause: "Corrupt" }]);
  expect((await bed.damage("other"))?.items).toEqual([{ key: "theirs", cause: "Corrupt" }]);
  expect([await bed.total(), read.mock.calls.length]).toEqual([2, 2]);

  await store.admin.deleteBucket("other", "other");
  expect(await bed.total()).toBe(1);
  await put(store, bucket, "large", "again");
  await site.pass(4 * LOOK_MS);
  expect(site.index.entries("sweeper/damage/")).toEqual([]);
});

it.each([
  ["succeeds", undefined, undefined],
  ["lacks the passphrase", "KEY", undefined],
  ["is not answered", "UNAVAILABLE", [{ key: "a", cause: "Unavailable" }]],
] as const)("judges a suspect range by a read that %s", async (_name, code, items) => {
  const bed = await start();
  await put(bed.store, bed.bucket, "a", "text");
  const read = jest.spyOn(bed.store.segments, "read");
  if (code !== undefined) read.mockRejectedValue(new SegmentError(code, "no"));
  bed.report([{ offset: 0, lengthBytes: CHUNK }]);
  await bed.site.pass(LOOK_MS);
  expect(read).toHaveBeenCalled();
  expect((await bed.damage())?.items).toEqual(items);
});

it("names the objects of a missing segment", async () => {
  const bed = await start();
  await put(bed.store, bed.bucket, "a", "text");
  bed.site.disks.volumes.clear();
  await bed.site.pass(2 * LOOK_MS);
  expect((await bed.damage())?.items).toEqual([{ key: "a", cause: "Missing" }]);
});

it.each([
  [DAMAGE_PAGE.items + 1, 4],
  [40, 1024],
])("lists %i keys of %i bytes in two pages while their targets are down", async (count, bytes) => {
  const bed = await start();
  const keys = Array.from({ length: count }, (_, n) => String(n).padStart(bytes, "0"));
  for (const key of keys) await put(bed.store, bed.bucket, key, "text");
  bed.report("Unavailable");
  await bed.site.pass(LOOK_MS);
  const pages = [await bed.damage(), await bed.damage("pictures", 9)];
  expect(pages[1]).toMatchObject({ objects: count, page: 2, pages: 2 });
  expect(pages.flatMap((page) => page?.items.map(({ key }) => key))).toEqual(keys);
  bed.faults.clear();
  await bed.site.pass(LOOK_MS);
  expect([await bed.damage(), await bed.total()]).toEqual([undefined, undefined]);
});

it("refuses a page that is no positive number", async () => {
  const { ask } = await start();
  expect(await ask("buckets/pictures?damagePage=0")).toEqual({
    message: "damagePage counts from 1",
  });
});

it("repeats a read that was not answered without waiting for a sweep", async () => {
  const bed = await start(100 * LOOK_MS);
  await put(bed.store, bed.bucket, "a", "text");
  await bed.site.pass(2 * LOOK_MS);
  const read = jest.spyOn(bed.store.segments, "read");
  read.mockRejectedValue(new SegmentError("UNAVAILABLE", "no"));
  bed.report([{ offset: 0, lengthBytes: CHUNK }]);
  await bed.site.pass(LOOK_MS);
  expect(await bed.total()).toBe(1);
  read.mockRestore();
  await bed.site.pass(LOOK_MS);
  expect(await bed.total()).toBeUndefined();
});

it("names a damaged version that is no longer current", async () => {
  const bed = await start();
  const { site, store, bucket } = bed;
  await store.admin.putBucket("pictures", { owner: "shop", cors: [], versioning: "Enabled" });
  const { versionId } = accepted(await put(store, bucket, "k", BAD));
  await put(store, bucket, "k", "sound");
  bed.corrupt();
  await site.pass(2 * LOOK_MS);
  expect((await bed.damage())?.items).toEqual([{ key: "k", versionId, cause: "Corrupt" }]);
});
