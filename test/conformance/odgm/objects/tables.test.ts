// Objects with tables on real members: their reads through the gateway on every shard type, and an
// object of 100,000 rows on Raft that is copied, moved, deleted and restored.
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { ROWS_MAX } from "#api/workload/oaas/classes/tables.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";

import { BackupBed } from "../support/backup-bed.ts";
import { DataClient } from "../support/data-client.ts";
import type { Shape } from "../support/expansion.ts";
import { COLLECTION, options } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";
import { Bed, movingId, PATIENT, put } from "../support/slot-bed.ts";

const VALUE = "x".repeat(200);
const BATCH_ROWS = 2_000;
const LONG_MS = 600_000;

function row(at: number): string {
  return `log/${String(at).padStart(6, "0")}`;
}

function rows(from: number, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => row(from + at));
}

async function fill(client: DataClient, id: string, count: number): Promise<void> {
  await client.set(id, { count: "1", title: "t" });
  for (let from = 0; from < count; from += BATCH_ROWS) {
    const keys = rows(from, Math.min(BATCH_ROWS, count - from));
    await client.batch(id, Object.fromEntries(keys.map((key) => [key, VALUE])));
  }
}

interface Listing {
  readonly entries: readonly { readonly key: string }[];
  readonly next_cursor?: string;
}

function get(bed: Bed, path: string): Promise<Response> {
  return fetch(bed.url(path), { headers: { accept: "application/json", ...PATIENT } });
}

/** The keys of all pages of a listing. */
async function listed(bed: Bed, id: string, query: string): Promise<readonly string[]> {
  const keys: string[] = [];
  for (let cursor: string | undefined = ""; cursor !== undefined;) {
    const response = await get(bed, `/${id}/entries?${query}&cursor=${cursor}`);
    expect(response.status).toBe(200);
    const page = (await response.json()) as Listing;
    keys.push(...page.entries.map(({ key }) => key));
    cursor = page.next_cursor;
  }
  return keys;
}

async function keysOf(bed: Bed, path: string): Promise<readonly string[]> {
  const response = await get(bed, path);
  expect(response.status).toBe(200);
  return Object.keys(((await response.json()) as { entries: object }).entries);
}

function shapeOf(shardType: Shape["shardType"], resolvedClass: object): Shape {
  const resolvedClassJson = JSON.stringify(resolvedClass);
  return { shardType, replicas: 1, partitions: 2, resolvedClassJson, options: {} };
}

function clientOf(bed: Bed): DataClient {
  return new DataClient(bed.grid.pod(0).odgm.at("grpc"), COLLECTION);
}

/** Makes "log" a table, as a runner does. In an open class any credential may write `$oaas`. */
async function recordTable(bed: Bed, id: string): Promise<void> {
  const headers = { [CALLER_HEADER]: "runner" };
  const client = new DataClient(bed.grid.pod(0).odgm.at("grpc"), COLLECTION, 0, headers);
  await client.setValue(id, SYSTEM_ENTRY, '{"tables":{"log":{}}}').finally(() => client.close());
}

describe.each(["Basic", "Raft", "Mst"] as const)("rows over REST: %s", (shardType) => {
  let bed: Bed;

  beforeAll(async () => {
    const keys = [{ name: "secret", access: "Private" }];
    bed = await Bed.make(1, shapeOf(shardType, { keys, hasTables: true }));
    const client = clientOf(bed);
    await fill(client, "a", 30).finally(() => client.close());
  }, 180_000);

  afterAll(() => bed.close(), 30_000);

  it("an object is read with or without them", async () => {
    expect(await keysOf(bed, "/a")).toEqual(["count", ...rows(0, 30), "title"]);
    expect(await keysOf(bed, "/a?rows=false")).toEqual(["count", "title"]);
    expect((await get(bed, "/a?rows=no")).status).toBe(400);
  });

  it("a listing keeps to its bounds and direction over all pages", async () => {
    const bounds = `start=${row(5)}&end=${row(15)}&limit=4`;
    expect(await listed(bed, "a", bounds)).toEqual(rows(5, 10));
    expect(await listed(bed, "a", `${bounds}&reverse=true`)).toEqual(rows(5, 10).toReversed());
    const newest = await listed(bed, "a", "prefix=log/&reverse=true&limit=7");
    expect(newest).toEqual(rows(0, 30).toReversed());
    expect(await listed(bed, "a", "start=z&end=a")).toEqual([]);
  });

  it("a cursor of the other direction and a bound that is too long are refused", async () => {
    const page = (await (await get(bed, "/a/entries?limit=2")).json()) as Listing;
    for (const query of [`reverse=true&cursor=${page.next_cursor}`, `end=${"k".repeat(1025)}`]) {
      expect((await get(bed, `/a/entries?${query}`)).status).toBe(400);
    }
  });

  it("entries with a slash stay ordinary ones beside a table", async () => {
    const url = bed.url("/b/entries/%24oaas%2F1");
    await recordTable(bed, "b");
    expect((await fetch(url, { method: "PUT", body: "1" })).status).toBe(200);
    expect(await keysOf(bed, "/b")).toEqual(["$oaas/1"]);
  });

  it("the rows of a Private key are closed", async () => {
    const url = bed.url("/a/entries/secret%2F1");
    expect((await fetch(url)).status).toBe(403);
    expect((await fetch(url, { method: "PUT", body: "1" })).status).toBe(403);
  });
});

/** Writes one after the other while `work` runs, and prints the longest wait and the elections. */
async function whileWriting(
  bed: Bed,
  { what, write }: { readonly what: string; readonly write: (at: number) => Promise<Response> },
  work: () => Promise<void>,
): Promise<number> {
  const run = { isOver: false, writes: 0, longestMs: 0, startedMs: performance.now() };
  const before = await termsOf(bed);
  const writeOn = async (): Promise<void> => {
    for (; !run.isOver; run.writes += 1) {
      const startedMs = performance.now();
      const response = await write(run.writes);
      expect([response.status, await response.text()]).toEqual([200, ""]);
      run.longestMs = Math.max(run.longestMs, performance.now() - startedMs);
    }
  };
  await Promise.all([writeOn(), work().finally(() => (run.isOver = true))]);
  process.stdout.write(
    `tables: ${what} took ${Math.round(performance.now() - run.startedMs)} ms; the longest of ` +
      `${run.writes} writes ${Math.round(run.longestMs)} ms; terms ${before} -> ${await termsOf(bed)}\n`,
  );
  return run.writes;
}

/** The highest Raft term of each partition. */
async function termsOf({ grid }: Bed): Promise<string> {
  const terms: number[] = [];
  for (const { admin } of grid.pods) {
    for (const { partition, raft } of (await admin.getStatus({}, options)).shards) {
      terms[partition] = Math.max(terms[partition] ?? 0, Number(raft?.term));
    }
  }
  return terms.join(",");
}

describe("a busy object of 100,000 rows on Raft", () => {
  const id = movingId("history");
  let bed: Bed;
  /** The object has the rows from `first` up to, but not including, `next`. */
  const window = { first: 0, next: ROWS_MAX };

  /** Appends a row and deletes the oldest one. */
  async function slide(): Promise<Response> {
    const values = { [row(window.next)]: { data: Buffer.from(VALUE).toString("base64"), type: 0 } };
    const body = JSON.stringify({ values, delete_keys: [row(window.first)] });
    window.first += 1;
    window.next += 1;
    const headers = { "content-type": "application/json", ...PATIENT };
    return await fetch(bed.url(`/${id}/batch-set`), { method: "POST", headers, body });
  }

  beforeAll(async () => {
    bed = await Bed.make(3, shapeOf("Raft", { consistency: "Strong" }));
    const client = clientOf(bed);
    await fill(client, id, ROWS_MAX).finally(() => client.close());
    await recordTable(bed, id);
  }, LONG_MS);

  afterAll(() => bed.close(), 30_000);

  it("is read without its rows, and a whole read is refused with advice", async () => {
    expect(await keysOf(bed, `/${id}?rows=false`)).toEqual(["count", "title"]);
    const whole = await get(bed, `/${id}`);
    expect(whole.status).toBe(409);
    expect(await whole.text()).toMatch(/TOO_MANY_ROWS.*rows=false/);
  });

  it(
    "reaches new replicas by snapshots, and then another partition",
    async () => {
      for (const [what, change] of [
        ["two more replicas", { replicas: 3 }],
        ["the move", { partitions: 4 }],
      ] as const) {
        const writes = await whileWriting(bed, { what, write: slide }, async () => {
          bed.expander.want(change);
          await bed.done();
        });
        expect(writes).toBeGreaterThan(1);
      }
      const keys = await listed(bed, id, "prefix=log/&limit=1000");
      const wrong = keys.findIndex((key, at) => key !== row(window.first + at));
      expect([keys.length, wrong]).toEqual([ROWS_MAX, -1]);
    },
    LONG_MS,
  );

  it(
    "is deleted while it is written, and none of its rows returns",
    async () => {
      const write = (at: number): Promise<Response> => put(bed, id, String(at));
      await whileWriting(bed, { what: "the deletion", write }, async () => {
        const response = await fetch(bed.url(`/${id}`), { method: "DELETE", headers: PATIENT });
        expect(response.status).toBe(204);
        for (let count = 0; count < 20; count += 1) expect((await slide()).status).toBe(200);
      });
      expect(await listed(bed, id, "prefix=log/")).toEqual(rows(window.next - 20, 20));
    },
    LONG_MS,
  );
});

it(
  "a backup of an object of 100,000 rows is restored over the object",
  async () => {
    const bed = await BackupBed.start({ shardType: "Raft", members: 1, partitions: 1 });
    try {
      await fill(bed.data, "a", ROWS_MAX);
      const target = { kind: "folder", path: join(scratch(), "backups") } as const;
      expect(await bed.run(target, { keep: 1 })).toMatchObject({ kind: "done" });
      await bed.data.batch("a", { "log/later": VALUE }, { deleteKeys: [row(ROWS_MAX - 1)] });
      expect(await bed.run(target, { restore: 1, replace: true })).toMatchObject({ kind: "done" });
      const last = await bed.data.listValues("a", { keyPrefix: "log/", reverse: true, limit: 1 });
      expect(last.map(({ name }) => name)).toEqual([row(ROWS_MAX - 1)]);
      expect(await bed.data.listObjects()).toMatchObject([{ entryCount: BigInt(ROWS_MAX + 2) }]);
    } finally {
      bed.close();
      await clearAll();
    }
  },
  LONG_MS,
);
