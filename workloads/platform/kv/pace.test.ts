// A writer of small records that is faster than the checkpoints.
import { expect, it } from "@jest/globals";

import { assert } from "#api/base/index.ts";

import { memoryBackend, openMemoryEngine } from "./testing/memory-engine.ts";
import { VirtualTimers } from "./testing/virtual-timers.ts";

const BATCH = 10;
const LIMITS = { checkpointBytes: 1_024, unpacedKeysMax: 50, putsMax: BATCH };

it("keeps the overlay small, and lets no commit wait for a whole checkpoint", async () => {
  const [backend, timers] = [memoryBackend(), new VirtualTimers()];
  const opened = await openMemoryEngine(backend, { timers, limits: LIMITS });
  assert(opened.kind === "ready", "the store is whole");
  const { engine } = opened;
  const commit = backend.checkpoint.commit.bind(backend.checkpoint);
  let transactions = 0;
  backend.checkpoint.commit = async (writes) => {
    await timers.settle();
    transactions += 1;
    await commit(writes);
  };
  const most = { keys: 0, transactions: 0 };
  for (let batch = 0; batch < 100; batch += 1) {
    const before = transactions;
    const keys = Array.from({ length: BATCH }, (_, at) => Buffer.from(`k${batch} ${at}`));
    await engine.commit(keys.map((key) => ({ key, value: Uint8Array.of(1), index: 1 })));
    most.keys = Math.max(most.keys, engine.stats().overlayKeys);
    most.transactions = Math.max(most.transactions, transactions - before);
  }
  await engine.close();
  expect(most.keys).toBeLessThanOrEqual(4 * (LIMITS.unpacedKeysMax + 2 * BATCH));
  expect(most.transactions).toBeLessThanOrEqual(3);
});
