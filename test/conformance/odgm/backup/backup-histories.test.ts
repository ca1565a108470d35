// Folders that several histories share, restores over existing objects, pending calls, Mst
// partitions and backups of format 1, on real members.
import { cpSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import type { JobReport } from "#api/workload/oaas/programs/backup.ts";
import { waitUntil } from "#test/support/wait.ts";
import { runJob } from "#workloads/odgm/backup/job/job.ts";
import { createGrpcClient, silentLogger } from "#workloads/platform/index.ts";
import { ObjectClient } from "#workloads/sdk/index.ts";

import { releaseData } from "../../compat/releases/archives.ts";
import { BackupBed, OWNER, type BedShape } from "../support/backup-bed.ts";
import { values } from "../support/data-client.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION, options } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

const FORMAT_1 = releaseData("f6dca688", "backup");
const beds: BackupBed[] = [];
let held: HeldFunction;
let basic: BackupBed;
let raft: BackupBed;
let restores = 0;

const folder = () => ({ kind: "folder", path: join(scratch(), "backups") }) as const;
const next = (): number => (restores += 1);

async function started(shape: BedShape): Promise<BackupBed> {
  const bed = await BackupBed.start({ ...shape, functions: [{ name: "call", url: held.url }] });
  beds.push(bed);
  return bed;
}

function done(report: JobReport): Extract<JobReport, { kind: "done" }> {
  if (report.kind !== "done") throw new Error(report.message);
  return report;
}

/** Queues a call of the object with its id as the payload, as a function does. */
async function setAlarms(bed: BackupBed, ids: readonly string[], afterMs: number): Promise<void> {
  const address = bed.grid.pod(0).odgm.at("grpc");
  const invoker = createGrpcClient(OprcFunction, { address });
  await invoker.invokeObj({ clsId: COLLECTION, fnId: "call", objectId: "me" }, options);
  invoker.close();
  const caller = held.begun.at(-1)?.header("x-oprc-caller") ?? "";
  const objects = new ObjectClient({ address, headers: { "x-oprc-caller": caller } });
  for (const object of ids) {
    const ref = { class: COLLECTION, partition: 0, object };
    const call = { ref, fn: "call", payload: Buffer.from(object), key: object };
    await objects.batchSet(ref, { set: { a: "1" }, later: [{ name: "alarm", afterMs, call }] });
  }
  objects.close();
}

beforeAll(async () => {
  held = await HeldFunction.start();
  void (async () => {
    for (let count = 1; ; count += 1) (await held.whenBegun(count)).answer();
  })();
  [basic, raft] = await Promise.all([
    started({ shardType: "Basic", members: 1, partitions: 2 }),
    started({ shardType: "Raft", members: 1, partitions: 3 }),
  ]);
});

afterAll(async () => {
  for (const bed of beds) bed.close();
  held.close();
  await clearAll();
});

it("histories in one folder never prune each other, and a restore has to choose", async () => {
  const target = folder();
  cpSync(FORMAT_1, target.path, { recursive: true });
  const [unrecorded = ""] = readdirSync(FORMAT_1);
  await basic.data.set("precious", { a: "1" });
  // The same data from another namespace, in the same second.
  const [good, staging] = await Promise.all([
    basic.run(target, { keep: 1 }).then(done),
    basic.run(target, { keep: 1, owner: { ...OWNER, namespace: "staging" } }).then(done),
  ]);
  // Back up with the same OdgmBackup, before and after its collection is created again.
  const first = done(await raft.run(target, { keep: 1 }));
  const second = done(await raft.run(target, { keep: 1 }));
  expect(second.history).toBe(first.history);
  const kept = readdirSync(target.path).filter((id) =>
    existsSync(join(target.path, id, "manifest.json")),
  );
  expect(kept.toSorted()).toEqual(
    [unrecorded, good.backup, staging.backup, second.backup].toSorted(),
  );

  const refused = await raft.run(target, { restore: next() });
  expect(refused).toMatchObject({ refusal: "AmbiguousHistory" });
  for (const name of ["unrecorded", good.history, staging.history, second.history]) {
    expect(refused).toMatchObject({ message: expect.stringContaining(`${name} (`) });
  }
  expect(await raft.run(target, { restore: next(), history: good.history ?? "" })).toEqual(good);
  expect(await raft.objects()).toEqual(await basic.objects());
});

it("a refused restore leaves every partition in service", async () => {
  const target = folder();
  done(await basic.run(target, { keep: 1 }));
  for (const bed of [basic, raft]) {
    expect(await bed.run(target, { restore: next() })).toMatchObject({ refusal: "NotEmpty" });
    for (let n = 0; n < 12; n += 1) await bed.data.set(`after-${n}`, { a: "1" });
  }
});

it("a backup of format 1 restores into a collection of another name, over its objects", async () => {
  const report = await raft.run(
    { kind: "folder", path: FORMAT_1 },
    { restore: next(), replace: true },
  );
  expect(report).toMatchObject({ objects: 3, warning: expect.stringContaining("alarms") });
  expect([...(await raft.objects()).keys()].toSorted()).toEqual(["anna", "bert", "carl"]);
  expect(await raft.data.get("bert")).toEqual({ name: "bert", note: "#".repeat(3_000) });
  expect((await raft.data.counts()).reduce((sum, [, count]) => sum + count, 0n)).toBe(3n);
});

it("one collection of a backup is not restored into two", async () => {
  const job = raft.job({ kind: "folder", path: FORMAT_1 }, { restore: next(), replace: true });
  const collections = job.collections.flatMap((one) => [one, { ...one, name: "other" }]);
  const parts = { version: "test", log: silentLogger, env: {} };
  expect(await runJob({ ...parts, job: { ...job, collections } })).toMatchObject({
    refusal: "Invalid",
    message: expect.stringContaining("spec.collections"),
  });
});

it("pending calls come back, and those of the discarded state do not", async () => {
  const [target, far] = [folder(), 3_600_000];
  await setAlarms(basic, ["far-1", "far-2", "far-3"], far);
  const report = done(await basic.run(target, { keep: 1 }));
  expect(report.pendingCalls).toBe(3);
  const manifest = readFileSync(join(target.path, report.backup, "manifest.json"), "utf8");
  expect(JSON.parse(manifest)).toMatchObject({ format: 2 });
  const objects = await basic.objects();
  for (const bed of [basic, raft]) {
    await setAlarms(bed, ["discarded-1", "discarded-2"], far);
    done(await bed.run(target, { restore: next(), replace: true }));
    expect(await bed.objects()).toEqual(objects);
    expect(await bed.run(folder(), { keep: 1 })).toMatchObject({ pendingCalls: 3 });
  }
});

it("a restored alarm fires, also where it has fired for the discarded state", async () => {
  const target = folder();
  const fired = (): number => held.begun.filter(({ payload }) => payload === "soon").length;
  await setAlarms(basic, ["soon"], 5_000);
  expect(await basic.run(target, { keep: 1 })).toMatchObject({ pendingCalls: 4 });
  await waitUntil(() => fired() === 1, { what: "the alarm", deadlineMs: 30_000 });
  for (const [at, bed] of [basic, raft].entries()) {
    done(await bed.run(target, { restore: next(), replace: true }));
    await waitUntil(() => fired() === at + 2, { what: "the restored alarm", deadlineMs: 30_000 });
  }
});

it("waiting events come back, and those of the discarded state do not", async () => {
  // The function never answers, so its events keep waiting.
  const silent = await HeldFunction.start();
  const functions = [{ name: "told", url: silent.url }];
  const shape = { members: 1, partitions: 1, functions };
  const [from, into] = await Promise.all([
    BackupBed.start({ ...shape, shardType: "Basic" }),
    BackupBed.start({ ...shape, shardType: "Raft", partitions: 2 }),
  ]);
  beds.push(from, into);
  const fire = async ({ data }: BackupBed, id: string): Promise<void> => {
    const event = { dataTrigger: { a: { onCreate: [{ clsId: COLLECTION, fnId: "told" }] } } };
    await data.raw.set({ ...data.to(id), object: { entries: values({ a: "1" }), event } }, options);
  };
  try {
    const target = folder();
    await fire(from, "kept");
    await fire(into, "discarded-1");
    await fire(into, "discarded-2");
    await silent.whenBegun(3);
    expect(done(await from.run(target, { keep: 1 })).pendingCalls).toBeGreaterThan(0);
    done(await into.run(target, { restore: next(), replace: true }));
    const calls = (id: string): number =>
      silent.begun.filter(({ payload }) => payload.includes(id)).length;
    const discarded = calls("discarded");
    await waitUntil(() => calls("kept") >= 2, { what: "the restored event", deadlineMs: 30_000 });
    let answered = 0;
    const isSettled = async (): Promise<boolean> => {
      for (const call of silent.begun.slice(answered)) call.answer();
      answered = silent.begun.length;
      return done(await into.run(folder(), { keep: 1 })).pendingCalls === 0;
    };
    await waitUntil(isSettled, { what: "no event waits", deadlineMs: 30_000 });
    expect(calls("discarded")).toBe(discarded);
  } finally {
    silent.close();
  }
});

it("an Mst restore sets counters back and keeps times to live", async () => {
  const keys = [
    { name: "count", type: "Counter" },
    { name: "code", type: "String", ttlSeconds: 4 },
  ];
  const resolvedClassJson = JSON.stringify({ consistency: "None", keys });
  const mst = await started({ shardType: "Mst", members: 1, partitions: 1, resolvedClassJson });
  const target = folder();
  await mst.data.set("a", { count: "5", code: "secret" });
  done(await mst.run(target, { keep: 1 }));
  await mst.data.setValue("a", "count", "9");
  done(await mst.run(target, { restore: next(), replace: true }));
  const hasEnded = async (): Promise<boolean> => (await mst.data.get("a"))?.["code"] === undefined;
  await waitUntil(hasEnded, { what: "the entry ends", deadlineMs: 30_000 });
  expect(await mst.data.get("a")).toEqual({ count: "5" });
});

it("an Mst collection is backed up, and restored over what it has since", async () => {
  const mst = await started({ shardType: "Mst", members: 2, partitions: 1, replicas: 2 });
  const target = folder();
  const large = { value: "x".repeat(700_000) };
  await mst.data.set("large", large);
  for (const id of ["changed", "deleted", "gone"]) await mst.data.set(id, { a: "old" });
  await mst.data.delete("gone");
  expect(await mst.run(target, { keep: 1 })).toMatchObject({ kind: "done", objects: 3 });
  await mst.data.set("changed", { a: "new", b: "new" });
  await mst.data.set("added", { a: "new" });
  await mst.data.delete("deleted");
  expect(await mst.run(target, { restore: next() })).toMatchObject({ refusal: "NotEmpty" });

  done(await mst.run(target, { restore: next(), replace: true }));
  const ids = ["large", "changed", "deleted", "gone", "added"];
  const want = [large, { a: "old" }, { a: "old" }, undefined, undefined];
  expect(await Promise.all(ids.map((id) => mst.data.get(id)))).toEqual(want);
  expect(await basic.run(target, { restore: next() })).toMatchObject({ refusal: "Invalid" });
});
