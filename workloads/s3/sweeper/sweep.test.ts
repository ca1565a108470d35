// Single sweeps over the real store, with changes placed at chosen moments of the scan.
import { afterEach, describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { journalVolumeNameOf } from "#api/workload/s3/s3-journal.ts";
import {
  GATEWAY,
  objectKey,
  PREFIX,
  RESERVE_WANTED_KEY,
  TOKEN,
} from "#workloads/core/s3/layout/entries.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { SegmentError } from "../segments/port.ts";
import { type Deletion, isRefusal, openStore, type Store, STORE_TUNING } from "../store/index.ts";
import { RoomSearch } from "../store/spares.ts";
import { type IndexCall, MemoryIndex } from "../testing/memory-index.ts";
import { MemorySegments } from "../testing/memory-segments.ts";
import { Candidate } from "./election.ts";
import { contextOf, DAY_MS } from "./options.ts";
import { recordBackups } from "./records.ts";
import { GatewayWatch, readSegments, sealSegments } from "./sealing.ts";
import { sweep } from "./sweep.ts";

const HOUR_MS = 3_600_000;
/** The size of four chunks. */
const SIZE = 16_384;
const stores: Store[] = [];

afterEach(() => Promise.all(stores.splice(0).map((store) => store.close())));

function bodyOf(text: string) {
  const bytes = (async function* () {
    yield await Promise.resolve(Buffer.from(text));
  })();
  return { bytes, digests: () => ({ etag: text }) };
}

/** A store without timers, so its heartbeat is never renewed. */
async function bed(expiryDays?: number) {
  const [index, segments] = [new MemoryIndex(), new MemorySegments()];
  const time = { wallMs: 1e12, monotonicMs: 0 };
  const clock = { nowMs: () => time.wallMs, monotonicMs: () => time.monotonicMs };
  const shared = { index, segments, log, clock, scheduler: { schedule: () => () => undefined } };
  const segmentSizes = { minBytes: SIZE, maxBytes: SIZE, shortBytes: SIZE, unitBytes: SIZE };
  const store = openStore({ ...shared, segmentPrefix: "s", tuning: { segmentSizes } });
  stores.push(store);
  const { objects, admin, placements } = store;
  await admin.initialize();
  await admin.putBucket("b", { owner: "o", cors: [], ...(expiryDays ? { expiryDays } : {}) });
  await recordBackups(index, { required: false });
  const bucket = await objects.getBucket("b");
  const options = { ...shared, placements, tuning: { pageEntries: 2 } };
  const context = contextOf(options);
  const term = await new Candidate(context).campaign();
  assert(bucket !== undefined && term !== undefined, "the store is set up");
  return {
    index,
    segments,
    time,
    store,
    objects,
    bucket,
    options,
    context,
    term,
    sweep: () => sweep(context, term, false),
    /** Moves the clocks of the sweeper and of all heartbeats. */
    async pass(spanMs: number) {
      time.wallMs += spanMs;
      const set = index.entries(PREFIX.gateway).map(({ key, value }) => ({
        key,
        value: GATEWAY.encode({ ...GATEWAY.decode(value), sentMs: time.wallMs }),
      }));
      await index.commit({ conditions: [], set, remove: [] });
    },
    put: (key: string, text = key) => objects.put(bucket, key, bodyOf(text), { headers: [] }),
    async read(key: string) {
      const object = await objects.open(bucket, key);
      if (object === undefined) return undefined;
      return Buffer.concat(await Array.fromAsync(object.read(0, object.info.sizeBytes))).toString();
    },
    written: () => [...segments.disks.volumes.values()].filter((one) => one.chunks.size > 0).length,
    /** Runs `change` once, just before the first such call takes effect. */
    before(matches: (call: IndexCall) => boolean, change: () => Promise<unknown>) {
      index.intercept = async (call) => {
        if (!matches(call)) return undefined;
        delete index.intercept;
        await change();
        return undefined;
      };
    },
  };
}

/** One sealed segment whose only object is deleted. */
async function withGarbage() {
  const b = await bed();
  await b.put("k");
  await b.store.placements.rotate();
  const entries = b.index.entries(PREFIX.object);
  await b.objects.delete(b.bucket, "k");
  return { ...b, entries };
}

/** Four sealed segments with one live chunk each. */
async function withSparseSegments() {
  const b = await bed();
  for (let at = 0; at < 16; at += 1) await b.put(`k${at >> 2}`);
  await b.store.placements.rotate();
  return b;
}

const scanOf = (prefix: string) => (call: IndexCall) =>
  call.kind === "scan" && call.scan.prefix === prefix;

it("deletes a segment only reclaimDelay after the scan that found it unreferenced", async () => {
  const b = await withGarbage();
  b.time.wallMs += 5 * HOUR_MS;
  expect((await b.sweep()).report.reclaimableBytes).toBe(SIZE);
  b.time.wallMs += HOUR_MS - 1;
  await b.sweep();
  expect(b.written()).toBe(1);
  b.time.wallMs += 1;
  await b.sweep();
  expect(b.written()).toBe(0);
});

it("waits for a good backup that began after that scan", async () => {
  const b = await withGarbage();
  await b.sweep();
  await recordBackups(b.index, { required: true, lastGoodStartMs: b.time.wallMs + 1000 });
  b.time.wallMs += 2 * HOUR_MS;
  expect((await b.sweep()).report.awaitingBackupBytes).toBe(SIZE);
  expect(b.written()).toBe(1);
  await recordBackups(b.index, { required: true, lastGoodStartMs: b.time.wallMs });
  await b.sweep();
  expect(b.written()).toBe(0);
});

it("keeps a marked segment whose reference has come back, and starts its delay again", async () => {
  const b = await withGarbage();
  await b.sweep();
  b.index.commitNow({ conditions: [], set: b.entries, remove: [] });
  b.time.wallMs += 2 * HOUR_MS;
  await b.sweep();
  expect(await b.read("k")).toBe("k");
  await b.objects.delete(b.bucket, "k");
  await b.sweep();
  expect(b.written()).toBe(1);
});

it("does not judge a segment that is sealed during the scan", async () => {
  const b = await bed();
  b.before(scanOf(PREFIX.part), () => b.put("k").then(() => b.store.placements.rotate()));
  expect((await b.sweep()).report.reclaimableBytes).toBe(0);
  expect(b.written()).toBe(1);
});

it("keeps the parts of an upload that is completed between its two reads", async () => {
  const b = await bed();
  const upload = await b.objects.createUpload(b.bucket, "k", { headers: [] });
  assert(!isRefusal(upload), "the upload begins");
  await b.objects.putPart(b.bucket, upload, 1, bodyOf("one"));
  await b.objects.putPart(b.bucket, upload, 2, bodyOf("left out"));
  const request = { parts: [{ number: 1, etag: "one" }], finish: () => ({ etag: "e" }) };
  b.before(
    (call) => call.kind === "get" && call.key.startsWith(PREFIX.upload),
    () => b.objects.complete(b.bucket, upload, request),
  );
  await b.sweep();
  await b.sweep();
  expect(await b.read("k")).toBe("one");
  expect(b.index.entries(PREFIX.part)).toHaveLength(1);
});

it("expires old objects, but not one that is overwritten meanwhile", async () => {
  const b = await bed(1);
  await Promise.all([b.put("a"), b.put("b")]);
  await b.pass(DAY_MS);
  b.before(
    (call) => call.kind === "commit" && call.batch.remove.includes(objectKey(b.bucket.id, "b")),
    () => b.put("b", "new"),
  );
  await b.sweep();
  expect([await b.read("a"), await b.read("b")]).toEqual([undefined, "new"]);
});

it("empties a deleted bucket, also in a full index, but not one that is new", async () => {
  const b = await bed();
  await b.put("k");
  await b.store.admin.deleteBucket("b", "o");
  b.before(scanOf(PREFIX.object), async () => {
    await b.store.admin.putBucket("b", { owner: "o", cors: [] });
    const bucket = await b.objects.getBucket("b");
    assert(bucket !== undefined, "the bucket exists");
    await b.objects.put(bucket, "new", bodyOf("x"), { headers: [] });
    b.index.isFull = true;
  });
  await b.sweep();
  expect(b.index.entries(PREFIX.object).map(({ key }) => key.split("/")[2])).toEqual(["new"]);
});

it("compacts, and leaves an entry alone that has changed", async () => {
  const b = await withSparseSegments();
  const key = objectKey(b.bucket.id, "k0");
  const sets = (call: IndexCall) =>
    call.kind === "commit" && call.batch.set.some((entry) => entry.key === key);
  b.before(sets, () => b.put("k0", "new"));
  const { movedChunks } = await sweep(b.context, b.term, true);
  expect(movedChunks).toBe(3);
  await b.sweep();
  b.time.wallMs += HOUR_MS;
  await b.sweep();
  expect(b.written()).toBe(2);
  expect(await Promise.all(["k0", "k1", "k2", "k3"].map((one) => b.read(one)))).toEqual([
    "new",
    "k1",
    "k2",
    "k3",
  ]);
});

it("compacts a full store into its reserve, and passes over a damaged chunk", async () => {
  const b = await withSparseSegments();
  const { disks } = b.segments;
  disks.capacityBytes = disks.usedBytes;
  [...disks.volumes.values()]
    .find(({ sealed }) => sealed)
    ?.chunks.forEach((chunk) => chunk.fill(0));
  expect((await sweep(b.context, b.term, true)).movedChunks).toBe(3);
  expect(b.index.getNow(RESERVE_WANTED_KEY)).toBeUndefined();
});

it("compacts other segments in the place of one that cannot be read", async () => {
  const b = await withSparseSegments();
  const context = { ...b.context, settings: { ...b.context.settings, compactionKeyBytes: 1 } };
  const [first = ""] = (await b.segments.list()).flatMap((one) => (one.sealed ? one.name : []));
  b.segments.disks.volumes.delete(first);
  const { report, movedChunks } = await sweep(context, b.term, true);
  expect([report.missingSegments, movedChunks]).toEqual([1, 0]);
  expect((await sweep(context, b.term, true)).movedChunks).toBe(1);
});

it("compacts segments that can be read again, although another one is lost", async () => {
  const b = await withSparseSegments();
  const context = { ...b.context, settings: { ...b.context.settings, compactionKeyBytes: 1 } };
  const { gate, disks } = b.segments;
  const [first = ""] = (await b.segments.list()).flatMap((one) => (one.sealed ? one.name : []));
  disks.volumes.delete(first);
  b.segments.gate = (call, effect) =>
    call.kind === "read"
      ? Promise.reject(new SegmentError("UNAVAILABLE", "no copy answers"))
      : gate(call, effect);
  await sweep(b.context, b.term, true);
  b.segments.gate = gate;
  let moved = 0;
  for (let round = 0; round < 4; round += 1) {
    moved += (await sweep(context, b.term, true)).movedChunks;
  }
  expect(moved).toBe(3);
});

it("lets uploads create segments again before all sparse ones are emptied", async () => {
  const b = await withSparseSegments();
  const context = { ...b.context, settings: { ...b.context.settings, reserveVictims: 2 } };
  await b.term.commit({ set: [{ key: RESERVE_WANTED_KEY, value: TOKEN.encode("wanted") }] });
  expect((await sweep(context, b.term, true)).movedChunks).toBe(2);
  expect(b.index.getNow(RESERVE_WANTED_KEY)).toBeUndefined();
});

it("reports and compacts although a volume cannot be sealed", async () => {
  const b = await withSparseSegments();
  const { gate, disks } = b.segments;
  for (const volume of disks.volumes.values()) volume.sealed = false;
  b.segments.gate = (call, effect) =>
    call.kind === "seal"
      ? Promise.reject(new SegmentError("UNAVAILABLE", "a required copy is unavailable"))
      : gate(call, effect);
  expect(await sweep(b.context, b.term, true)).toMatchObject({
    report: { objects: 4 },
    movedChunks: 4,
  });
});

it("seals other segments while one waits for a lost target", async () => {
  const b = await bed();
  await b.put("k");
  const known = await readSegments(b.term);
  const { gate } = b.segments;
  const second = Promise.withResolvers<undefined>();
  let seals = 0;
  b.segments.gate = async (call, effect) => {
    if (call.kind === "seal" && (seals += 1) === 2) second.resolve(undefined);
    if (call.kind === "seal") await second.promise;
    return await gate(call, effect);
  };
  await sealSegments(b.context, b.term, known);
  expect(seals).toBeGreaterThan(1);
});

it("reports an unknown volume, ends its lease and keeps it", async () => {
  const b = await bed();
  await (await b.segments.create("stranger", SIZE)).append(Buffer.from("x"));
  await b.sweep();
  b.time.wallMs += 9 * HOUR_MS;
  expect((await b.sweep()).report.unknownNames).toEqual(["stranger"]);
  expect(b.segments.disks.volumes.get("stranger")?.sealed).toBe(true);
  expect(b.written()).toBe(1);
});

it("neither seals nor reports the volumes of a journal", async () => {
  const b = await bed();
  const parts = { store: "s", role: "changes", journal: "0123abcd", term: 1, serial: 1 } as const;
  await b.segments.create(journalVolumeNameOf(parts), SIZE);
  expect((await b.sweep()).report.unknownNames).toEqual([]);
  expect(b.segments.disks.volumes.get(journalVolumeNameOf(parts))?.sealed).toBe(false);
});

it("deletes nothing while an entry cannot be decoded", async () => {
  const b = await withGarbage();
  await b.sweep();
  const set = [{ key: objectKey(b.bucket.id, "x"), value: Uint8Array.of(9) }];
  b.index.commitNow({ conditions: [], set, remove: [] });
  b.time.wallMs += 2 * HOUR_MS;
  await expect(b.sweep()).rejects.toMatchObject({ code: "NEWER_FORMAT" });
  expect(b.written()).toBe(1);
});

it("takes over after a lease, and the former sweeper commits nothing", async () => {
  const b = await bed();
  let monotonicMs = 0;
  const clock = { nowMs: () => 0, monotonicMs: () => monotonicMs };
  const rival = new Candidate(contextOf({ ...b.options, clock }));
  expect(await rival.campaign()).toBeUndefined();
  monotonicMs += 60_000;
  expect(await rival.campaign()).toBeDefined();
  await expect(b.sweep()).rejects.toMatchObject({ code: "TERM_ENDED" });
});

it("seals the segments of a gateway once it has been silent for two minutes", async () => {
  const b = await bed();
  await b.put("k");
  await b.sweep();
  const watch = new GatewayWatch(b.context, b.term);
  const sealed = async () => [...new Set((await b.segments.list()).map((one) => one.sealed))];
  for (let look = 0; look < 4; look += 1) {
    await watch.look();
    b.time.monotonicMs += 30_000;
    await b.term.renew();
  }
  expect(await sealed()).toEqual([false]);
  await watch.look();
  expect(await sealed()).toEqual([true]);
});

it("deletes no segment while the journal is behind", async () => {
  const b = await withGarbage();
  await b.sweep();
  b.time.wallMs += HOUR_MS;
  await sweep({ ...b.context, allowsReclaim: () => Promise.resolve(false) }, b.term, false);
  expect(b.written()).toBe(1);
  await b.sweep();
  expect(b.written()).toBe(0);
});

it("compaction waits for the room of the segments that the sweep has just deleted", async () => {
  const b = await withGarbage();
  const segmentSizes = { ...STORE_TUNING.segmentSizes, shortBytes: SIZE };
  const tuning = { ...STORE_TUNING, segmentSizes };
  const room = new RoomSearch({ ...b.context, segmentPrefix: "s", tuning });
  await b.sweep();
  expect(await room.find("compaction")).not.toEqual({ kind: "returning" });
  b.time.wallMs += HOUR_MS;
  await b.sweep();
  expect(await room.find("compaction")).toEqual({ kind: "returning" });
});

describe("with versioning", () => {
  const enable = (b: Awaited<ReturnType<typeof bed>>, more = {}) =>
    b.store.admin.putBucket("b", { owner: "o", cors: [], versioning: "Enabled", ...more });
  /** Another bucket has versioning already, so that the next one does not end the term. */
  async function versionedBed() {
    const b = await bed();
    await b.store.admin.putBucket("other", { owner: "o", cors: [], versioning: "Enabled" });
    const term = await new Candidate(b.context).campaign();
    assert(term !== undefined, "the sweeper takes a new term");
    return { ...b, sweep: () => sweep(b.context, term, false) };
  }

  it("ends the term in which the first bucket gets it", async () => {
    const b = await bed();
    await enable(b);
    await expect(b.sweep()).rejects.toThrow("no longer the sweeper");
  });

  it.each([PREFIX.object, PREFIX.version, PREFIX.part])(
    "keeps earlier objects that are deleted or brought back before the scan of %s",
    async (prefix) => {
      const b = await versionedBed();
      await b.put("small");
      const upload = await b.objects.createUpload(b.bucket, "parts", { headers: [] });
      assert(!isRefusal(upload), "the upload is open");
      await b.objects.putPart(b.bucket, upload, 1, bodyOf("parts"));
      const request = { parts: [{ number: 1, etag: "parts" }], finish: () => ({ etag: "e" }) };
      await b.objects.complete(b.bucket, upload, request);
      await b.store.placements.rotate();
      const keys = [{ key: "small" }, { key: "parts" }];
      const undo: Deletion[] = [];
      b.before(scanOf(prefix), async () => {
        await enable(b);
        for (const { key } of keys) {
          const marker = await b.objects.delete(b.bucket, key);
          if (!isRefusal(marker)) undo.push({ key, versionId: marker?.versionId });
        }
      });
      const liveBytes = (await b.sweep()).report.liveBytes;
      expect(liveBytes).toBeGreaterThanOrEqual(SIZE / 2);
      b.before(scanOf(prefix), () => b.objects.deleteMany(b.bucket, undo));
      expect((await b.sweep()).report.liveBytes).toBe(SIZE / 2);
      expect([await b.read("small"), await b.read("parts")]).toEqual(["small", "parts"]);
    },
  );

  it("expires an object behind a marker, then the version, and then the marker", async () => {
    const b = await versionedBed();
    await b.put("k");
    await enable(b, { expiryDays: 5, noncurrentExpiryDays: 2 });
    const after = async (spanMs: number) => {
      await b.pass(spanMs);
      await b.sweep();
      const { usage, noncurrent } = (await b.store.admin.getBucket("b")) ?? {};
      return [usage?.objects, noncurrent?.objects, usage?.bytes];
    };
    expect(await after(5 * DAY_MS - 1)).toEqual([1, undefined, 1]);
    expect(await after(1)).toEqual([0, 2, 1]);
    expect(await after(2 * DAY_MS - 1)).toEqual([0, 2, 1]);
    expect(await after(1)).toEqual([0, 1, 0]);
    expect(await after(0)).toEqual([0, undefined, 0]);
  });

  it("expires nothing while only the sweeper's clock is ahead", async () => {
    const b = await versionedBed();
    await enable(b, { expiryDays: 30, noncurrentExpiryDays: 30 });
    await b.put("k", "old");
    await b.put("k", "new");
    b.time.wallMs += 365 * DAY_MS;
    await b.sweep();
    expect([b.index.entries(PREFIX.version).length, await b.read("k")]).toEqual([2, "new"]);
  });

  it("keeps an expired version that becomes current before its removal", async () => {
    const b = await versionedBed();
    await enable(b, { noncurrentExpiryDays: 1 });
    await b.put("k");
    const marker = await b.objects.delete(b.bucket, "k");
    assert(!isRefusal(marker), "the delete succeeds");
    await b.pass(DAY_MS);
    const removes = (call: IndexCall) => call.kind === "commit" && call.batch.remove.length > 0;
    b.before(removes, () => b.objects.delete(b.bucket, "k", {}, marker?.versionId));
    await b.sweep();
    expect(await b.read("k")).toBe("k");
  });
});
