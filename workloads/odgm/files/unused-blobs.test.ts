import { expect, it } from "@jest/globals";

import { encodeBlobName } from "#api/workload/files.ts";

import type { BlobFolder } from "./bucket.ts";
import { clearUnused } from "./unused-blobs.ts";

const DAY_MS = 86_400_000;
const OWNER = "a".repeat(12);

function nameOf(digit: string, issuedDay = 0, owner = OWNER): string {
  const parts = { entry: "e".repeat(32), random: digit.repeat(32) };
  return encodeBlobName({ owner, issuedAtMs: issuedDay * DAY_MS, ...parts });
}

class MemoryFolder implements BlobFolder {
  readonly keys: Set<string>;
  /** Changes that succeed before one fails. */
  changesLeft = Infinity;

  constructor(keys: readonly string[]) {
    this.keys = new Set(keys);
  }

  async *list(start: string): AsyncIterable<string> {
    yield* await Promise.resolve([...this.keys].filter((key) => key.startsWith(start)).toSorted());
  }

  touch(key: string): Promise<void> {
    return this.#change(() => this.keys.add(key));
  }

  remove(key: string): Promise<void> {
    return this.#change(() => this.keys.delete(key));
  }

  /** A scan that takes half a day. */
  async pass(day: number, used: readonly string[], objects = 1): Promise<void> {
    const times = { startedAtMs: day * DAY_MS, endedAtMs: (day + 0.5) * DAY_MS };
    const scan = { ...times, objects, isUsed: (name: string) => used.includes(name) };
    await clearUnused(this, scan, { owner: OWNER, keptMs: 30 * DAY_MS });
  }

  #change(make: () => unknown): Promise<void> {
    if ((this.changesLeft -= 1) < 0) return Promise.reject(new Error("the bucket is away"));
    make();
    return Promise.resolve();
  }
}

const [USED, UNUSED] = [nameOf("1"), nameOf("2")];

it("deletes a blob when a scan begins 30 days after the end of the one that marked it", async () => {
  const folder = new MemoryFolder([USED, UNUSED]);
  for (const day of [100, 101, 130]) await folder.pass(day, [USED]);
  expect([...folder.keys]).toEqual([USED, UNUSED, `${UNUSED}.unused1-${100.5 * 86_400}`]);
  await folder.pass(130.5, [USED]);
  expect([...folder.keys]).toEqual([USED]);
});

it("counts anew after a scan has found the name again", async () => {
  const folder = new MemoryFolder([UNUSED]);
  await folder.pass(100, []);
  await folder.pass(110, [UNUSED]);
  expect([...folder.keys]).toEqual([UNUSED]);
  for (const day of [120, 140]) await folder.pass(day, []);
  expect(folder.keys).toContain(UNUSED);
});

it("keeps a marked blob that the second scan finds", async () => {
  const folder = new MemoryFolder([USED]);
  await folder.pass(100, []);
  await folder.pass(200, [USED]);
  expect([...folder.keys]).toEqual([USED]);
});

it("leaves young blobs, other owners' blobs and unknown keys alone", async () => {
  const others = [nameOf("3", 199.5), nameOf("4", 0, "b".repeat(12)), `${UNUSED}.unused2-1`];
  const folder = new MemoryFolder(others);
  for (const day of [100, 200]) await folder.pass(day, []);
  expect([...folder.keys]).toEqual(others);
});

it("does nothing for a collection without objects", async () => {
  const folder = new MemoryFolder([UNUSED]);
  await folder.pass(100, []);
  await folder.pass(200, [], 0);
  expect(folder.keys).toContain(UNUSED);
});

it("finishes a deletion that was interrupted", async () => {
  const folder = new MemoryFolder([UNUSED]);
  await folder.pass(100, []);
  folder.changesLeft = 1;
  await expect(folder.pass(200, [])).rejects.toThrow("the bucket is away");
  folder.changesLeft = Infinity;
  await folder.pass(201, []);
  expect([...folder.keys]).toEqual([]);
});
