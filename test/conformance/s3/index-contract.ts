// The contract tests for every implementation of the S3 index. Each test uses a prefix of its own.
import { expect, test } from "@jest/globals";

import type { Index, IndexBatch, IndexEntry, IndexScan } from "#workloads/s3/index/port.ts";
import { INDEX_LIMITS, itemBytes } from "#workloads/s3/index/port.ts";

/** The UTF-8 bytes of a text. */
export const bytes = (text: string): Uint8Array => Buffer.from(text);

/** A batch with only the given parts. */
export function batch(parts: Partial<IndexBatch>): IndexBatch {
  return { conditions: parts.conditions ?? [], set: parts.set ?? [], remove: parts.remove ?? [] };
}

/** The value of an entry as text. */
export async function textAt(index: Index, key: string): Promise<string | undefined> {
  const value = await index.get(key);
  return value && Buffer.from(value).toString();
}

/** The keys of all pages of a scan. */
export async function keysOf(index: Index, scan: IndexScan): Promise<readonly string[]> {
  const keys: string[] = [];
  for (let more = true; more;) {
    const page = await index.scan({ ...scan, after: keys.at(-1) ?? scan.after });
    expect(page.entries.length).toBeLessThanOrEqual(scan.limit);
    keys.push(...page.entries.map(({ key }) => key));
    more = page.more;
  }
  return keys;
}

/** Adds one to a counter by compare-and-swap, until that succeeds. */
export async function increment(index: Index, key: string): Promise<void> {
  for (;;) {
    const equals = await index.get(key);
    const value = bytes(String(Number(Buffer.from(equals ?? []).toString()) + 1));
    const outcome = await index.commit(
      batch({ conditions: [{ key, equals }], set: [{ key, value }] }),
    );
    if (outcome.committed) return;
  }
}

const entry = (key: string, text = key): IndexEntry => ({ key, value: bytes(text) });

/** Defines the tests. `opened` returns the index while they run. */
export function indexContract(opened: () => Index): void {
  test("an empty value differs from an absent entry", async () => {
    const index = opened();
    expect(await index.get("empty/a")).toBeUndefined();
    expect(await index.scan({ prefix: "empty/", limit: 5 })).toEqual({ entries: [], more: false });
    const isEmpty = batch({ conditions: [{ key: "empty/a", equals: bytes("") }] });
    const isAbsent = batch({ conditions: [{ key: "empty/a", equals: undefined }] });
    expect(await index.commit(isEmpty)).toEqual({ committed: false, failed: "empty/a" });
    expect(await index.commit(isAbsent)).toEqual({ committed: true });
    await index.commit(batch({ set: [entry("empty/a", "")] }));
    expect(await textAt(index, "empty/a")).toBe("");
    expect(await index.commit(isEmpty)).toEqual({ committed: true });
    expect(await index.commit(isAbsent)).toEqual({ committed: false, failed: "empty/a" });
  });

  test("the first failed condition is named, and nothing changes", async () => {
    const index = opened();
    await index.commit(batch({ set: [entry("if/a", "1"), entry("if/b", "2")] }));
    const change = { set: [entry("if/c")], remove: ["if/a"] };
    const expecting = (b: string, c: Uint8Array | undefined): IndexBatch => ({
      conditions: [
        { key: "if/a", equals: bytes("1") },
        { key: "if/b", equals: bytes(b) },
        { key: "if/c", equals: c },
      ],
      ...change,
    });
    const refused = await index.commit(expecting("22", bytes("3")));
    expect(refused).toEqual({ committed: false, failed: "if/b" });
    expect(await keysOf(index, { prefix: "if/", limit: 9 })).toEqual(["if/a", "if/b"]);
    expect(await index.commit(expecting("2", undefined))).toEqual({ committed: true });
    expect(await keysOf(index, { prefix: "if/", limit: 9 })).toEqual(["if/b", "if/c"]);
  });

  test("the last entry of a key counts, and removals follow entries", async () => {
    const index = opened();
    const set = [entry("last/a", "1"), entry("last/a", "2"), entry("last/b")];
    await index.commit(batch({ set, remove: ["last/b", "last/never"] }));
    expect(await textAt(index, "last/a")).toBe("2");
    expect(await index.get("last/b")).toBeUndefined();
  });

  test("keys are text in the order of their UTF-8 bytes", async () => {
    const index = opened();
    const tails = [
      "",
      "\u0000",
      "\u0000a",
      "A",
      "a",
      "a/",
      "a/b",
      "é",
      "\uffff",
      "😀",
      "\u{10ffff}",
    ];
    const keys = tails.map((tail) => `\ufefforder/${tail}`);
    const prefix = "\ufefforder/";
    const set = [...keys.toReversed(), "\ufefforder", "\ufefforder0"].map((key) => entry(key));
    await index.commit(batch({ set }));
    for (const limit of [1, 3, 11, 5000]) {
      expect(await keysOf(index, { prefix, limit })).toEqual(keys);
    }
    for (const key of keys) expect(await textAt(index, key)).toBe(key);
    const from = (after: string) => keysOf(index, { prefix, after, limit: 4 });
    expect(await from("")).toEqual(keys);
    expect(await from("a")).toEqual(keys);
    expect(await from(`${prefix}b`)).toEqual(keys.slice(7));
    expect(await from("\uffff")).toEqual([]);
  });

  test("of concurrent writers that expect absence, one succeeds", async () => {
    const index = opened();
    const conditions = [{ key: "race/key", equals: undefined }];
    const outcomes = await Promise.all(
      Array.from({ length: 32 }, (_, at) =>
        index.commit(batch({ conditions, set: [entry("race/key", String(at))] })),
      ),
    );
    const winners = outcomes.flatMap(({ committed }, at) => (committed ? [String(at)] : []));
    expect(winners).toEqual([await textAt(index, "race/key")]);
  });

  test("concurrent writers of different keys all succeed", async () => {
    const index = opened();
    const keys = Array.from({ length: 1500 }, (_, at) => `many/${String(at).padStart(4, "0")}`);
    const outcomes = await Promise.all(
      keys.map((key) =>
        index.commit(batch({ conditions: [{ key, equals: undefined }], set: [entry(key)] })),
      ),
    );
    expect(outcomes.filter(({ committed }) => !committed)).toEqual([]);
    const page = await index.scan({ prefix: "many/", limit: Infinity });
    expect([page.entries.length, page.more]).toEqual([INDEX_LIMITS.scanEntries, true]);
    expect(await keysOf(index, { prefix: "many/", limit: 1000 })).toEqual(keys);
  });

  test("compare-and-swap loses no update", async () => {
    const index = opened();
    await Promise.all(Array.from({ length: 12 }, () => increment(index, "counter")));
    expect(await textAt(index, "counter")).toBe("12");
  });

  test("the longest key and the largest batch are accepted, and nothing beyond", async () => {
    const index = opened();
    const key = `long/${"é".repeat(637)}x`;
    const room = INDEX_LIMITS.batchBytes - 2 * itemBytes(key);
    const conditions = [{ key, equals: undefined }];
    const sized = (size: number) =>
      batch({ conditions, set: [{ key, value: Buffer.alloc(size, 7) }] });
    const invalid = { code: "INVALID" };
    await expect(index.commit(sized(room + 1))).rejects.toMatchObject(invalid);
    expect(await index.commit(sized(room))).toEqual({ committed: true });
    expect((await index.get(key))?.byteLength).toBe(room);
    expect(await keysOf(index, { prefix: key, limit: 1 })).toEqual([key]);
    for (const bad of ["", `${key}x`, "\ud800"]) {
      await expect(index.get(bad)).rejects.toMatchObject(invalid);
      await expect(index.commit(batch({ remove: [bad] }))).rejects.toMatchObject(invalid);
    }
    await expect(index.scan({ prefix: "", limit: 0 })).rejects.toMatchObject(invalid);
  });

  test("a page of large values ends early", async () => {
    const index = opened();
    const keys = Array.from({ length: 6 }, (_, at) => `large/${at}`);
    for (const key of keys) await index.commit(batch({ set: [entry(key, "v".repeat(900_000))] }));
    const page = await index.scan({ prefix: "large/", limit: 100 });
    expect([page.entries.length, page.more]).toEqual([5, true]);
    expect(await keysOf(index, { prefix: "large/", limit: 100 })).toEqual(keys);
  });
}
