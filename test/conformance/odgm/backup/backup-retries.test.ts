// Restores that are retried while backups and clients go on, on real members.
import { readdirSync } from "node:fs";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { FolderStore } from "#workloads/odgm/backup/job/folder-store.ts";
import { isHeld } from "#workloads/odgm/backup/job/holds.ts";
import { RestoreTarget } from "#workloads/odgm/backup/job/restore-target.ts";

import { BackupBed } from "../support/backup-bed.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

const STAGING = { cluster: "another", namespace: "staging", name: "nightly" };

let bed: BackupBed;

const folder = () => ({ kind: "folder", path: join(scratch(), "backups") }) as const;

beforeAll(async () => {
  bed = await BackupBed.start({ shardType: "Basic", members: 1, partitions: 2 });
});

afterEach(() => {
  jest.restoreAllMocks();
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

  // The retry finds another backup anyway, which can happen when clocks differ.
  expect(await bed.run(target, { restore: 1 })).toMatchObject({ refusal: "NotEmpty" });
  expect(await bed.run(target, { restore: 1, replace: true })).toEqual(newer);
  expect(await bed.data.get("a")).toEqual({ value: "new" });
});

it("a schedule does not prune the backup of an unfinished restore", async () => {
  const target = folder();
  const held = await bed.run(target, { keep: 1 });
  const [id = ""] = readdirSync(target.path);
  const job = { restore: 2, replace: true, finishedBy: new Date().toISOString() };
  jest.spyOn(FolderStore.prototype, "read").mockImplementationOnce(() => {
    throw new Error("the source is unreachable");
  });
  expect(await bed.run(target, job)).toEqual({ kind: "failed", message: expect.any(String) });
  expect(await bed.run(target, { keep: 1 })).toMatchObject({ kind: "done" });
  expect(readdirSync(target.path)).toContain(id);
  const inEightDays = Date.now() + 8 * 24 * 3_600_000;
  expect(await isHeld(new FolderStore(target.path), id, inEightDays)).toBe(false);

  expect(await bed.run(target, job)).toEqual(held);
  expect(await bed.run(target, { keep: 1 })).toMatchObject({ kind: "done" });
  expect(readdirSync(target.path)).not.toContain(id);
});

it("a history still counts when its schedule has pruned it since the Job was created", async () => {
  const target = folder();
  await bed.run(target, { keep: 1, owner: STAGING });
  const current = await bed.run(target, { keep: 1 });
  const job = { restore: 5, replace: true, finishedBy: new Date().toISOString() };
  expect(await bed.run(target, { keep: 1 })).toMatchObject({ kind: "done" });

  expect(await bed.run(target, job)).toMatchObject({ refusal: "AmbiguousHistory" });
  const history = current.kind === "done" ? (current.history ?? "") : "";
  expect(await bed.run(target, { ...job, history })).toMatchObject({
    refusal: "NotFound",
    message: expect.stringContaining("finished after this restore began"),
  });
});

it("a retry keeps its backup when another history begins", async () => {
  const target = folder();
  const held = await bed.run(target, { keep: 1 });
  const job = { restore: 6, replace: true, finishedBy: new Date().toISOString() };
  jest.spyOn(RestoreTarget.prototype, "begin").mockRejectedValueOnce(new Error("pod died"));
  expect(await bed.run(target, job)).toEqual({ kind: "failed", message: "pod died" });
  expect(await bed.run(target, { keep: 1, owner: STAGING })).toMatchObject({ kind: "done" });
  expect(await bed.run(target, job)).toEqual(held);
});

it("a source that is read-only is restored from", async () => {
  const target = folder();
  const report = await bed.run(target, { keep: 1 });
  jest.spyOn(FolderStore.prototype, "write").mockRejectedValue(new Error("read-only"));
  expect(await bed.run(target, { restore: 3, replace: true })).toEqual({ ...report, kind: "done" });
});

it("an Mst retry without Replace keeps what clients wrote since the first attempt", async () => {
  const mst = await BackupBed.start({ shardType: "Mst", members: 1, partitions: 1 });
  try {
    const target = folder();
    const ids = ["a", "b", "c"];
    for (const id of ids) await mst.data.set(id, { value: "backup" });
    const report = await mst.run(target, { keep: 1 });
    for (const id of ids) await mst.data.delete(id);
    // The last object is written only when the import finishes.
    jest.spyOn(RestoreTarget.prototype, "finish").mockRejectedValueOnce(new Error("pod died"));
    expect(await mst.run(target, { restore: 4 })).toEqual({ kind: "failed", message: "pod died" });
    await mst.data.setValue("a", "value", "client");
    await mst.data.delete("b");
    await mst.data.set("new", { value: "client" });

    expect(await mst.run(target, { restore: 4 })).toEqual(report);
    const found = await Promise.all([...ids, "new"].map((id) => mst.data.get(id)));
    expect(found.map((one) => one?.["value"])).toEqual(["client", undefined, "backup", "client"]);
  } finally {
    mst.close();
  }
});
