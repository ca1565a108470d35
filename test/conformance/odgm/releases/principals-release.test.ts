// A member of the former release reads records that hold a principal, as after a rollback.
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

import { sourcesAt } from "#test/support/release-at.ts";
import { RELEASES } from "#test/support/releases.ts";

import { BackupBed } from "../support/backup-bed.ts";
import { EventTarget } from "../support/event-target.ts";
import { clearAll, ODGM_MAIN } from "../support/odgm-process.ts";
import { ALICE, callOn, functionsAt, LinkCaller } from "../support/principal-calls.ts";

const target = new EventTarget();
let bed: BackupBed | undefined;

afterAll(async () => {
  target.stop();
  bed?.close();
  await clearAll();
});

it("the former release runs calls that were stored with a principal", async () => {
  await target.start();
  target.stop();
  const program = { main: ODGM_MAIN };
  const shape = { shardType: "Raft", members: 1, partitions: 1, callFormat: 0 } as const;
  const resolvedClassJson = JSON.stringify({ allow: {} });
  const functions = functionsAt(target.url);
  bed = await BackupBed.start({ ...shape, resolvedClassJson, functions }, program);
  await new LinkCaller(bed.grid, ALICE).storeCalls("o");
  await bed.grid.kill(0);
  program.main = join(await sourcesAt(RELEASES[1]), "workloads", "odgm", "main.ts");
  await target.start();
  await bed.grid.start(0);
  for (const id of ["o", "o-send", "o-alarm"]) {
    expect(Buffer.from((await callOn(target, id)).payload).toString()).toBe(JSON.stringify({ id }));
  }
  expect((await callOn(target, "o-2")).fn).toBe("work");
}, 120_000);
