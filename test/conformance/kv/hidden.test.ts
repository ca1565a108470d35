// Tests LMDB's file as the layer below newer values, which hide its entries.
import { join } from "node:path";

import { afterAll, expect, test } from "@jest/globals";

import { LmdbFile } from "#workloads/platform/kv/lmdb.ts";

import { clearFolders, scratch } from "./engines.ts";

afterAll(clearFolders);

test.each([false, true])("values of hidden keys are not read, reverse: %s", async (reverse) => {
  const file = new LmdbFile(join(scratch(), "store.mdb"), () => performance.now());
  const key = (n: number): Uint8Array => Buffer.from([1, n]);
  const all = [1, 2, 3, 4];
  await file.commit(all.map((n) => ({ key: key(n), sealed: Buffer.alloc(n * 5_000, n) })));
  const isHidden = (found: Uint8Array): boolean => found[1] === 3;
  const page = file.page({ start: key(2), end: key(9) }, { reverse, limit: 3 }, isHidden);
  const sizes = page.map((item) => [item.key[1], item.sealed.byteLength, item.sealed[0]]);
  const want = [
    [2, 10_000, 2],
    [3, 0, undefined],
    [4, 20_000, 4],
  ];
  expect(sizes).toEqual(reverse ? want.toReversed() : want);
  await file.close();
});
