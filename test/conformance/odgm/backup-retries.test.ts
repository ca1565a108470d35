// Restores that are retried while backups and clients go on, on real members.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { BackupBed } from "./backup-bed.ts";
import { clearAll, scratch } from "./odgm-process.ts";

let bed: BackupBed;

const folder = () => ({ kind: "folder", path: join(scratch(), "backups") }) as const;

beforeAll(async () => {
  bed = await BackupBed.start({ shardType: "Basic", members: 1, partitions: 2 });
});

afterAll(async () => {
  bed.close();
  await clearAll();
});

it("a retry ignores newer backups, and never reports a backup that it has not loaded", async () => {
  const target = folder();
  await bed.data.set("a", { value: "old" });
  const old = await bed.run(target, { keep: 7 });
  const job = { restore: 1, replace: true, finishedBy: new Date().toISOString() };
  await bed.data.set("a", { value: "new" });
  const newer = await bed.run(target, { keep: 7 });
  expect([old.kind, newer.kind]).toEqual(["done", "done"]);
  expect(await bed.run(target, job)).toEqual(old);
  expect(await bed.run(target, job)).toEqual(old);
  expect(await bed.data.get("a")).toEqual({ value: "old" });

  // The retry finds another backup all the same, as it can when clocks differ.
  expect(await bed.run(target, { restore: 1 })).toMatchObject({ refusal: "NotEmpty" });
  expect(await bed.run(target, { restore: 1, replace: true })).toEqual(newer);
  expect(await bed.data.get("a")).toEqual({ value: "new" });
});
