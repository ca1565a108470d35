// Replicas of an Mst partition after a wrong clock has been corrected.
import { expect, it, jest } from "@jest/globals";

import { timeOfMs } from "#workloads/core/grid/merge/index.ts";

import { EPOCH_MS, Replicas, SYNC_MS } from "../testing/mst-replicas.ts";
import { MstRemains } from "./mst-remains.ts";

const DAY_MS = 86_400_000;

it.each([
  { a: DAY_MS, b: 0 },
  { a: DAY_MS, b: DAY_MS },
])("both replicas write, and objects end on time, after clock errors of %j", async (errorsMs) => {
  const replicas = await new Replicas().start(errorsMs);
  await replicas.correct();
  await replicas.write("b", "1", DAY_MS / 2);
  await replicas.write("a", "2", DAY_MS / 2);
  await replicas.write("b", "3", DAY_MS / 2);
  await replicas.write("a", "4", 6 * SYNC_MS);
  await replicas.time.pass(5 * SYNC_MS);
  expect(replicas.keys).toEqual(["1,2,3,4", "1,2,3,4"]);
  await replicas.time.pass(SYNC_MS);
  expect(replicas.keys).toEqual([undefined, undefined]);
});

it("an object ends late instead of early if the cut is in the future", async () => {
  const replicas = await new Replicas().start({ a: DAY_MS, b: DAY_MS });
  replicas.isCut = false;
  await replicas.time.pass(5 * SYNC_MS);
  await replicas.correct();
  await replicas.write("a", "1", DAY_MS / 2);
  await replicas.time.pass(SYNC_MS);
  expect(replicas.keys).toEqual(["1", "1"]);
});

it("an object that is written by a clock that is behind does not end early", async () => {
  const replicas = await new Replicas().start({ a: 0, b: 0 });
  replicas.errorsMs = { a: -DAY_MS };
  await replicas.write("a", "1", DAY_MS / 2);
  await replicas.correct();
  expect(replicas.keys).toEqual(["1", "1"]);
});

it("a clock that awaits its check leaves no stamps in the future", async () => {
  const replicas = new Replicas();
  replicas.awaitsClock = true;
  await replicas.start({ a: DAY_MS, b: 0 });
  await replicas.correct();
  await replicas.write("a", "1", DAY_MS);
  const version = replicas.shards.get("a")?.get("o")?.version;
  expect(version).toBeLessThan(timeOfMs(EPOCH_MS + DAY_MS));
});

it("set-aside data is not restored by a clock that awaits its check", async () => {
  const replicas = await new Replicas().start({ a: 0, b: 0 });
  await replicas.write("a", "1", DAY_MS / 2);
  replicas.errorsMs = { b: DAY_MS };
  await replicas.time.pass(SYNC_MS);
  await replicas.write("b", "2", DAY_MS / 2);
  // The damaged replica completes its resync, and stops before it restores anything.
  const restore = jest.spyOn(MstRemains.prototype, "joined").mockReturnValue();
  await replicas.restart("a", { isDamaged: true });
  await replicas.correct();
  replicas.isCut = true;
  replicas.shards.get("a")?.close();
  await replicas.time.pass(100);
  restore.mockRestore();

  replicas.errorsMs = { a: DAY_MS };
  replicas.awaitsClock = true;
  const shard = await replicas.restart("a");
  shard.events.run({ kind: "timer", name: "t", dueMs: EPOCH_MS, target: undefined }, () => {});
  await replicas.time.pass(SYNC_MS);
  expect(shard.standing.kind).toBe("starting");

  // The restore follows the check, even while the replica is cut off.
  replicas.errorsMs = {};
  replicas.awaitsClock = false;
  await replicas.time.pass(2 * SYNC_MS);
  expect(shard.standing.kind).toBe("ready");
  await replicas.correct();
  expect(replicas.keys).toEqual(["1,2", "1,2"]);
});
