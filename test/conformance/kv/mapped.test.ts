// Tests that a process which has read a whole store does not stay as large as the store.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, test } from "@jest/globals";

import { LmdbFile } from "#workloads/platform/kv/lmdb.ts";

import { clearFolders, scratch } from "./engines.ts";

const MIB = 2 ** 20;
const VALUES = 96;

afterAll(clearFolders);

/** MiB of the file that this process has mapped and that count as its memory. */
function residentMib(path: string): number {
  let kib = 0;
  let isOurs = false;
  for (const line of readFileSync("/proc/self/smaps", "utf8").split("\n")) {
    if (/^[0-9a-f]+-[0-9a-f]+ /.test(line)) isOurs = line.endsWith(path);
    else if (isOurs) kib += Number(/^Rss:\s+(\d+) kB/.exec(line)?.[1] ?? 0);
  }
  return kib / 1024;
}

test("what a long scan has mapped is given back, and can be read again", async () => {
  const path = join(scratch(), "store.mdb");
  const file = new LmdbFile(path, () => performance.now());
  const key = (n: number): Uint8Array => Buffer.from([1, n]);
  for (let n = 0; n < VALUES; n += 1) {
    await file.commit([{ key: key(n), sealed: new Uint8Array(MIB).fill(n) }]);
  }
  const range = { start: key(0), end: key(VALUES) };
  let most = 0;
  for (let n = 0; n < VALUES; n += 8) {
    const page = file.page({ ...range, start: key(n) }, { reverse: false, limit: 8 });
    expect(page.map(({ sealed }) => sealed[0])).toEqual([...Array(8).keys()].map((at) => n + at));
    most = Math.max(most, residentMib(path));
  }
  expect(most).toBeGreaterThan(16);
  expect(most).toBeLessThan(48);
  expect(file.get(key(1))?.[0]).toBe(1);
  await file.close();
});
