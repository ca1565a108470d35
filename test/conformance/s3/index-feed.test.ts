// The change feed of the index, on three real members. The tests share the index and one reader.
import { cpSync, rmSync } from "node:fs";

import { afterAll, beforeAll, expect, test } from "@jest/globals";

import { Backup } from "#api/gen/oaas-backup_pb.ts";
import { COLLECTION, MEMBER, options } from "#test/conformance/odgm/support/members.ts";
import { scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";
import type { IndexEffect, IndexFeed, IndexPosition } from "#workloads/s3/index/feed.ts";
import { batchBytes, INDEX_LIMITS, itemBytes, type Index } from "#workloads/s3/index/port.ts";

import { IndexBed } from "./index-bed.ts";
import { batch, bytes } from "./index-contract.ts";

const ORDINALS = [0, 1, 2];
const FAILING = batch({ conditions: [{ key: "absent", equals: bytes("v") }], remove: ["a"] });

let bed: IndexBed;
let index: Index & IndexFeed;
let position: IndexPosition;

beforeAll(async () => {
  bed = await IndexBed.start({});
  index = await bed.open();
  position = await gapAfter(undefined);
});
afterAll(() => bed.close());

async function gapAfter(after: IndexPosition | undefined, feed = index): Promise<IndexPosition> {
  const changes = await feed.changes(after);
  if (changes.kind !== "gap") throw new Error("the feed has no gap");
  return changes.head;
}

async function follow(): Promise<IndexEffect[]> {
  const changes = await index.changes(position);
  if (changes.kind === "gap") throw new Error("the feed has a gap");
  const sizes = changes.effects.map((effect) => batchBytes(batch(effect)));
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThanOrEqual(INDEX_LIMITS.batchBytes);
  position = changes.through;
  return [...changes.effects, ...(changes.more ? await follow() : [])];
}

async function put(key: string, value: string, remove: string[] = []): Promise<IndexEffect> {
  const effect = { set: [{ key, value: new Uint8Array(bytes(value)) }], remove };
  await index.commit(batch(effect));
  return effect;
}

async function restartAll(whileStopped: (dataDir: string, ordinal: number) => void): Promise<void> {
  await Promise.all(ORDINALS.map((ordinal) => bed.grid.kill(ordinal)));
  for (const { dataDir, ordinal } of bed.grid.pods) whileStopped(dataDir, ordinal);
  await Promise.all(ORDINALS.map((ordinal) => bed.restart(ordinal)));
}

test("the feed begins at an empty index, and leaves out a batch that has failed", async () => {
  expect(await follow()).toEqual([]);
  const first = await put("a", "");
  await index.commit(FAILING);
  const second = await put("é\0", "2", ["a"]);
  expect(await follow()).toEqual([first, second]);
  expect(await follow()).toEqual([]);
  expect(await gapAfter(undefined)).toEqual(position);
});

test("the largest batches arrive in pages within the limit", async () => {
  const size = INDEX_LIMITS.batchBytes - itemBytes("a");
  for (const length of [1, size, size, 1]) await put("a", "v".repeat(length));
  expect((await follow()).map(({ set }) => set[0]?.value.length)).toEqual([1, size, size, 1]);
});

test("a rolling restart under writes repeats and loses nothing", async () => {
  for (const ordinal of ORDINALS) {
    const effects = [await put("a", "before")];
    const writing = put("a", "during");
    await bed.grid.kill(ordinal);
    effects.push(await writing);
    await bed.restart(ordinal);
    effects.push(await put("a", "after"));
    expect(await follow()).toEqual(effects);
  }
});

test("a member that began with a snapshot has a gap, which the others fill", async () => {
  const effect = await put("a", "before the snapshot");
  await bed.replaceMember(120_000);
  const fresh = await bed.open(undefined, undefined, [2]);
  const head = await gapAfter(position, fresh);
  index = await bed.open(undefined, undefined, [2, 0, 1]);
  expect(await follow()).toEqual([effect]);
  expect(position).toEqual(head);
});

test("a restart of all members is no gap, but a return to older volumes is", async () => {
  const copies = scratch();
  await index.commit(FAILING);
  await restartAll((dataDir, at) => cpSync(dataDir, `${copies}/${at}`, { recursive: true }));
  const lost = await put("a", "1");
  expect(await follow()).toEqual([lost]);
  await restartAll((dataDir, at) => {
    rmSync(dataDir, { recursive: true });
    cpSync(`${copies}/${at}`, dataDir, { recursive: true });
  });
  await gapAfter(position);
  await put("a", "2");
  expect((await gapAfter(position)).sequence).toBe(position.sequence);
  await put("a", "3");
  position = await gapAfter(position);
});

test("a restore begins another history", async () => {
  const isSettled = async (): Promise<boolean> => (await bed.leader()) === 0;
  await waitUntil(isSettled, { what: "the preferred member leads", deadlineMs: 60_000 });
  const tls = { folder: await bed.grid.tls(MEMBER), serverIdentity: MEMBER };
  const backup = createGrpcClient(Backup, { address: bed.grid.pod(0).odgm.at("link"), tls });
  const place = { collection: COLLECTION, partition: 0, restore: 1n, attempt: 1n };
  const { parts } = await backup.beginImport({ ...place, replace: true }, options);
  await backup.import({ ...place, part: parts + 1, last: true }, options);
  backup.close();
  const { history } = position;
  position = await gapAfter(position);
  expect(position.history).not.toBe(history);
  const effect = await put("a", "restored");
  expect(await follow()).toEqual([effect]);
});

test("two empty indexes have different histories", async () => {
  const histories = new Set<string>();
  for (let round = 0; round < 2; round += 1) {
    await bed.close();
    bed = await IndexBed.start({}, {}, 1);
    histories.add((await gapAfter(position, await bed.open())).history);
  }
  expect(histories.size).toBe(2);
});

test("a full index reports its removals", async () => {
  await bed.close();
  bed = await IndexBed.start({}, { env: { ODGM_STORAGE_CAPACITY_BYTES: "8000000" } }, 1);
  index = await bed.open();
  const fill = async (): Promise<void> => {
    for (let key = 0; key < 100; key += 1) await put(String(key), "v".repeat(500_000));
  };
  await put("a", "1");
  await expect(fill()).rejects.toMatchObject({ code: "FULL" });
  position = await gapAfter(undefined);
  await index.commit(batch({ remove: ["a"] }));
  expect(await follow()).toEqual([{ set: [], remove: ["a"] }]);
});
