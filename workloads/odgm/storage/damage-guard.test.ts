import { describe, expect, it } from "@jest/globals";

import { StoreError } from "#workloads/core/grid/store/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { VirtualTime } from "../raft/testing/grid.ts";
import { sweepExpired } from "../shards/expiry-sweeper.ts";
import { DamageGuard } from "./damage-guard.ts";

describe("background work", () => {
  const rotten = (): never => {
    throw new StoreError("STORE_DAMAGED", "checksum of key 01 does not hold");
  };

  it("is skipped when it meets damage, which is logged once", () => {
    const told: string[] = [];
    const guard = new DamageGuard({ ...silentLogger, error: (text) => told.push(text) });
    expect([guard.run(rotten), guard.run(rotten), guard.run(() => 1)]).toEqual([
      undefined,
      undefined,
      1,
    ]);
    expect(told).toHaveLength(1);
  });

  it("fails on any other error", () => {
    const guard = new DamageGuard(silentLogger);
    const suspect = (): never => {
      throw new StoreError("STORE_SUSPECT", "commit failed");
    };
    expect(() => guard.run(suspect)).toThrow("commit failed");
  });

  it("continues with the next shard, and in the next round", async () => {
    const time = new VirtualTime();
    let swept = 0;
    const sound = { sweep: () => (swept += 1) < 0 };
    const clock = { nowMs: () => time.nowMs, monotonicMs: () => time.nowMs };
    const after = (ms: number, run: () => void) => time.at(ms, run);
    const timers = {
      schedule: after,
      every: after,
      endOfTurn: (run: () => void) => void time.at(0, run),
    };
    const collections = [{ shards: [{ sweep: rotten }, sound] }];
    const clockGate = { timeFor: clock.nowMs };
    const stop = sweepExpired({ clockGate, collections }, { clock, timers }, silentLogger);
    await time.pass(2_500);
    stop();
    expect(swept).toBe(2);
  });
});
