// Backups carry the rule for object ids. The operator's own plan changes the rule of an empty
// class.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { JobReport, JobTarget } from "#api/workload/oaas/programs/backup.ts";
import { groupsSeen } from "#controllers/odgm-collection/plan/groups.ts";
import { planObjectIds } from "#controllers/odgm-collection/plan/object-ids.ts";
import type { Observed } from "#controllers/odgm-collection/plan/observed.ts";

import { BackupBed, type BedShape } from "../support/backup-bed.ts";
import { COLLECTION, options } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

const IDS = ["xY", "Xy", "A@b/é c", "日本"];
const beds: BackupBed[] = [];
let source: BackupBed;
let path: string;
let target: JobTarget;

async function started(shape: Partial<BedShape>): Promise<BackupBed> {
  const bed = await BackupBed.start({ shardType: "Basic", members: 1, partitions: 2, ...shape });
  beds.push(bed);
  return bed;
}

/** Runs the part of an operator's reconcile that concerns object ids. */
async function reconcile({ grid }: BackupBed): Promise<void> {
  const status = await grid.pod(0).admin.getStatus({}, options);
  const { committed } = status;
  if (committed === undefined) throw new Error("the member tells no generation");
  const members = new Map([[0, { kind: "known", status }]]);
  // The plan reads only the members and the spec.
  const observed = { members, collection: { spec: {} } } as unknown as Observed;
  const record = { identity: "", collection: COLLECTION, members: new Map() };
  const groups = groupsSeen(observed, committed, committed.partitions.length);
  const { objectIds: rule, disabled } = planObjectIds(observed, record, committed, groups);
  const objectIds = rule === "Exact" ? rule : "";
  if (objectIds === committed.objectIds && disabled === committed.disabled) return;
  const next = create(CollectionSpecSchema, { ...committed, objectIds, disabled });
  await grid.rollOut(committed.generation, next);
}

async function restore(bed: BackupBed, replace = false): Promise<JobReport> {
  const running = bed.run(target, { restore: 1, replace });
  for (;;) {
    const report = await Promise.race([running, delay(50)]);
    if (report !== undefined) return report;
    await reconcile(bed);
  }
}

beforeAll(async () => {
  source = await started({ objectIds: "Exact", partitions: 1 });
  for (const id of IDS) await source.data.set(id, { name: id });
  path = join(scratch(), "backups");
  target = { kind: "folder", path };
  expect(await source.run(target, { keep: 1 })).toMatchObject({ kind: "done" });
}, 60_000);

afterAll(async () => {
  for (const bed of beds) bed.close();
  await clearAll();
});

it("a backup with Exact ids has a format that older releases refuse", () => {
  const [id = ""] = readdirSync(path);
  const manifest: unknown = JSON.parse(readFileSync(join(path, id, "manifest.json"), "utf8"));
  expect(manifest).toMatchObject({ format: 2, collections: [{ objectIds: "Exact" }] });
});

it("a class that sets no rule refuses it while it has objects, and takes it when empty", async () => {
  const bed = await started({ shardType: "Raft" });
  await bed.data.set("old", { a: "1" });
  expect(await restore(bed, true)).toMatchObject({
    refusal: "Invalid",
    message: expect.stringContaining("restore into a class without objects"),
  });
  expect(await bed.data.get("OLD")).toEqual({ a: "1" });
  await bed.data.delete("old");
  expect(await restore(bed)).toMatchObject({ kind: "done", objects: IDS.length });
  expect(await bed.objects()).toEqual(await source.objects());
}, 60_000);

it("a class that sets another rule refuses it", async () => {
  const bed = await started({ resolvedClassJson: '{"objectIds":"Folded"}' });
  expect(await restore(bed)).toMatchObject({
    refusal: "Invalid",
    message: expect.stringContaining("set objectIds: Exact in the class"),
  });
}, 60_000);
