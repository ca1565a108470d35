// A backup is one instant across a Basic and a Raft class, which have pods of their own.
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import type { JobReport } from "#api/workload/oaas/programs/backup.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { FolderStore } from "#workloads/odgm/backup/job/folder-store.ts";
import { runJob } from "#workloads/odgm/backup/job/job.ts";
import { Members } from "#workloads/odgm/backup/job/members.ts";
import { runBackup } from "#workloads/odgm/backup/job/run-backup.ts";
import { HOLD_MS_MAX } from "#workloads/odgm/backup/server/cut.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { silentLogger as log } from "#workloads/platform/index.ts";

import { BackupBed, OWNER, type RunOf } from "../support/backup-bed.ts";
import { COLLECTION, MEMBER, options } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

const PARTITIONS = 4;
const FUNDS = 1_000_000;
const TELLERS = Array.from({ length: 12 }, (_, teller) => teller);
const IN_FIRST = TELLERS.map((n) => `id-${n}`).find((id) => slotOf(xxh3, id) < 1024) ?? "";
const ONE_INSTANT = { kind: "done", consistency: { reason: "OneInstant", spreadMs: 0 } };

let beds: Readonly<Record<"basic" | "raft", BackupBed>>;
const opened: Members[] = [];
const newTarget = () => ({ kind: "folder", path: join(scratch(), "backups") }) as const;

beforeAll(async () => {
  const [basic, raft] = await Promise.all([
    BackupBed.start({ shardType: "Basic", members: 1, partitions: PARTITIONS }),
    BackupBed.start({ shardType: "Raft", members: 2, replicas: 2, partitions: PARTITIONS }),
  ]);
  beds = { basic, raft };
});

afterAll(async () => {
  for (const one of [...opened, ...Object.values(beds)]) one.close();
  await clearAll();
});

function runOnBoth(target: ReturnType<typeof newTarget>, run: RunOf): Promise<JobReport> {
  const collections = Object.entries(beds).flatMap(([name, bed]) =>
    bed.job(target, run).collections.map((one) => ({ ...one, name, environment: name })),
  );
  const job = { ...beds.basic.job(target, run), collections };
  return runJob({ job, version: "test", log, env: {} });
}

/** The client of member 0, and the request that pins partition 0 there. */
async function firstOf(bed: BackupBed) {
  const [collection] = bed.job(newTarget(), { keep: 1 }).collections;
  assert(collection !== undefined, "a job has a collection");
  const members = new Members(collection, await bed.grid.tls(MEMBER), log);
  opened.push(members);
  const spec = await members.settled();
  const client = members.clients(spec)[spec.members.findIndex(({ ordinal }) => ordinal === 0)];
  assert(client !== undefined, "a collection has a member");
  const layout = { partitions: [0], partitionCount: PARTITIONS, slots: spec.slots };
  return { members, client, cut: { collection: COLLECTION, cut: `${opened.length}`, ...layout } };
}

/** The classes of a teller's payer and payee. All four pairs occur. */
function booksOf(teller: number) {
  const { basic, raft } = beds;
  return [(teller % 2 < 1 ? basic : raft).data, (teller % 4 < 2 ? basic : raft).data] as const;
}

/** Moves one unit. The debit records the transfer, so that a recovery can complete it. */
async function transfer(teller: number, n: number): Promise<void> {
  const [payers, payees] = booksOf(teller);
  await payers.set(`payer-${teller}`, { balance: `${FUNDS - n}`, last: `${n}` });
  await payees.set(`payee-${teller}`, { balance: `${n}`, last: `${n}` });
}

async function recoveredSum(teller: number): Promise<number> {
  const [payers, payees] = booksOf(teller);
  const [payer, payee] = [await payers.get(`payer-${teller}`), await payees.get(`payee-${teller}`)];
  const owed = payer?.["last"] === payee?.["last"] ? 0 : 1;
  return Number(payer?.["balance"]) + Number(payee?.["balance"]) + owed;
}

it("restores the exact sum from backups under traffic", async () => {
  await Promise.all(TELLERS.map((teller) => transfer(teller, 0)));
  const stop = new AbortController();
  const traffic = TELLERS.map(async (teller) => {
    for (let n = 1; !stop.signal.aborted; n += 1) await transfer(teller, n);
  });
  const targets = [newTarget(), newTarget(), newTarget()];
  const reports: JobReport[] = [];
  for (const target of targets) reports.push(await runOnBoth(target, { keep: 1 }));
  stop.abort();
  await Promise.all(traffic);
  for (const [at, target] of targets.entries()) {
    const restored = await runOnBoth(target, { restore: at + 1, replace: true });
    expect(await Promise.all(TELLERS.map(recoveredSum))).toEqual(TELLERS.map(() => FUNDS));
    expect([reports[at], restored]).toMatchObject([ONE_INSTANT, ONE_INSTANT]);
  }
});

describe.each(["basic", "raft"] as const)("a %s partition", (kind) => {
  it("resumes its writes without the Job, and then refuses to confirm", async () => {
    const { client, cut } = await firstOf(beds[kind]);
    const startedMs = performance.now();
    await client.pinCut(cut, options);
    await beds[kind].data.set(IN_FIRST, { late: "yes" });
    expect(performance.now() - startedMs).toBeGreaterThan(HOLD_MS_MAX * 0.9);
    await expect(client.confirmCut(cut, options)).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
    await expect(client.keepCut(cut, options)).rejects.toMatchObject({ code: "SESSION_LOST" });
  });
});

it("starts again when a pin is lost, and at last copies separately unless that is forbidden", async () => {
  const { members, client } = await firstOf(beds.basic);
  let losses = 0;
  const confirmCut: typeof client.confirmCut = async (...call) => {
    const answer = await client.confirmCut(...call);
    losses -= 1;
    return losses < 0 ? answer : await client.releaseCut(...call);
  };
  members.clients = () => [{ ...client, confirmCut }];
  const backUp = (lost: number, consistency?: "Required"): Promise<JobReport> => {
    losses = lost;
    const run = { collections: [members], keep: 1, version: "test", nowMs: Date.now, log };
    return runBackup({
      ...run,
      owner: OWNER,
      store: new FolderStore(newTarget().path),
      consistency,
    });
  };
  expect(await backUp(2, "Required")).toMatchObject(ONE_INSTANT);
  expect(await backUp(3)).toMatchObject({ consistency: { reason: "PinLost" } });
  await expect(backUp(3, "Required")).rejects.toThrow(/spec.consistency is Required.*PinLost/);
});

it("pins no partition whose objects are on their way", async () => {
  const { client, cut } = await firstOf(beds.basic);
  const restore = { collection: COLLECTION, restore: 9n, attempt: 1n, replace: true };
  await client.beginImport(restore, options);
  expect((await client.prepareCut(cut, options)).partitions).toEqual([1, 2, 3]);
  await expect(client.pinCut(cut, options)).rejects.toMatchObject({ code: "SLOT_MOVING" });
});

it("confirms no cut without a quorum", async () => {
  const { client, cut } = await firstOf(beds.raft);
  await client.pinCut(cut, options);
  // A leader can notice a killed member at once, and would then refuse without asking.
  beds.raft.grid.pod(1).odgm.kill("SIGSTOP");
  await expect(client.confirmCut(cut, options)).rejects.toThrow(/leader/);
  await beds.raft.grid.kill(1);
});
