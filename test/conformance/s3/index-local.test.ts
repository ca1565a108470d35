// The standalone index on real files.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "@jest/globals";

import { openLogStore } from "#workloads/platform/kv/index.ts";
import { openLocalIndex } from "#workloads/s3/index/local-index.ts";
import type { Index } from "#workloads/s3/index/port.ts";

import { batch, increment, indexContract, textAt } from "./index-contract.ts";

const home = mkdtempSync(join(tmpdir(), "s3-index-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

describe("the contract", () => {
  let index: Index;
  beforeAll(async () => {
    index = await openLocalIndex(join(home, "contract"));
  });
  afterAll(() => index.close());
  indexContract(() => index);
});

test("entries survive a restart, and conditions on them still exclude each other", async () => {
  const folder = join(home, "restart");
  const first = await openLocalIndex(folder);
  await increment(first, "counter");
  await expect(openLocalIndex(folder)).rejects.toThrow("another process is using it");
  await first.close();
  await expect(first.commit(batch({}))).rejects.toMatchObject({ code: "UNAVAILABLE" });
  const second = await openLocalIndex(folder);
  await Promise.all([increment(second, "counter"), increment(second, "counter")]);
  expect(await textAt(second, "counter")).toBe("3");
  await second.close();
});

test("a newer format is refused", async () => {
  const folder = join(home, "newer");
  await (await openLocalIndex(folder)).close();
  const opened = await openLogStore({ folder });
  if (opened.kind !== "ready") throw new Error(opened.message);
  await opened.engine.commit([{ key: Uint8Array.of(0), value: Uint8Array.of(2), index: 1 }]);
  await opened.engine.close();
  await expect(openLocalIndex(folder)).rejects.toThrow("format version 2");
});
