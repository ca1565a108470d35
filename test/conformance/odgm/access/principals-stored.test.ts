// Stored calls keep their principal wherever their records go. Each test stores calls while the
// function is down, moves the records, and then starts the function.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { RaftRole } from "#api/gen/oaas-admin_pb.ts";
import { waitUntil } from "#test/support/wait.ts";

import { BackupBed, type BedShape } from "../support/backup-bed.ts";
import { EventTarget } from "../support/event-target.ts";
import { Expander } from "../support/expansion.ts";
import { Grid, options } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";
import {
  ALICE,
  CLAIM,
  FLOW,
  functionsAt,
  LinkCaller,
  ranFor,
  storedPrincipals,
} from "../support/principal-calls.ts";
import { movingId, soon } from "../support/slot-bed.ts";

const resolvedClassJson = JSON.stringify({ allow: {} });
const LIMIT_MS = 120_000;
let target: EventTarget;
const closers: (() => Promise<void> | void)[] = [];

beforeEach(async () => {
  target = new EventTarget();
  await target.start();
  target.stop();
});

afterEach(async () => {
  target.stop();
  for (const close of closers.splice(0)) await close();
  await clearAll();
});

async function started(shape: Partial<BedShape>): Promise<BackupBed> {
  const functions = functionsAt(target.url);
  const basic = { shardType: "Basic", members: 1, partitions: 1 } as const;
  const bed = await BackupBed.start({ ...basic, resolvedClassJson, functions, ...shape });
  closers.push(() => bed.close());
  return bed;
}

async function expectAlice(id: string): Promise<void> {
  await target.start();
  expect(await storedPrincipals(target, id)).toEqual(ranFor(ALICE));
}

it(
  "after a crash, and the disk holds no credential",
  async () => {
    const { grid } = await started({});
    const alice = new LinkCaller(grid, ALICE);
    await alice.storeCalls("o");
    await grid.kill(0);
    const files = readdirSync(grid.pod(0).dataDir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name)));
    const isStored = (text: string): boolean => files.some((bytes) => bytes.includes(text));
    // The middle part of a credential is the certificate of its signer.
    const [, certificate = ""] = Object.values(await alice.inside())
      .join()
      .split(".");
    expect([isStored(CLAIM), isStored(certificate)]).toEqual([true, false]);
    await grid.start(0);
    await expectAlice("o");
  },
  LIMIT_MS,
);

it(
  "after a change of the Raft leader",
  async () => {
    const { grid } = await started({ shardType: "Raft", members: 3, replicas: 3 });
    await new LinkCaller(grid, ALICE).storeCalls("o");
    const findLeader = async () => {
      for (const pod of grid.pods) {
        const { shards } = await pod.admin.getStatus({}, options);
        if (shards[0]?.raft?.role === RaftRole.LEADER) return pod;
      }
      return undefined;
    };
    await grid.kill((await waitUntil(findLeader, soon("a leader"))).ordinal);
    await expectAlice("o");
  },
  LIMIT_MS,
);

it(
  "after a backup and a restore into other shards",
  async () => {
    const source = await started({});
    await new LinkCaller(source.grid, ALICE).storeCalls("o");
    const folder = { kind: "folder", path: join(scratch(), "backups") } as const;
    expect(await source.run(folder, { keep: 1 })).toMatchObject({ kind: "done" });
    await source.grid.kill(0);
    const restored = await started({ shardType: "Raft", partitions: 2 });
    expect(await restored.run(folder, { restore: 1, replace: false })).toMatchObject({
      kind: "done",
    });
    await expectAlice("o");
  },
  LIMIT_MS,
);

it(
  "after their slot has moved",
  async () => {
    const grid = await Grid.make();
    await grid.start(0);
    const shape = { shardType: "Basic", replicas: 1, partitions: 2, options: {} } as const;
    const routes = [
      { name: "work", url: target.url },
      { name: "flow", macro: FLOW, timeoutMs: LIMIT_MS },
    ];
    const expander = new Expander(grid, await grid.format(), {
      shape: { ...shape, resolvedClassJson, routes },
      onGeneration: () => undefined,
    });
    closers.push(
      () => expander.stop(),
      () => grid.close(),
    );
    expander.start();
    await waitUntil(() => expander.isDone, soon("two partitions"));
    // The expansion's other move has no records at all, which covers the empty case.
    const id = movingId("moving");
    await new LinkCaller(grid, ALICE).storeCalls(id);
    expander.want({ partitions: 4 });
    await waitUntil(() => expander.isDone, soon("four partitions"));
    await expectAlice(id);
  },
  LIMIT_MS,
);
