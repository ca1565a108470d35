// The timer that drives the purges of a member's partitions.
import { expect, it, jest } from "@jest/globals";

import { SlotLedger } from "#workloads/core/grid/moves/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { nodeTimers } from "../base/timers.ts";
import { sweepExpired } from "./expiry-sweeper.ts";
import { EMPTY_BATCH, Purge, PURGE_PAUSE_MS } from "./purge.ts";

it("purges every partition although their passes together outlast the pause", () => {
  jest.useFakeTimers();
  const clock = { nowMs: () => Date.now(), monotonicMs: () => 1_000 * performance.now() };
  const ledger = new SlotLedger();
  const purged = new Set<number>();
  const shards = [0, 1, 2, 3].map((partition) => ({
    sweep: () => false,
    purge: new Purge({
      isAllowed: () => true,
      ledger: () => ledger,
      appliedIndex: clock.monotonicMs,
      *pass() {
        const endMs = clock.monotonicMs() + PURGE_PAUSE_MS;
        while (clock.monotonicMs() < endMs) yield EMPTY_BATCH;
        purged.add(partition);
      },
      run: (_batch, done) => done(),
    }),
  }));
  const stop = sweepExpired(
    { clockGate: { timeFor: clock.nowMs }, collections: [{ shards }] },
    { clock, timers: nodeTimers },
    silentLogger,
  );
  jest.advanceTimersByTime((10 * PURGE_PAUSE_MS) / 1_000);
  stop();
  jest.useRealTimers();
  expect(purged.size).toBe(shards.length);
});
