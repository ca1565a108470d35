// The format version of a store rises on first use of a feature, and never falls.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, test } from "@jest/globals";

import { silentLogger } from "#workloads/platform/log/index.ts";

import { DataDir } from "../../../../workloads/odgm/storage/data-dir.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

afterAll(clearAll);

test("a concurrent raise to format 3 does not undo the raise to format 4", async () => {
  const folder = scratch();
  const owner = { collection: "*", ordinal: 0 };
  const dataDir = DataDir.lock(folder, silentLogger);
  await dataDir.format(owner, "i");
  await Promise.all([dataDir.allowExtendedFormat(), dataDir.allowExactIds()]);
  await dataDir.close();
  const stored: unknown = JSON.parse(readFileSync(join(folder, "format.json"), "utf8"));
  expect(stored).toMatchObject({ formatVersion: 4 });
  const reopened = DataDir.lock(folder, silentLogger);
  expect(await reopened.open(owner)).toMatchObject({ kind: "ready", format: { formatVersion: 4 } });
  await reopened.close();
});
