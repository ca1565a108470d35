// The calls that calls.ts has recorded, continued by today's odgm program.
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { StoredCalls } from "#api/gen/oaas-calls_pb.ts";
import { InvocationState } from "#api/gen/oaas-invocation_pb.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { KEY_NAMESPACE_HEADER } from "#api/workload/oaas/calls/derived-keys.ts";
import { LATER_RELEASES, type Release } from "#test/support/releases.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { DurableBed } from "../../odgm/support/durable-bed.ts";
import { eventually, textOf } from "../../odgm/support/durable-function.ts";
import { COLLECTION, options } from "../../odgm/support/members.ts";
import { clearAll, scratch } from "../../odgm/support/odgm-process.ts";
import { clockAfter, unpack } from "./archives.ts";
import { CALLS_SHAPE, moveFunctions } from "./calls.ts";

/** Their pending calls may ask for any result again, so a restore keeps even the expired ones. */
const BEFORE_FORMAT_3: readonly Release[] = ["28b0dd5a", "7ae96462"];

let shop: DurableBed;
let folder: string;

async function expectCallsToContinue(): Promise<void> {
  const attempt = await shop.fn.attempt("Pending", 1);
  expect([attempt.id, attempt.payload]).toEqual(["pending-1", "500"]);
  expect(await attempt.steps(shop.address())).toEqual({ charge: "receipt 2" });
  await attempt.count(shop.address());
  attempt.answer("receipt 2");
  expect((await shop.ended("Pending", "pending-1")).state).toBe(InvocationState.DONE);
  expect(await shop.object("Pending")).toEqual({ n: "1" });
  expect(await shop.object("Paid")).toEqual({ n: "1" });
  const client = createGrpcClient(StoredCalls, { address: shop.address() });
  const listed = client.listCalls({ clsId: COLLECTION }, options).finally(() => client.close());
  expect((await listed).calls).toMatchObject([{ kind: "queued", state: "dead" }]);
}

describe.each(LATER_RELEASES)("the calls of %s", (release) => {
  beforeEach(async () => {
    folder = unpack(release, "calls", scratch());
    shop = await DurableBed.start(CALLS_SHAPE, { nodeArgs: [clockAfter(join(folder, "store"))] });
  });

  afterEach(async () => {
    shop.close();
    await clearAll();
  });

  it("continue in its Raft store, and a finished one is not run again", async () => {
    const { grid } = shop.bed;
    await shop.strike(0, async () => {
      await rm(grid.pod(0).dataDir, { recursive: true });
      await cp(join(folder, "store"), grid.pod(0).dataDir, { recursive: true });
    });
    await waitUntil(() => moveFunctions(grid, shop.fn.url), eventually("a new generation"));
    await expectCallsToContinue();
    expect(textOf((await shop.call("Paid", { key: "paid-1" })).payload)).toBe("receipt 1");
    expect(shop.fn.attempts).toHaveLength(1);
  });

  it("continue after a restore of its backup", async () => {
    const source = { kind: "folder", path: join(folder, "backup") } as const;
    expect(await shop.bed.run(source, { restore: 1 })).toMatchObject({ kind: "done", objects: 1 });
    await expectCallsToContinue();
  });
});

it.each(LATER_RELEASES)("a backup of %s is resumed elsewhere nine days later", async (release) => {
  folder = unpack(release, "calls", scratch());
  const store = join(folder, "store");
  const laterMs = 9 * 24 * 3_600_000;
  const shape = { ...CALLS_SHAPE, callFormat: CALL_FORMAT, partitions: 3 };
  shop = await DurableBed.start(shape, { nodeArgs: [clockAfter(store, laterMs)] });
  const client = createGrpcClient(StoredCalls, { address: shop.address() });
  try {
    const source = { kind: "folder", path: join(folder, "backup") } as const;
    const place = { cluster: "c", namespace: "drill" };
    const report = await shop.bed.run(source, { restore: 1, place, storedCalls: "Paused" });
    expect(report).toMatchObject({ kind: "done", objects: 1 });
    const paid = shop.status("Paid", "paid-1");
    if (BEFORE_FORMAT_3.includes(release)) expect((await paid).state).toBe(InvocationState.DONE);
    else await expect(paid).rejects.toThrow("its record has expired");
    const isResumed = async () =>
      (await client.resumeCalls({ clsId: COLLECTION }, options)).paused === 0;
    await waitUntil(isResumed, eventually("the end of the pause"));
    await expectCallsToContinue();
    expect(shop.fn.attempts.map((one) => one.header(KEY_NAMESPACE_HEADER))).toEqual(["shop"]);
  } finally {
    client.close();
    shop.close();
    await clearAll();
  }
});
