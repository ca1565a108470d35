// Cases that the simulation does not reach: damage, other stores, keys, large values, starvation.
import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { JOURNAL_ROOM_KEY, STORE, STORE_KEY } from "#workloads/core/s3/layout/entries.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { SegmentError } from "../segments/port.ts";
import { Site } from "../store/testing/site.ts";
import { MemoryRecordSegments, RECORD_BYTES } from "../testing/memory-records.ts";
import { Journal } from "./index.ts";
import { decodeRecord, encodeRecord } from "./records.ts";

let seed = 0;

function start(site: Site, keyCheck?: string) {
  const segments = new MemoryRecordSegments(site.disks);
  segments.keyCheck = keyCheck;
  const [{ index }, rng] = [site, seededRng((seed += 1))];
  const tuning = { unitBytes: 8 * RECORD_BYTES };
  const shared = { log: silentLogger, clock: site, scheduler: site, rng, tuning };
  return { segments, journal: new Journal({ store: "main", index, segments, ...shared }) };
}

function put({ index }: Site, key: string, value: Uint8Array = Buffer.from(key)) {
  index.commitNow({ conditions: [], set: [{ key, value }], remove: [] });
}

function initialize(site: Site, id: string) {
  put(site, STORE_KEY, STORE.encode({ id: id.repeat(32), createdMs: 0 }));
}

/** A store with "o/1" in its checkpoint and "o/2" in its changes. */
async function journaled(keyCheck?: string) {
  const site = new Site();
  initialize(site, "a");
  put(site, "o/1");
  const gateway = start(site, keyCheck);
  await site.pass(2000);
  put(site, "o/2");
  await site.pass(2000);
  return { site, ...gateway };
}

const objects = ({ index }: Site) => index.entries("o/").map(({ key }) => key);
const volumes = ({ disks }: Site, prefix: string) =>
  [...disks.volumes].filter(([name]) => name.startsWith(`main-${prefix}`));

async function churn(site: Site, seconds: number) {
  for (let second = 0; second < seconds; second += 1) {
    put(site, "o/2", Buffer.from(String(site.nowMs())));
    await site.pass(1000);
  }
}

async function expectRecoverable(site: Site) {
  const before = site.index.entries("o/");
  site.index.restore([]);
  await start(site).journal.recover({});
  expect(site.index.entries("o/")).toEqual(before);
}

async function allowsReclaim(site: Site, journal: Journal) {
  const answer = journal.allowsReclaim();
  await site.pass(16_000);
  return await answer;
}

it("the format of a record stays as it is", () => {
  const set = [{ key: "é", value: new Uint8Array([7]) }];
  const record = { header: { kind: "page" } as const, set, remove: ["b"] };
  const stored = "0a10017b226b696e64223a2270616765227d12070a02c3a91201071a0162";
  expect(Buffer.from(encodeRecord(record)).toString("hex")).toBe(stored);
  expect(decodeRecord(new Uint8Array(Buffer.from(stored, "hex")))).toEqual(record);
});

it("recovers values of every size, and the changes up to a gateway's shutdown", async () => {
  const { site, journal } = await journaled();
  const sizes = [0, 900_000, 600_000, 600_000];
  for (const [at, size] of sizes.entries()) put(site, `p/${at}`, new Uint8Array(size));
  await journal.close();
  site.index.restore([]);
  await start(site).journal.recover({});
  expect(site.index.entries("p/").map(({ value }) => value.length)).toEqual(sizes);
});

it("no bucket and no key appears before the last object", async () => {
  const { site, journal } = await journaled();
  for (const key of ["b/photos", "k/key"]) put(site, key);
  for (const key of ["o/3", "o/4", "o/5"]) put(site, key, new Uint8Array(600_000));
  await site.pass(1000);
  site.index.restore([]);
  const seen = new Set<number>();
  site.index.intercept = () => {
    if (site.index.getNow("b/photos") ?? site.index.getNow("k/key")) seen.add(objects(site).length);
    return undefined;
  };
  await journal.recover({});
  expect([...seen]).toEqual([5]);
});

it("damaged changes end a recovery with a warning and the true time", async () => {
  const { site, journal } = await journaled();
  volumes(site, "j")[0]?.[1].records?.fill(undefined, -1);
  site.index.restore([]);
  await journal.recover({});
  expect(objects(site)).toEqual(["o/1"]);
  const { recovered } = await journal.report();
  expect(recovered?.warning).toMatch(/damaged record/);
  expect(recovered?.reachedMs).toBeLessThanOrEqual(site.nowMs() - 2000);
});

it("a volume that does not answer fails the attempt, and the next one loses nothing", async () => {
  const { site, journal, segments } = await journaled();
  const { gate } = segments;
  const silence = new SegmentError("UNAVAILABLE", "no copy answers");
  segments.gate = (call, effect) =>
    call.name.startsWith("main-j") ? Promise.reject(silence) : gate(call, effect);
  site.index.restore([]);
  await journal.recover({});
  expect(site.index.getNow(STORE_KEY)).toBeUndefined();
  expect(await journal.recoveryReport()).toMatchObject({ problem: "no copy answers" });
  segments.gate = gate;
  await journal.recover({});
  expect(objects(site)).toEqual(["o/1", "o/2"]);
});

it.each(["j", "k"])(
  "replaces the volumes %s if they are lost while the index lives",
  async (role) => {
    const { site, journal } = await journaled();
    for (const [name, volume] of volumes(site, role)) {
      volume.sealed = true;
      site.disks.volumes.delete(name);
    }
    await site.pass(90_000);
    site.index.restore([]);
    await journal.recover({});
    expect(objects(site)).toEqual(["o/1", "o/2"]);
  },
);

it("keeps the journal of another store of its name, and a recovery asks which to take", async () => {
  const { site, journal } = await journaled();
  site.index.restore([]);
  initialize(site, "b");
  await site.pass(900_000);
  site.index.restore([]);
  await journal.recover({});
  expect((await journal.recoveryReport())?.problem).toMatch(/aaaaaaaa, bbbbbbbb; set spec.index/);
  await journal.recover({ journal: "aaaaaaaa" });
  expect(objects(site)).toEqual(["o/1", "o/2"]);
});

it("leaves the index empty without a checkpoint, and with a wrong passphrase", async () => {
  const { site } = await journaled("right");
  site.index.restore([]);
  const { journal } = start(site, "wrong");
  await journal.recover({});
  expect((await journal.recoveryReport())?.problem).toMatch(/passphrase/);
  site.disks.volumes.clear();
  await journal.recover({});
  expect((await journal.recoveryReport())?.problem).toMatch(/no complete checkpoint/);
  expect(site.index.entries()).toEqual([]);
});

it("a writer without disks says so, delays reclaims, and hands over", async () => {
  const { site, journal, segments } = await journaled();
  const other = start(site).journal;
  segments.gate = () => Promise.reject(new SegmentError("UNAVAILABLE", "no target answers"));
  put(site, "o/3");
  expect(await allowsReclaim(site, other)).toBe(false);
  expect((await other.report()).problem).toMatch(/more than 5 s behind.*no target answers/);
  await site.pass(20_000);
  expect([journal.isWriter, other.isWriter]).toEqual([false, true]);
  expect((await other.report()).problem).toBeUndefined();
  expect(await allowsReclaim(site, other)).toBe(true);
});

it("keeps up for an hour on disks whose free room is taken at once", async () => {
  const { site, journal } = await journaled();
  const problems = new Set<string | undefined>();
  for (let second = 0; second < 3600; second += 1) {
    const isClaimed = site.index.getNow(JOURNAL_ROOM_KEY) !== undefined;
    if (!isClaimed) site.disks.capacityBytes = site.disks.usedBytes;
    put(site, "o/2");
    await site.pass(1000);
    problems.add((await journal.report()).problem);
  }
  expect([...problems]).toEqual([undefined]);
});

it("a starved journal lets segments be deleted, and recovers with their room", async () => {
  const { site, journal } = await journaled();
  site.disks.capacityBytes = 0;
  await churn(site, 120);
  expect((await journal.report()).problem).toMatch(/the disks have no room/);
  expect(await allowsReclaim(site, journal)).toBe(false);
  await site.pass(600_000);
  expect(site.index.getNow(JOURNAL_ROOM_KEY)).toBeUndefined();
  expect(await allowsReclaim(site, journal)).toBe(true);
  site.disks.capacityBytes = Infinity;
  await site.pass(60_000);
  expect((await journal.report()).problem).toBeUndefined();
  expect(site.index.getNow(JOURNAL_ROOM_KEY)).toBeUndefined();
});

it.each([0, 3])("follows an index that is set back by %d terms in its history", async (terms) => {
  const { site, journal: first } = await journaled();
  const [entries, { head }] = [site.index.entries(), site.index];
  await churn(site, 60);
  for (let [journal, left] = [first, terms]; left > 0; left -= 1) {
    await journal.close();
    ({ journal } = start(site));
    await churn(site, 60);
  }
  site.index.rollBack(entries, head);
  put(site, "o/new");
  await churn(site, 30);
  await expectRecoverable(site);
});

it("a first checkpoint that does not fit delays no deletion", async () => {
  const site = new Site();
  initialize(site, "a");
  for (let at = 0; at < 300; at += 1) put(site, `o/${at}`);
  [site.index.pageEntries, site.disks.capacityBytes] = [1, 160 * RECORD_BYTES];
  const { journal } = start(site);
  await site.pass(5000);
  expect(volumes(site, "k")).not.toEqual([]);
  expect(await allowsReclaim(site, journal)).toBe(true);
});

it("keeps its changes while it can neither verify nor replace its checkpoint", async () => {
  const { site, journal, segments } = await journaled();
  const { gate } = segments;
  const silence = new SegmentError("UNAVAILABLE", "no copy answers");
  segments.gate = (call, effect) =>
    call.name.startsWith("main-k") && call.kind !== "remove"
      ? Promise.reject(silence)
      : gate(call, effect);
  await site.pass(120_000);
  expect((await journal.report()).problem).toMatch(/waits for a checkpoint/);
  await churn(site, 300);
  await expectRecoverable(site);
});

it("keeps the older checkpoint if the newer is damaged and no other fits", async () => {
  const { site } = await journaled();
  await churn(site, 50);
  volumes(site, "k").at(-1)?.[1].records?.fill(undefined);
  site.disks.capacityBytes = 0;
  await site.pass(200_000);
  await expectRecoverable(site);
});

it("a shutdown does not wait for the creation of a volume", async () => {
  const { site, journal, segments } = await journaled();
  const { gate } = segments;
  segments.gate = (call, effect) =>
    call.kind === "create" ? new Promise(() => undefined) : gate(call, effect);
  await churn(site, 70);
  const closing = journal.close().then(() => "closed");
  expect(await Promise.race([closing, site.pass(11_000)])).toBe("closed");
});

it("a delayed request for a recovery leaves a later index empty", async () => {
  const { site, journal, segments } = await journaled();
  site.index.restore([]);
  const { gate } = segments;
  segments.gate = (call, effect) => {
    segments.gate = gate;
    site.index.restore([]);
    return gate(call, effect);
  };
  await journal.recover({});
  expect(site.index.entries()).toEqual([]);
});
